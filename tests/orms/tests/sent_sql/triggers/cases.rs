//! Migrations for each database, and a write that they affect.

pub(super) struct Case {
    pub(super) migration: &'static str,
    pub(super) write: &'static str,
    /// What the check finds, although the database does not change it.
    pub(super) surplus: &'static [&'static str],
}

const fn exact(migration: &'static str, write: &'static str) -> Case {
    Case { migration, write, surplus: &[] }
}

const INSERT: &str = "insert into a values (3, 0, 0)";
const UPDATE: &str = "update a set n = 5 where id = 1";
const DELETE: &str = "delete from a where id = 1";

pub(super) const SQLITE: &[Case] = &[
    exact(
        "create trigger t after insert on a begin
            update c set n = n + 1; insert into d values (new.id, 0, 0);
        end",
        INSERT,
    ),
    exact("create trigger t after update of m on a begin delete from c; end", UPDATE),
    exact(
        "create trigger t after update on a begin update a set m = 1 where id = new.id; end;
        create trigger u after update of m on a begin delete from c; end",
        UPDATE,
    ),
    exact(
        "create trigger t after insert on a begin update a set m = 1 where id = new.id; end;
        create trigger u after update of m on a begin delete from c; end",
        INSERT,
    ),
    exact("create trigger t after delete on b begin update c set m = 1; end", DELETE),
    // The check does not know that the trigger replaces the write.
    Case {
        migration: "create view v as select * from a;
        create trigger t instead of delete on v begin delete from c; end",
        write: "delete from v",
        surplus: &["deletes a", "deletes b", "deletes v"],
    },
    exact(
        "create trigger t after update on a begin delete from d; end;
        drop table b; create table new (id bigint primary key, n bigint, m bigint);
        insert into new select * from a; drop table a; alter table new rename to a;
        create table b (id bigint, n bigint, m bigint)",
        UPDATE,
    ),
    // Each branch counts.
    Case {
        migration: "create trigger t after update on a when new.n > 9 begin delete from c; end",
        write: UPDATE,
        surplus: &["deletes c"],
    },
    exact(
        "drop table c; create table c (id bigint primary key, n bigint unique on conflict replace, m bigint);
        insert into c values (1, 0, 0)",
        "insert into c values (2, 0, 0)",
    ),
];

pub(super) const POSTGRES: &[Case] = &[
    exact(
        "create function run() returns trigger language plpgsql as $$ begin
            new.m := 7; return new;
        end $$;
        create trigger run before update on a for each row execute function run()",
        UPDATE,
    ),
    exact(
        "create function run() returns trigger language plpgsql as $$ begin
            select 7 into new.m; return new;
        end $$;
        create trigger run before update of n on a for each row execute function run()",
        UPDATE,
    ),
    exact(
        "create function run() returns trigger language plpgsql as $$ begin
            delete from c; return new;
        end $$;
        create trigger run after update of m on a for each row execute function run()",
        UPDATE,
    ),
    exact(
        "create function run() returns trigger language plpgsql as $$ begin
            with gone as (delete from c returning id) update d set m = 1 from gone;
            return null;
        end $$;
        create trigger run after delete on b for each row execute function run()",
        DELETE,
    ),
    exact(
        "create function run() returns trigger language plpgsql as $$ begin
            insert into c select id, n, m from added; return null;
        end $$;
        create trigger run after insert on a referencing new table as added
        for each statement execute function run()",
        INSERT,
    ),
    exact(
        "create function run() returns trigger language plpgsql as $$ begin
            update d set n = 1; return null;
        end $$;
        create trigger run after truncate on c execute function run()",
        "truncate c",
    ),
    exact(
        "create function bump() returns void language sql as 'update c set n = n + 1';
        create function run() returns trigger language plpgsql as $$ begin
            perform bump(); return null;
        end $$;
        create trigger run after update on a execute function run()",
        UPDATE,
    ),
    exact(
        "create function run() returns trigger language plpgsql as $$ begin
            delete from c; return null;
        end $$;
        create trigger run after update on a execute function run();
        alter function run rename to go;
        create or replace function go() returns trigger language plpgsql as $$ begin
            delete from d; return null;
        end $$",
        UPDATE,
    ),
    exact(
        "create function touch() returns trigger language plpgsql as $$ begin new.m = 7; return new; end $$;
        create function manage(t regclass) returns void language plpgsql as $$ begin
            execute format('create trigger touch before update on %s
                for each row execute procedure touch()', t);
        end $$;
        select manage('a')",
        "update a set n = 5 where id = 1; update c set n = 1",
    ),
    exact("create rule r as on update to a do also (delete from c; update d set m = 1)", UPDATE),
    exact(
        "create procedure tidy() language sql begin atomic delete from c; delete from d; end",
        "call tidy()",
    ),
    exact(
        "drop table c, d; create table c (id bigint, n bigint, m bigint) partition by list (id);
        create table d partition of c default; insert into c values (1, 0, 0);
        create function run() returns trigger language plpgsql as $$ begin
            new.m := 7; return new;
        end $$;
        create trigger run before update on d for each row execute function run()",
        "update c set n = 1",
    ),
    exact(
        "alter table b add foreign key (n) references a on delete set null;
        alter table b drop constraint b_n_fkey",
        DELETE,
    ),
    // Each branch counts.
    Case {
        migration: "create function run() returns trigger language plpgsql as $$ begin
            if tg_op = 'DELETE' then delete from c; else delete from d; end if; return null;
        end $$;
        create trigger run after insert or delete on a execute function run()",
        write: INSERT,
        surplus: &["deletes c"],
    },
];

pub(super) const MARIADB: &[Case] = &[
    exact("create trigger t before update on a for each row set new.m = 7", UPDATE),
    exact(
        "create trigger t after insert on a for each row begin
            declare total int; select count(*) into total from c; update c set n = total;
            insert into d values (1, 0, 0), (2, 0, 0) on duplicate key update m = 1;
        end",
        INSERT,
    ),
    exact(
        "create trigger t after update on a for each row
        if new.n > 1 then set @seen = 1; delete from c; update d set m = 1; end if",
        UPDATE,
    ),
    exact(
        "create procedure seven(out x bigint) begin set x = 7; delete from c; end;
        create trigger t before update on a for each row call seven(new.m)",
        UPDATE,
    ),
    exact(
        "create trigger t after delete on c for each row update a join d on a.id = d.id set d.m = 1",
        "delete from c",
    ),
    exact("/*!50003 create*/ /*!50003 trigger t after update on a for each row delete from c */", UPDATE),
    exact(
        "alter table b add foreign key (n) references a (id) on delete set null;
        alter table b drop foreign key b_ibfk_1",
        DELETE,
    ),
    // Unlike the other databases, MariaDB fires no trigger for a cascade.
    Case {
        migration: "create trigger t after delete on b for each row delete from c",
        write: DELETE,
        surplus: &["deletes c"],
    },
];
