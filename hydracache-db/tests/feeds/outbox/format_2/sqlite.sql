create table if not exists hydracache_outbox (
    id integer primary key autoincrement,
    kind text not null,
    cache text,
    name text not null,
    collection text,
    origin text,
    created_at text not null default (strftime('%Y-%m-%d %H:%M:%f', 'now'))
);
create table if not exists hydracache_outbox_head (
    one integer primary key check (one = 1),
    epoch text not null default (hex(randomblob(16))),
    trimmed integer not null default 0,
    relayed text not null default '0',
    server text
);
insert or ignore into hydracache_outbox_head (one) values (1);
