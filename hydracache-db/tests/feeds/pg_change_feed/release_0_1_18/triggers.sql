-- Several programs can run this at the same time.
do $hydracache$
declare
    wanted text;
    base_type regtype;
begin
    perform pg_advisory_xact_lock(hashtextextended('hydracache_outbox', 0));
    if to_regclass('"public".hydracache_outbox') is null then
        raise 'there is no table %: run `outbox::migrate` or the statements of `Dialect::migrations` first, or name the schema of the outbox with `outbox_schema`', '"public".hydracache_outbox';
    end if;
    foreach wanted in array array['id']::text[] loop
        if not exists (select from pg_attribute where attrelid = '"users"'::regclass and attname = wanted) then
            raise 'the table % has no column `%`: correct the columns in `#[hydracache(..)]` of the entity', '"users"', wanted;
        end if;
    end loop;
    foreach wanted in array array['tenant']::text[] || array['views']::text[] loop
        if not exists (select from pg_attribute where attrelid = '"users"'::regclass and attname = wanted and attnum > 0) then
            raise 'the table % has no column `%`: tags and `ignore_columns` name columns, and not fields', '"users"', wanted;
        end if;
    end loop;
    foreach wanted in array array['tenant']::text[] loop
        with recursive types as (select atttypid as id from pg_attribute where attrelid = '"users"'::regclass and attname = wanted
            union select typbasetype from types join pg_type on oid = id where typtype = 'd')
        select id into base_type from types join pg_type on oid = id where typtype <> 'd';
        if not (base_type = any ('{int2, int4, int8, text, varchar, uuid, bool}'::regtype[]) or base_type::text like '%citext') then
            raise 'the column `%` of % has the type %, whose text may differ from that in a tag: use a column with an integer, `text`, `varchar`, `citext`, `uuid` or `boolean`, such as a generated one', wanted, '"users"', base_type;
        end if;
    end loop;
    foreach wanted in array array['views']::text[] loop
        if exists (select from pg_attribute join pg_type on oid = atttypid
            where attrelid = '"users"'::regclass and attname = wanted and typtype = 'd') then
            raise 'the column `%` of % has a domain, so it cannot be ignored: give it the base type and a `check`', wanted, '"users"';
        end if;
    end loop;
end;
$hydracache$;
-- The period in which a write has last notified the change feeds. Unlike a row, a sequence is not part of transactions.
create sequence if not exists "public".hydracache_users_d4ddb5274643005b_notified;
create or replace function "public".hydracache_users_d4ddb5274643005b() returns trigger
language plpgsql security definer set search_path = pg_catalog, pg_temp
as $hydracache$
declare
    ids text[];
    tenants text[];
    period bigint := date_part('epoch', clock_timestamp()) * 1000 / 500;
begin
    begin
        if tg_op = 'UPDATE' then
            ids := array(select unnest(array[earlier.value, later.value]) from (select row_number() over () as nth, case when old_rows."id" is null then null else case pg_typeof(coalesce(old_rows."id", null)) when 'boolean'::regtype then concat(old_rows."id")::boolean::text when 'inet'::regtype then concat(old_rows."id")::inet::text when 'character'::regtype then rtrim(concat(old_rows."id")) else concat(old_rows."id") end end collate "C" as value, case when pg_typeof(old_rows."views") = pg_typeof(coalesce(old_rows."views", null)) then jsonb_populate_record(old_rows.*, jsonb_object(array['views', null])) end as rest from old_rows) earlier full join (select row_number() over () as nth, case when new_rows."id" is null then null else case pg_typeof(coalesce(new_rows."id", null)) when 'boolean'::regtype then concat(new_rows."id")::boolean::text when 'inet'::regtype then concat(new_rows."id")::inet::text when 'character'::regtype then rtrim(concat(new_rows."id")) else concat(new_rows."id") end end collate "C" as value, case when pg_typeof(new_rows."views") = pg_typeof(coalesce(new_rows."views", null)) then jsonb_populate_record(new_rows.*, jsonb_object(array['views', null])) end as rest from new_rows) later using (nth) where (earlier.rest *= later.rest) is not true limit 3);
            if cardinality(ids) = 3 then ids := array(select distinct * from (select unnest(array[earlier.value, later.value]) from (select row_number() over () as nth, case when old_rows."id" is null then null else case pg_typeof(coalesce(old_rows."id", null)) when 'boolean'::regtype then concat(old_rows."id")::boolean::text when 'inet'::regtype then concat(old_rows."id")::inet::text when 'character'::regtype then rtrim(concat(old_rows."id")) else concat(old_rows."id") end end collate "C" as value, case when pg_typeof(old_rows."views") = pg_typeof(coalesce(old_rows."views", null)) then jsonb_populate_record(old_rows.*, jsonb_object(array['views', null])) end as rest from old_rows) earlier full join (select row_number() over () as nth, case when new_rows."id" is null then null else case pg_typeof(coalesce(new_rows."id", null)) when 'boolean'::regtype then concat(new_rows."id")::boolean::text when 'inet'::regtype then concat(new_rows."id")::inet::text when 'character'::regtype then rtrim(concat(new_rows."id")) else concat(new_rows."id") end end collate "C" as value, case when pg_typeof(new_rows."views") = pg_typeof(coalesce(new_rows."views", null)) then jsonb_populate_record(new_rows.*, jsonb_object(array['views', null])) end as rest from new_rows) later using (nth) where (earlier.rest *= later.rest) is not true) changed limit 1001); end if;
        end if;
        if tg_op = 'INSERT' then
            ids := array(select case when new_rows."id" is null then null else case pg_typeof(coalesce(new_rows."id", null)) when 'boolean'::regtype then concat(new_rows."id")::boolean::text when 'inet'::regtype then concat(new_rows."id")::inet::text when 'character'::regtype then rtrim(concat(new_rows."id")) else concat(new_rows."id") end end collate "C" from new_rows limit 3);
            if cardinality(ids) = 3 then ids := array(select distinct * from (select case when new_rows."id" is null then null else case pg_typeof(coalesce(new_rows."id", null)) when 'boolean'::regtype then concat(new_rows."id")::boolean::text when 'inet'::regtype then concat(new_rows."id")::inet::text when 'character'::regtype then rtrim(concat(new_rows."id")) else concat(new_rows."id") end end collate "C" from new_rows) changed limit 1001); end if;
        end if;
        if tg_op = 'DELETE' then
            ids := array(select case when old_rows."id" is null then null else case pg_typeof(coalesce(old_rows."id", null)) when 'boolean'::regtype then concat(old_rows."id")::boolean::text when 'inet'::regtype then concat(old_rows."id")::inet::text when 'character'::regtype then rtrim(concat(old_rows."id")) else concat(old_rows."id") end end collate "C" from old_rows limit 3);
            if cardinality(ids) = 3 then ids := array(select distinct * from (select case when old_rows."id" is null then null else case pg_typeof(coalesce(old_rows."id", null)) when 'boolean'::regtype then concat(old_rows."id")::boolean::text when 'inet'::regtype then concat(old_rows."id")::inet::text when 'character'::regtype then rtrim(concat(old_rows."id")) else concat(old_rows."id") end end collate "C" from old_rows) changed limit 1001); end if;
        end if;
        if ids[1] = ids[2] then ids := ids[1:1]; end if;
    exception when undefined_column then
        ids := null;
    end;
    if ids is null or cardinality(ids) > 1000 or cardinality(tenants) > 1000 then
        insert into "public".hydracache_outbox (id, kind, name, collection) overriding system value values (uuid_hash_extended(gen_random_uuid(), 0) & 9223372036854775807 | 4611686018427387904, 'table', 'user', 'users');
    elsif cardinality(ids) = 0 then
        return null;
    else
        if cardinality(ids) = 1 and ids[1] is not null then
            insert into "public".hydracache_outbox (id, kind, name, collection) overriding system value values (uuid_hash_extended(gen_random_uuid(), 0) & 9223372036854775807 | 4611686018427387904, 'row', 'user' || ':' || replace(replace((ids[1]), '%', '%25'), ':', '%3A'), 'users');
        else
            insert into "public".hydracache_outbox (id, kind, name, collection) overriding system value select uuid_hash_extended(gen_random_uuid(), 0) & 9223372036854775807 | 4611686018427387904, 'row', 'user' || ':' || replace(replace((one), '%', '%25'), ':', '%3A'), 'users' from unnest(ids) one where one is not null;
        end if;
    end if;
    -- Change feeds poll while there are changes, so one notification in a period is enough.
    begin
        if period is distinct from pg_sequence_last_value('"public".hydracache_users_d4ddb5274643005b_notified') then
            perform setval('"public".hydracache_users_d4ddb5274643005b_notified', period);
            -- A transaction that has notified cannot be prepared.
            if current_setting('max_prepared_transactions') = '0' then
                perform pg_notify('hydracache_outbox', '');
            end if;
        end if;
    exception when undefined_table or insufficient_privilege then
        -- Without the sequence, the change waits for the regular poll.
    end;
    return null;
end;
$hydracache$;
do $hydracache$
declare
    owner oid := (select proowner from pg_proc where oid = '"public".hydracache_users_d4ddb5274643005b'::regproc);
    exposed regproc;
begin
    for exposed in select oid from pg_proc where proname like 'hydracache\_%' and prosecdef and prorettype = 'trigger'::regtype
        and pronamespace = (select pronamespace from pg_proc where oid = '"public".hydracache_users_d4ddb5274643005b'::regproc)
        and pg_has_role(proowner, 'usage') and has_function_privilege('public', oid, 'execute') loop
        execute format('revoke execute on function %s() from public', exposed);
    end loop;
    -- Followers check that the tables of these names have the triggers. Tenants with a schema each share the function.
    -- The names form one dotted list, of which followers of earlier releases read the first.
    execute format('comment on function %s() is %L', '"public".hydracache_users_d4ddb5274643005b', (
        select 'Reports the changes of ' || string_agg(format('%I.%I', nspname, relname), ' . ' order by pg_class.oid <> '"users"'::regclass, nspname)
        from pg_class join pg_namespace on pg_namespace.oid = relnamespace
        where pg_class.oid = '"users"'::regclass or (nspname, relname) in (select parts[nth]::name, parts[nth + 1]::name
            from parse_ident(substring(obj_description('"public".hydracache_users_d4ddb5274643005b'::regproc, 'pg_proc') from '^Reports the changes of (.*)$')) parts,
                generate_series(1, cardinality(parts), 2) nth)));
    if not (has_table_privilege(owner, '"public".hydracache_outbox', 'insert') and has_schema_privilege(owner, 'public', 'usage')) then
        raise 'the triggers run as %: grant this role `insert` on % and `usage` on its schema', owner::regrole, '"public".hydracache_outbox';
    end if;
    if not (has_sequence_privilege(owner, '"public".hydracache_users_d4ddb5274643005b_notified', 'select') and has_sequence_privilege(owner, '"public".hydracache_users_d4ddb5274643005b_notified', 'update')) then
        execute format('grant select, update on sequence %s to %s', '"public".hydracache_users_d4ddb5274643005b_notified', owner::regrole);
    end if;
end;
$hydracache$;
do $hydracache$
declare
    usual text := current_setting('lock_timeout');
    root oid := '"users"'::regclass;
    member regclass;
begin
    -- Later writers queue behind a statement that waits for the table.
    perform set_config('lock_timeout', '100ms', true);
    for attempt in 1..300 loop
        begin
            for member in with recursive
                below as (select root as id union select inhrelid from below join pg_inherits on inhparent = id),
                above as (select root as id union select inhparent from above join pg_inherits on inhrelid = id)
                select oid from pg_class where oid in (select id from below union select id from above)
                and (oid = root or (relkind in ('r', 'p') and has_table_privilege(oid, 'trigger'))) order by oid loop
                if not exists (select from pg_trigger where tgrelid = member and tgname = 'hydracache_users_d4ddb5274643005b_insert') then
                    execute format('create trigger hydracache_users_d4ddb5274643005b_insert after insert on %s referencing new table as new_rows for each statement execute function %s()', member, '"public".hydracache_users_d4ddb5274643005b');
                end if;
                if not exists (select from pg_trigger where tgrelid = member and tgname = 'hydracache_users_d4ddb5274643005b_update') then
                    execute format('create trigger hydracache_users_d4ddb5274643005b_update after update on %s referencing old table as old_rows new table as new_rows for each statement execute function %s()', member, '"public".hydracache_users_d4ddb5274643005b');
                end if;
                if not exists (select from pg_trigger where tgrelid = member and tgname = 'hydracache_users_d4ddb5274643005b_delete') then
                    execute format('create trigger hydracache_users_d4ddb5274643005b_delete after delete on %s referencing old table as old_rows for each statement execute function %s()', member, '"public".hydracache_users_d4ddb5274643005b');
                end if;
                if not exists (select from pg_trigger where tgrelid = member and tgname = 'hydracache_users_d4ddb5274643005b_truncate') then
                    execute format('create trigger hydracache_users_d4ddb5274643005b_truncate after truncate on %s for each statement execute function %s()', member, '"public".hydracache_users_d4ddb5274643005b');
                end if;
            end loop;
            perform set_config('lock_timeout', usual, true);
            return;
        exception when lock_not_available then
            if exists (select from pg_locks where not granted and locktype = 'relation' and pg_backend_pid() = any(pg_blocking_pids(pid))) then
                raise 'the table % is in use, and others wait for this transaction: install its triggers in one of their own', '"users"';
            end if;
            perform pg_sleep(0.9);
        end;
    end loop;
    raise 'the table % was in use for five minutes: end the long transaction or vacuum that `pg_stat_activity` shows, and try again', '"users"';
end;
$hydracache$;
-- The period in which a write has last notified the change feeds. Unlike a row, a sequence is not part of transactions.
create sequence if not exists "public".hydracache_users_33c3a99650a2ec2f_notified;
create or replace function "public".hydracache_users_33c3a99650a2ec2f() returns trigger
language plpgsql security definer set search_path = pg_catalog, pg_temp
as $hydracache$
declare
    ids text[];
    tenants text[];
    period bigint := date_part('epoch', clock_timestamp()) * 1000 / 500;
begin
    begin
        -- Reports the tag team:{tenant}
        if tg_op = 'UPDATE' then
            ids := array(select unnest(array[earlier.value, later.value]) from (select row_number() over () as nth, ('team' || ':' || case when old_rows."tenant" is null then '%-' when pg_typeof(coalesce(old_rows."tenant", null)) = 'boolean'::regtype then concat(old_rows."tenant")::boolean::text collate "C" when (pg_typeof(coalesce(old_rows."tenant", null)) = any ('{int2, int4, int8, text, varchar, uuid, bool}'::regtype[]) or pg_typeof(coalesce(old_rows."tenant", null))::text like '%citext') then replace(replace(concat(old_rows."tenant") collate "C", '%', '%25'), ':', '%3A') end)::text collate "C" as value, case when pg_typeof(old_rows."views") = pg_typeof(coalesce(old_rows."views", null)) then jsonb_populate_record(old_rows.*, jsonb_object(array['views', null])) end as rest from old_rows) earlier full join (select row_number() over () as nth, ('team' || ':' || case when new_rows."tenant" is null then '%-' when pg_typeof(coalesce(new_rows."tenant", null)) = 'boolean'::regtype then concat(new_rows."tenant")::boolean::text collate "C" when (pg_typeof(coalesce(new_rows."tenant", null)) = any ('{int2, int4, int8, text, varchar, uuid, bool}'::regtype[]) or pg_typeof(coalesce(new_rows."tenant", null))::text like '%citext') then replace(replace(concat(new_rows."tenant") collate "C", '%', '%25'), ':', '%3A') end)::text collate "C" as value, case when pg_typeof(new_rows."views") = pg_typeof(coalesce(new_rows."views", null)) then jsonb_populate_record(new_rows.*, jsonb_object(array['views', null])) end as rest from new_rows) later using (nth) where (earlier.rest *= later.rest) is not true limit 3);
            if cardinality(ids) = 3 then ids := array(select distinct * from (select unnest(array[earlier.value, later.value]) from (select row_number() over () as nth, ('team' || ':' || case when old_rows."tenant" is null then '%-' when pg_typeof(coalesce(old_rows."tenant", null)) = 'boolean'::regtype then concat(old_rows."tenant")::boolean::text collate "C" when (pg_typeof(coalesce(old_rows."tenant", null)) = any ('{int2, int4, int8, text, varchar, uuid, bool}'::regtype[]) or pg_typeof(coalesce(old_rows."tenant", null))::text like '%citext') then replace(replace(concat(old_rows."tenant") collate "C", '%', '%25'), ':', '%3A') end)::text collate "C" as value, case when pg_typeof(old_rows."views") = pg_typeof(coalesce(old_rows."views", null)) then jsonb_populate_record(old_rows.*, jsonb_object(array['views', null])) end as rest from old_rows) earlier full join (select row_number() over () as nth, ('team' || ':' || case when new_rows."tenant" is null then '%-' when pg_typeof(coalesce(new_rows."tenant", null)) = 'boolean'::regtype then concat(new_rows."tenant")::boolean::text collate "C" when (pg_typeof(coalesce(new_rows."tenant", null)) = any ('{int2, int4, int8, text, varchar, uuid, bool}'::regtype[]) or pg_typeof(coalesce(new_rows."tenant", null))::text like '%citext') then replace(replace(concat(new_rows."tenant") collate "C", '%', '%25'), ':', '%3A') end)::text collate "C" as value, case when pg_typeof(new_rows."views") = pg_typeof(coalesce(new_rows."views", null)) then jsonb_populate_record(new_rows.*, jsonb_object(array['views', null])) end as rest from new_rows) later using (nth) where (earlier.rest *= later.rest) is not true) changed limit 1001); end if;
        end if;
        if tg_op = 'INSERT' then
            ids := array(select ('team' || ':' || case when new_rows."tenant" is null then '%-' when pg_typeof(coalesce(new_rows."tenant", null)) = 'boolean'::regtype then concat(new_rows."tenant")::boolean::text collate "C" when (pg_typeof(coalesce(new_rows."tenant", null)) = any ('{int2, int4, int8, text, varchar, uuid, bool}'::regtype[]) or pg_typeof(coalesce(new_rows."tenant", null))::text like '%citext') then replace(replace(concat(new_rows."tenant") collate "C", '%', '%25'), ':', '%3A') end)::text collate "C" from new_rows limit 3);
            if cardinality(ids) = 3 then ids := array(select distinct * from (select ('team' || ':' || case when new_rows."tenant" is null then '%-' when pg_typeof(coalesce(new_rows."tenant", null)) = 'boolean'::regtype then concat(new_rows."tenant")::boolean::text collate "C" when (pg_typeof(coalesce(new_rows."tenant", null)) = any ('{int2, int4, int8, text, varchar, uuid, bool}'::regtype[]) or pg_typeof(coalesce(new_rows."tenant", null))::text like '%citext') then replace(replace(concat(new_rows."tenant") collate "C", '%', '%25'), ':', '%3A') end)::text collate "C" from new_rows) changed limit 1001); end if;
        end if;
        if tg_op = 'DELETE' then
            ids := array(select ('team' || ':' || case when old_rows."tenant" is null then '%-' when pg_typeof(coalesce(old_rows."tenant", null)) = 'boolean'::regtype then concat(old_rows."tenant")::boolean::text collate "C" when (pg_typeof(coalesce(old_rows."tenant", null)) = any ('{int2, int4, int8, text, varchar, uuid, bool}'::regtype[]) or pg_typeof(coalesce(old_rows."tenant", null))::text like '%citext') then replace(replace(concat(old_rows."tenant") collate "C", '%', '%25'), ':', '%3A') end)::text collate "C" from old_rows limit 3);
            if cardinality(ids) = 3 then ids := array(select distinct * from (select ('team' || ':' || case when old_rows."tenant" is null then '%-' when pg_typeof(coalesce(old_rows."tenant", null)) = 'boolean'::regtype then concat(old_rows."tenant")::boolean::text collate "C" when (pg_typeof(coalesce(old_rows."tenant", null)) = any ('{int2, int4, int8, text, varchar, uuid, bool}'::regtype[]) or pg_typeof(coalesce(old_rows."tenant", null))::text like '%citext') then replace(replace(concat(old_rows."tenant") collate "C", '%', '%25'), ':', '%3A') end)::text collate "C" from old_rows) changed limit 1001); end if;
        end if;
        if ids[1] = ids[2] then ids := ids[1:1]; end if;
    exception when undefined_column then
        ids := null;
    end;
    if ids is null or cardinality(ids) > 1000 or array_position(ids, null) is not null then
        insert into "public".hydracache_outbox (id, kind, name, collection) overriding system value values (uuid_hash_extended(gen_random_uuid(), 0) & 9223372036854775807 | 4611686018427387904, 'table', 'users', null);
    elsif cardinality(ids) = 0 then
        return null;
    else
        insert into "public".hydracache_outbox (id, kind, name, collection) overriding system value select uuid_hash_extended(gen_random_uuid(), 0) & 9223372036854775807 | 4611686018427387904, 'row', one, null from unnest(ids) one;
    end if;
    -- Change feeds poll while there are changes, so one notification in a period is enough.
    begin
        if period is distinct from pg_sequence_last_value('"public".hydracache_users_33c3a99650a2ec2f_notified') then
            perform setval('"public".hydracache_users_33c3a99650a2ec2f_notified', period);
            -- A transaction that has notified cannot be prepared.
            if current_setting('max_prepared_transactions') = '0' then
                perform pg_notify('hydracache_outbox', '');
            end if;
        end if;
    exception when undefined_table or insufficient_privilege then
        -- Without the sequence, the change waits for the regular poll.
    end;
    return null;
end;
$hydracache$;
do $hydracache$
declare
    owner oid := (select proowner from pg_proc where oid = '"public".hydracache_users_33c3a99650a2ec2f'::regproc);
    exposed regproc;
begin
    for exposed in select oid from pg_proc where proname like 'hydracache\_%' and prosecdef and prorettype = 'trigger'::regtype
        and pronamespace = (select pronamespace from pg_proc where oid = '"public".hydracache_users_33c3a99650a2ec2f'::regproc)
        and pg_has_role(proowner, 'usage') and has_function_privilege('public', oid, 'execute') loop
        execute format('revoke execute on function %s() from public', exposed);
    end loop;
    -- Followers check that the tables of these names have the triggers. Tenants with a schema each share the function.
    -- The names form one dotted list, of which followers of earlier releases read the first.
    execute format('comment on function %s() is %L', '"public".hydracache_users_33c3a99650a2ec2f', (
        select 'Reports the changes of ' || string_agg(format('%I.%I', nspname, relname), ' . ' order by pg_class.oid <> '"users"'::regclass, nspname)
        from pg_class join pg_namespace on pg_namespace.oid = relnamespace
        where pg_class.oid = '"users"'::regclass or (nspname, relname) in (select parts[nth]::name, parts[nth + 1]::name
            from parse_ident(substring(obj_description('"public".hydracache_users_33c3a99650a2ec2f'::regproc, 'pg_proc') from '^Reports the changes of (.*)$')) parts,
                generate_series(1, cardinality(parts), 2) nth)));
    if not (has_table_privilege(owner, '"public".hydracache_outbox', 'insert') and has_schema_privilege(owner, 'public', 'usage')) then
        raise 'the triggers run as %: grant this role `insert` on % and `usage` on its schema', owner::regrole, '"public".hydracache_outbox';
    end if;
    if not (has_sequence_privilege(owner, '"public".hydracache_users_33c3a99650a2ec2f_notified', 'select') and has_sequence_privilege(owner, '"public".hydracache_users_33c3a99650a2ec2f_notified', 'update')) then
        execute format('grant select, update on sequence %s to %s', '"public".hydracache_users_33c3a99650a2ec2f_notified', owner::regrole);
    end if;
end;
$hydracache$;
do $hydracache$
declare
    usual text := current_setting('lock_timeout');
    root oid := '"users"'::regclass;
    member regclass;
begin
    -- Later writers queue behind a statement that waits for the table.
    perform set_config('lock_timeout', '100ms', true);
    for attempt in 1..300 loop
        begin
            for member in with recursive
                below as (select root as id union select inhrelid from below join pg_inherits on inhparent = id),
                above as (select root as id union select inhparent from above join pg_inherits on inhrelid = id)
                select oid from pg_class where oid in (select id from below union select id from above)
                and (oid = root or (relkind in ('r', 'p') and has_table_privilege(oid, 'trigger'))) order by oid loop
                if not exists (select from pg_trigger where tgrelid = member and tgname = 'hydracache_users_33c3a99650a2ec2f_insert') then
                    execute format('create trigger hydracache_users_33c3a99650a2ec2f_insert after insert on %s referencing new table as new_rows for each statement execute function %s()', member, '"public".hydracache_users_33c3a99650a2ec2f');
                end if;
                if not exists (select from pg_trigger where tgrelid = member and tgname = 'hydracache_users_33c3a99650a2ec2f_update') then
                    execute format('create trigger hydracache_users_33c3a99650a2ec2f_update after update on %s referencing old table as old_rows new table as new_rows for each statement execute function %s()', member, '"public".hydracache_users_33c3a99650a2ec2f');
                end if;
                if not exists (select from pg_trigger where tgrelid = member and tgname = 'hydracache_users_33c3a99650a2ec2f_delete') then
                    execute format('create trigger hydracache_users_33c3a99650a2ec2f_delete after delete on %s referencing old table as old_rows for each statement execute function %s()', member, '"public".hydracache_users_33c3a99650a2ec2f');
                end if;
                if not exists (select from pg_trigger where tgrelid = member and tgname = 'hydracache_users_33c3a99650a2ec2f_truncate') then
                    execute format('create trigger hydracache_users_33c3a99650a2ec2f_truncate after truncate on %s for each statement execute function %s()', member, '"public".hydracache_users_33c3a99650a2ec2f');
                end if;
            end loop;
            perform set_config('lock_timeout', usual, true);
            return;
        exception when lock_not_available then
            if exists (select from pg_locks where not granted and locktype = 'relation' and pg_backend_pid() = any(pg_blocking_pids(pid))) then
                raise 'the table % is in use, and others wait for this transaction: install its triggers in one of their own', '"users"';
            end if;
            perform pg_sleep(0.9);
        end;
    end loop;
    raise 'the table % was in use for five minutes: end the long transaction or vacuum that `pg_stat_activity` shows, and try again', '"users"';
end;
$hydracache$;
