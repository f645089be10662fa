create table users (id integer primary key, name text not null, email varchar(40) not null unique, active integer not null);
create table bans (user_id integer primary key references users (id) on delete cascade, reason text not null);
create table topics (id integer primary key, title text not null);
create table posts (
    id integer primary key,
    topic_id integer not null default 22 references topics (id) on delete cascade,
    author_id integer not null references users (id) on delete cascade,
    parent_id integer,
    slug text not null unique,
    title text not null,
    score integer not null
);
create view liked as select id, topic_id, author_id, title from posts where score > 2;
create view best as select id, topic_id, author_id, title from posts order by score desc limit 3;
create view swapped (author_id, topic_id, id, title) as select id, topic_id, author_id, title from posts;

-- A write changes the key of a seat, and a hook or a conversion that of a note.
create table seats (id integer primary key, room integer not null, holder text not null);
create table notes (id integer primary key, code text not null unique, body text not null);

create table tokens (id text primary key not null, uses integer not null);
create table nicks (name text primary key not null collate nocase, uses integer not null);
create table labels (name text not null, uses integer not null);
create unique index labels_in_any_case on labels (name collate nocase);
create table slots (id integer primary key, room integer not null, code text not null unique on conflict replace);

-- A card's size follows its text, which is unique only in one room.
create table cards (id integer primary key, room integer not null, text text not null, size integer generated always as (length(text)));
create unique index cards_of_one_room on cards (text) where room = 23;
