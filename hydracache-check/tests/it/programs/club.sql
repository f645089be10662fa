create table teams (id integer primary key, name text, motto text);
create table users (id integer primary key, team_id integer references teams, name text, visits integer, note text);
create table sessions (id integer primary key, user_id integer references users (id) on delete cascade);
create table badges (user_id integer, name text);
