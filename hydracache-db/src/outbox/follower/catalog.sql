-- What the catalog says about the tables with triggers. `catalog.rs` describes the result.
--
-- The planner overestimates the recursions. With hundreds of partitions, the cost would exceed `jit_above_cost`,
-- and each run would be compiled. This first branch is empty, but the planner expects `limit 1` to stop in it.
-- `set jit = off` would affect the other clients of a pooler.
select null::text, null::text, null::text, null::text, null::text
from generate_series(1, 1000000000)
where (select false)
union all (
    with recursive functions as (
        select
            oid as function,
            proname,
            -- Schema, table, schema, table, and so on. Functions of early releases have no comment.
            parse_ident(substring(obj_description(oid, 'pg_proc') from '^Reports the changes of (.*)$')) as names
        from pg_proc
        where proname like 'hydracache\_%'
            and prosecdef
            and prorettype = 'trigger'::regtype
            and pronamespace = (select relnamespace from pg_class where oid = 'hydracache_outbox'::regclass)
    ),
    -- The tables that have those names now. `to_regclass` would need the right to use their schemas.
    listed_tables as (
        select function, coalesce(listed.oid, (select min(tgrelid) from pg_trigger where tgfoid = function)) as root
        from functions
        left join lateral (
            select named.oid
            from generate_series(1, cardinality(names), 2) nth
            -- The limit forces one index lookup per name. A plain join is quadratic if many schemas have that table.
            cross join lateral (
                select oid
                from pg_class
                where relname = names[nth + 1]::name
                    and relnamespace = (select oid from pg_namespace where nspname = names[nth]::name)
                limit 1
            ) named
        ) listed on true
    ),
    -- Tenants with a schema each share a function, and early releases listed only the last of them. So a table
    -- with the listed name also counts in each schema that has one of the triggers.
    tenant_tables as (
        select function, same_name.oid as root
        from (select function, min(root) as root from listed_tables group by function) one_each
        join pg_class listed on listed.oid = root
        join pg_trigger on tgfoid = function
        join pg_class watched on watched.oid = tgrelid
        join pg_class same_name on same_name.relname = listed.relname and same_name.relnamespace = watched.relnamespace
        where watched.relname = listed.relname or not watched.relispartition
    ),
    roots as (
        select function, root from listed_tables
        union
        select function, root from tenant_tables
    ),
    -- The `xmin` of a catalog row reveals a change that was undone, such as a partition that was detached for a while.
    descendants as (
        select function, root as member, '' as link from roots
        union all
        select function, inhrelid, pg_inherits.xmin::text from descendants join pg_inherits on inhparent = member
    ),
    ancestors as (
        select function, root as member from roots
        union all
        select function, inhparent from ancestors join pg_inherits on inhrelid = member
    ),
    members as (
        select function, member, link from descendants
        union
        select function, member, '' from ancestors
    ),
    -- A rewrite gives a table a new `relfilenode`. The hash of these rows is part of the name of a tier's checkpoint:
    -- with other columns, an upgrade would flush the tier.
    tables as (
        select function, member, link, relfilenode, triggers.enabled, triggers.versions
        from members
        join pg_class on pg_class.oid = member
        cross join lateral (
            select
                count(*) filter (where tgenabled in ('O', 'A')) as enabled,
                string_agg(pg_trigger.xmin::text, ' ' order by tgname) as versions
            from pg_trigger
            where tgrelid = member and tgfoid = function
        ) triggers
        where relkind in ('r', 'p')
    ),
    -- A table never reuses an `attnum`. A virtual column can get a new expression without a rewrite.
    columns as (
        select
            attrelid || ' ' || to_json(attname) as name,
            case attgenerated
                when 'v' then (select oid from pg_attrdef where adrelid = attrelid and adnum = attnum)
                else attnum::oid
            end as id
        from pg_attribute
        where attrelid = any (array(select root from roots))
            and attnum > 0
            and not attisdropped
    )
    select
        (select md5(coalesce(string_agg(tables::text, ' ' order by function, member, link), '')) from tables),
        (select coalesce(string_agg(name || ' ' || id, chr(10)), '') from columns),
        (select min(member::regclass::text) from tables where enabled < 4),
        (select min(proname::text) from functions where has_function_privilege('public', function, 'execute')),
        (
            select string_agg(prosrc, chr(12) order by oid)
            from pg_proc
            where oid = any (array(select function from tables where enabled < 4))
        )
)
limit 1
