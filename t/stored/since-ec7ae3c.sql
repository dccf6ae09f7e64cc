-- PostgreSQL's types as keys and values, a long key, a sequence and a role.
CREATE TYPE mood AS ENUM ('low', 'high');
CREATE TABLE typed (id serial PRIMARY KEY, amount numeric(10, 2) UNIQUE, at timestamptz, token uuid, doc jsonb, tags text[], mood mood, url text UNIQUE);
CREATE INDEX typed_at ON typed (at);
INSERT INTO typed (amount, at, token, doc, tags, mood, url) VALUES
  (10.5, '2024-02-29 12:00:00.25+02', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '{"k": [1, null]}', '{a,"b c"}', 'high', repeat('x', 600)),
  (-9, '1969-12-31 23:59:59+00', NULL, 'true', '{}', 'low', 'short');
CREATE ROLE reader;
GRANT SELECT ON typed TO reader;
-- check
SELECT id, amount, at, token, doc, tags, mood, length(url) FROM typed ORDER BY amount;
SELECT id FROM typed WHERE amount = 10.50;
SELECT id FROM typed WHERE at = '2024-02-29 10:00:00.25+00';
SELECT id FROM typed WHERE url = repeat('x', 600);
SELECT nextval('typed_id_seq') > 2;
SELECT rolname FROM pg_roles WHERE rolname = 'reader';
