create table if not exists hydracache_outbox (
    xid xid8 not null default pg_current_xact_id(),
    id bigint generated always as identity (cache 32),
    kind text not null,
    cache text,
    name text not null,
    collection text,
    origin text,
    created_at timestamptz not null default clock_timestamp(),
    primary key (xid, id)
);
create table if not exists hydracache_outbox_head (
    one smallint primary key check (one = 1),
    epoch uuid not null default gen_random_uuid(),
    trimmed bigint not null default 0,
    relayed text not null default '3:3:',
    server text
);
insert into hydracache_outbox_head (one) values (1) on conflict do nothing;
