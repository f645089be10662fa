create extension citext;
create collation any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
create domain login as citext;

create table plain (name text primary key, uses integer not null);
create table short (name varchar(2) primary key, uses integer not null);
create table padded (name char(4) primary key, uses integer not null);
create table folded (name citext primary key, uses integer not null);
create table collated (name text collate any_case primary key, uses integer not null);
create table domained (name login primary key, uses integer not null);
create table altered (name text not null, uses integer not null);
alter table altered alter column name type text collate any_case;
create table lowered (name text not null, uses integer not null);
create unique index on lowered (lower(name));
create table triggered (name text not null, uses integer not null);
create function to_lower() returns trigger language plpgsql as $$ begin new.name := lower(new.name); return new; end $$;
create trigger to_lower before insert on triggered for each row execute function to_lower();
