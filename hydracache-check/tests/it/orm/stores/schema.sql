create table boards (id integer primary key, name text, open boolean);
create table topics (id integer primary key, board_id integer references boards (id) on delete cascade, title text, views integer);
