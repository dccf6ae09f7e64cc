-- Runs after the set-up of t/5083-sqlite-layout.t. A file and an adopted file must print the same, also without ORDER BY.
PRAGMA foreign_keys = ON;
INSERT INTO job VALUES ('1a', 'mail', 3);
SELECT rowid, * FROM job;
SELECT token FROM job;
SELECT max(rowid), (SELECT step FROM job WHERE rowid = 2) FROM job;
REPLACE INTO job VALUES ('f3', 'mail', 4);
INSERT INTO job VALUES (NULL, 'mail', 5), (NULL, 'mail', 6);
UPDATE job SET token = '00' WHERE token = '9c';
UPDATE job SET rowid = 50 WHERE step = 3;
INSERT INTO job (rowid, token) VALUES (50, 'taken');
INSERT INTO job VALUES ('00', 'mail', 7) ON CONFLICT (token, kind) DO UPDATE SET step = step + excluded.step;
INSERT INTO job VALUES ('00', 'mail', 8);
SELECT rowid, * FROM job;

BEGIN;
CREATE TABLE owner (name TEXT COLLATE NOCASE PRIMARY KEY, mail UNIQUE);
CREATE TABLE tag (owner REFERENCES owner ON UPDATE CASCADE ON DELETE CASCADE, word, PRIMARY KEY (owner, word));
INSERT INTO owner VALUES ('zoe', 1), ('al', 2), ('max', 3);
INSERT INTO tag VALUES ('zoe', 'b'), ('al', 'c'), ('zoe', 'a'), ('max', 'd');
COMMIT;
INSERT INTO tag VALUES ('nobody', 'x');
INSERT INTO owner VALUES ('ZOE', 4);
UPDATE owner SET name = 'bo' WHERE name = 'ZOE';
DELETE FROM owner WHERE name = 'max';
SELECT * FROM tag;

ALTER TABLE owner ADD COLUMN age DEFAULT 7;
ALTER TABLE owner RENAME COLUMN name TO nick;
ALTER TABLE owner RENAME TO person;
CREATE INDEX by_age ON person (age);
INSERT INTO person VALUES ('AL', 5, 5);
SELECT rowid, * FROM person;
SELECT * FROM person WHERE nick = 'Bo';
SELECT type, name FROM sqlite_schema ORDER BY name;
PRAGMA index_list(person);
PRAGMA table_info(person);
PRAGMA foreign_key_check;
PRAGMA integrity_check;

PRAGMA user_version = +7;
PRAGMA user_version = ?;
PRAGMA user_version = user_version + 1;
PRAGMA foreign_keys = ON INSERT INTO tag VALUES ('al', 'lost');
PRAGMA user_version;
.parameter set :least 5
CREATE TABLE late AS SELECT step FROM job WHERE step >= :least;
CREATE TEMP TABLE early AS SELECT step FROM job WHERE step < :least;
SELECT * FROM late UNION ALL SELECT * FROM early;
