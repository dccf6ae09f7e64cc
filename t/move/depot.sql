-- An application for 7236-move-choices.t, in LATIN1 and English, whose schema cannot be followed as it is.
CREATE ROLE driver LOGIN CREATEDB;
CREATE ROLE guest LOGIN;
ALTER ROLE driver SET lock_timeout = '7s';
ALTER ROLE ALL SET depot.region = 'west';
REVOKE CONNECT ON DATABASE depot FROM PUBLIC;
GRANT CONNECT ON DATABASE depot TO driver;

CREATE TABLE dock (code int UNIQUE);
CREATE TABLE parcel (id int PRIMARY KEY, dock int REFERENCES dock (code), label text);
CREATE TABLE tag (word text PRIMARY KEY);
CREATE UNLOGGED TABLE scan (note text);
CREATE TABLE audit (note text);
CREATE TABLE "Old Route" (id serial, shape xml CHECK (xpath_exists('/a', shape)));
CREATE TABLE town (name text PRIMARY KEY) PARTITION BY RANGE (name);
CREATE TABLE town_early PARTITION OF town FOR VALUES FROM (MINVALUE) TO ('m');
CREATE TABLE town_late PARTITION OF town DEFAULT;

INSERT INTO dock VALUES (1), (-1);
ALTER TABLE dock ADD CHECK (code > 0) NOT VALID;
INSERT INTO parcel VALUES (1, 1, 'glass');
INSERT INTO tag VALUES (repeat('x', 100000)); -- PostgreSQL compresses keys
INSERT INTO audit VALUES ('old');
INSERT INTO town VALUES ('aalen'), ('Zug');

CREATE FUNCTION remark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM xmlcomment(OLD.note); RETURN OLD; END $$;
CREATE TRIGGER remarked AFTER DELETE ON scan FOR EACH ROW EXECUTE FUNCTION remark();
