create table users (
    id integer primary key,
    name text not null,
    email text not null unique,
    nickname text
);
create table boards (id integer primary key, title text not null);
create table topics (
    id integer primary key,
    board_id integer not null references boards (id) on delete cascade,
    title text not null
);
create table posts (
    id integer primary key,
    topic_id integer not null references topics (id) on delete cascade,
    author_id integer not null references users (id) on delete cascade,
    body text not null,
    flagged boolean not null default false
);
create table likes (post_id integer not null, user_id integer not null, primary key (post_id, user_id));
