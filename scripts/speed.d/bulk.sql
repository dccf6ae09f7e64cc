-- Work on many rows: each statement after its name, timed by psql. The standard input has the rows: id, kind, number, text; :rows is their number.
DROP TABLE IF EXISTS bulk;
DROP TABLE IF EXISTS bulk_copy;
DROP TABLE IF EXISTS bulk_kind;
DROP TABLE IF EXISTS bulk_quarter;
CREATE TABLE bulk (id int PRIMARY KEY, kind int NOT NULL, number int NOT NULL, text text NOT NULL);
CREATE TABLE bulk_copy (id int PRIMARY KEY, kind int NOT NULL, number int NOT NULL, text text NOT NULL);
CREATE TABLE bulk_kind (id int PRIMARY KEY, name text NOT NULL);
INSERT INTO bulk_kind SELECT n, 'kind ' || n FROM generate_series(0, 999) n;
\o /dev/null
\timing on
\echo load
\copy bulk FROM pstdin
\echo count-first
SELECT count(*) FROM bulk;
\echo count-again
SELECT count(*) FROM bulk;
\echo sum
SELECT sum(number) FROM bulk;
\echo top-three
SELECT id, text FROM bulk ORDER BY number DESC LIMIT 3;
\echo join-next
SELECT sum(b.kind) FROM bulk a JOIN bulk b ON b.id = a.id + 1 WHERE a.id <= :rows / 5;
\echo join-key
SELECT sum(b.kind) FROM bulk a JOIN bulk b ON b.id = a.id WHERE a.id <= :rows / 5;
\echo create-as
CREATE TABLE bulk_quarter AS SELECT * FROM bulk WHERE id <= :rows / 4;
\echo insert-select
INSERT INTO bulk_copy SELECT * FROM bulk;
\echo index
CREATE INDEX bulk_number ON bulk (number);
\echo index-text
CREATE INDEX bulk_text ON bulk (text);
\echo scan-count
SELECT count(*) FROM bulk WHERE text LIKE '%99';
\echo count-indexed
SELECT count(*), sum(kind) FROM bulk;
\echo scan-rows
SELECT * FROM bulk;
\echo group
SELECT kind, count(*), sum(number) FROM bulk GROUP BY kind;
\echo sort
SELECT id, text FROM bulk ORDER BY kind, number LIMIT 100;
\echo join-small
SELECT name, count(*) FROM bulk JOIN bulk_kind ON bulk_kind.id = kind GROUP BY name;
\echo join-large
SELECT count(*) FROM bulk JOIN bulk_copy USING (id) WHERE bulk.number < bulk_copy.kind * 10;
\echo index-range
SELECT sum(kind) FROM bulk WHERE number BETWEEN 1000 AND 3000;
\echo update-all
UPDATE bulk_copy SET number = number + 1;
\echo delete-some
DELETE FROM bulk_copy WHERE id <= :rows / 20;
\echo delete-half
DELETE FROM bulk_copy WHERE id % 2 = 0;
