create view topic_sizes as select topic_id, count(*) as size from posts group by topic_id;
