with recursive functions as (
select pg_proc.oid, proname, coalesce(named.oid, (select min(tgrelid) from pg_trigger where tgfoid = pg_proc.oid)) as root
from pg_proc left join lateral (select pg_class.oid from
parse_ident(substring(obj_description(pg_proc.oid, 'pg_proc') from '^Reports the changes of (.*)$')) parts,
generate_series(1, cardinality(parts), 2) nth, pg_class join pg_namespace on pg_namespace.oid = relnamespace
where nspname = parts[nth]::name and relname = parts[nth + 1]::name) named on true where proname like 'hydracache\_%' and prosecdef and prorettype = 'trigger'::regtype
and pronamespace = (select relnamespace from pg_class where oid = 'hydracache_outbox'::regclass)),
roots as (select oid, root from functions union select one.oid, namesake.oid
from (select oid, min(root) as root from functions group by oid) one
join pg_class named on named.oid = root join pg_trigger on tgfoid = one.oid
join pg_class watched on watched.oid = tgrelid and (watched.relname = named.relname or not watched.relispartition)
join pg_class namesake on namesake.relname = named.relname and namesake.relnamespace = watched.relnamespace),
below as (select oid as function, root as member, '' as link from roots union all
select function, inhrelid, pg_inherits.xmin::text from below join pg_inherits on inhparent = member),
above as (select oid as function, root as member from roots union all
select function, inhparent from above join pg_inherits on inhrelid = member),
tables as (select function, member, link, relfilenode, triggers.*
from (select * from below union select *, '' from above) members join pg_class on pg_class.oid = member,
lateral (select count(*) filter (where tgenabled in ('O', 'A')) as enabled,
string_agg(pg_trigger.xmin::text, ' ' order by tgname) as versions
from pg_trigger where tgrelid = member and tgfoid = function) triggers where relkind in ('r', 'p'))
select (select md5(coalesce(string_agg(tables::text, ' ' order by function, member, link), '')) from tables),
coalesce((select 'table ' || min(member::regclass::text) from tables where enabled < 4),
(select 'function ' || min(proname::text) from functions where has_function_privilege('public', oid, 'execute')))
