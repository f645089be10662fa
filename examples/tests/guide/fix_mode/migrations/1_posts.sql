create table posts (
    id integer primary key,
    topic_id integer not null,
    title text not null,
    views integer not null default 0
);
