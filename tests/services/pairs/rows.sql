-- The tables have different ids, so that a tag with the wrong argument matches nothing.
delete from posts; delete from bans; delete from users; delete from topics; delete from seats;
delete from notes; delete from tokens; delete from nicks; delete from labels; delete from slots; delete from cards;
insert into users values (11, 'one', 'a', 1), (12, 'two', 'b', 1), (13, 'three', 'c', 0);
insert into bans values (12, 'spam');
insert into topics values (21, 'tea'), (22, 'milk'), (23, 'empty');
insert into posts values
    (1, 21, 11, 5, 'a', 'same', 5), (2, 21, 12, null, 'b', 'same', 4), (3, 21, 13, 1, 'c', 'third', 1),
    (4, 21, 11, null, 'd', 'fourth', 3), (5, 22, 12, null, 'e', 'fifth', 9), (6, 22, 11, 2, 'f', 'sixth', -1);
insert into seats values (1, 21, 'one'), (2, 22, 'two');
insert into notes values (1, 'a', 'one'), (2, 'b', 'two');
insert into tokens values ('00000000-0000-0000-0000-00000000000a', 1), ('00000000-0000-0000-0000-00000000000b', 2);
insert into nicks values ('a', 1), ('b', 2);
insert into labels values ('a', 1), ('b', 2);
insert into slots values (1, 21, 'a'), (2, 22, 'b');
insert into cards values (1, 21, 'a'), (2, 22, 'a'), (3, 21, 'bb');
