create table if not exists hydracache_outbox (
    id bigint auto_increment primary key,
    kind varchar(16) not null,
    cache varchar(255),
    name varchar(1024) not null,
    collection varchar(255),
    origin varchar(64),
    created_at timestamp(6) not null default current_timestamp(6)
) engine = innodb character set utf8mb4 collate utf8mb4_bin;
create table if not exists hydracache_outbox_log (
    position bigint primary key,
    kind varchar(16) not null,
    cache varchar(255),
    name varchar(1024) not null,
    collection varchar(255),
    origin varchar(64),
    created_at timestamp(6) not null
) engine = innodb character set utf8mb4 collate utf8mb4_bin;
create table if not exists hydracache_outbox_head (
    one smallint primary key check (one = 1),
    epoch varchar(36) not null,
    position bigint not null default 0,
    trimmed bigint not null default 0,
    relayed varchar(20) not null default '0',
    server varchar(255)
) engine = innodb character set utf8mb4;
insert ignore into hydracache_outbox_head (one, epoch) values (1, uuid());
