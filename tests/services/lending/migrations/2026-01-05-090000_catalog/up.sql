create table authors (
    id integer primary key,
    name text not null default '',
    visits integer not null default 0
);
create table books (
    id integer primary key,
    author_id integer not null references authors (id) on delete cascade,
    title text not null,
    type text not null
);
create table members (
    id integer primary key,
    name text not null,
    email text
);
create table book_loans (
    id integer primary key,
    book_id integer not null references books (id) on delete cascade,
    member_id integer references members (id) on delete set null
);

insert into authors values (1, 'Austen', 0), (2, 'Dickinson', 0);
insert into books values (1, 1, 'Emma', 'novel'), (2, 1, 'Persuasion', 'novel'), (3, 2, 'Poems', 'draft');
insert into members values (1, 'Ada', null), (2, 'Grace', null);
insert into book_loans values (1, 1, 1), (2, 3, 2);
