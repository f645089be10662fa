insert into beds values (1, 'North', 4, 0), (2, 'South', 6, 0);
insert into plants values (1, 'bean'), (2, 'leek'), (3, 'nettle');
insert into sowings values (1, 1), (2, 2);
insert into labels values (1, 1, 'climbs'), (2, 3, 'stings');
insert into sheds values (1, 'Red'), (2, 'Green');
insert into tools values (7, 1, 'spade');
