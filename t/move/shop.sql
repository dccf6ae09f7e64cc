-- An application for 7200-move.t, with what is hard to move. trade() is its load, on either side.
CREATE EXTENSION pg_stat_statements;
CREATE ROLE staff;
CREATE ROLE clerk LOGIN PASSWORD 'secret' IN ROLE staff;
ALTER ROLE clerk SET search_path = public, "Back Room";
ALTER DATABASE shop SET DateStyle = 'German';
ALTER DATABASE shop SET timezone_abbreviations = 'India';
CREATE SCHEMA "Back Room";
CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE DOMAIN moment AS timestamptz;

CREATE TABLE item (
  id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, code int UNIQUE, sold int DEFAULT 0,
  twice int GENERATED ALWAYS AS (sold * 2) STORED, manual text);
ALTER TABLE item ALTER manual SET STORAGE EXTERNAL;
CREATE TABLE sale (id bigserial, item int REFERENCES item ON DELETE CASCADE, till int, PRIMARY KEY (till, id)) PARTITION BY LIST (till);
CREATE TABLE sale_0 PARTITION OF sale FOR VALUES IN (0);
CREATE TABLE sale_1 PARTITION OF sale FOR VALUES IN (1);
CREATE TABLE log (what text, size int GENERATED ALWAYS AS (length(what)) STORED);
CREATE TABLE "Back Room"."Odd ""Values""" (
  n int, t text, c char(3), b bytea, o boolean, f4 real, f8 float8, short numeric(10, 2), long numeric, m money, d date, ts timestamp,
  tz moment, i interval, j json, jb jsonb, u uuid, a text[], da date[], r tstzrange, e mood, p point, bits varbit, v tsvector, ip inet);
ALTER TABLE "Back Room"."Odd ""Values""" REPLICA IDENTITY FULL;
CREATE MATERIALIZED VIEW stock AS SELECT count(*) FROM item;
GRANT SELECT ON item TO staff;

CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES ('new; item'); RETURN NEW; END $$;
CREATE TRIGGER noted AFTER INSERT ON item FOR EACH ROW EXECUTE FUNCTION note();
CREATE PROCEDURE trade() LANGUAGE plpgsql AS $$
DECLARE made int;
BEGIN
  INSERT INTO item DEFAULT VALUES RETURNING id INTO made;
  INSERT INTO sale (item, till) VALUES (made, made % 2);
  UPDATE item SET sold = sold + 1 WHERE id = 1;
  DELETE FROM item WHERE id = made - 5 AND id > 2;
END $$;

INSERT INTO item (code, manual) VALUES (1, repeat('large ', 2000)), (2, NULL);
