create table plain (name text not null, uses integer not null);
create table short (name varchar(3) primary key, uses integer not null);
create table padded (name char(4) primary key, uses integer not null);
-- Even a binary collation ignores trailing spaces.
create table exact (name varchar(3) collate utf8mb4_bin primary key, uses integer not null);
create table numbered (id integer auto_increment primary key, name varchar(3) not null unique, uses integer not null);
