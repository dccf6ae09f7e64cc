-- A parcel service. :rows(N) is N times the scale. Values come from products with primes, so both servers compute the same rows.
CREATE EXTENSION pg_trgm;
CREATE TYPE stage AS ENUM ('booked', 'moving', 'held', 'delivered');
CREATE TABLE depot (id int PRIMARY KEY, parent_id int, code text NOT NULL UNIQUE, country char(2) NOT NULL);
CREATE TABLE customer (id bigint PRIMARY KEY, depot_id int NOT NULL, name varchar(80) NOT NULL, email text NOT NULL,
  closed boolean NOT NULL, terms jsonb NOT NULL, since date NOT NULL);
CREATE TABLE clerk (depot_id int, login text, PRIMARY KEY (depot_id, login));
CREATE TABLE shipment (id bigint PRIMARY KEY, customer_id bigint NOT NULL, origin_id int NOT NULL, target_id int NOT NULL,
  stage stage NOT NULL, reference text NOT NULL, flags text[] NOT NULL, booked_at timestamptz NOT NULL, delivered_at timestamptz);
CREATE TABLE parcel (shipment_id bigint, number int, grams int NOT NULL, price numeric(9, 2) NOT NULL, PRIMARY KEY (shipment_id, number));
CREATE TABLE scan (id bigint PRIMARY KEY, shipment_id bigint NOT NULL, depot_id int NOT NULL, kind text NOT NULL, at timestamptz NOT NULL);
CREATE TABLE invoice (id bigint PRIMARY KEY, customer_id bigint NOT NULL, issued date NOT NULL, total numeric(12, 2) NOT NULL, paid boolean NOT NULL);
CREATE TABLE payment (id bigint PRIMARY KEY, invoice_id bigint NOT NULL, amount numeric(12, 2) NOT NULL, day date NOT NULL);
CREATE TABLE tour (id int PRIMARY KEY, depot_id int NOT NULL, during tstzrange NOT NULL);
CREATE TABLE subnet (id int PRIMARY KEY, depot_id int NOT NULL, net cidr NOT NULL);
CREATE TABLE task (id bigint PRIMARY KEY, state text NOT NULL, due timestamptz NOT NULL, shipment_id bigint NOT NULL);
CREATE TABLE position (id bigint, day date, tour_id int NOT NULL, speed int NOT NULL, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
DO $$ BEGIN FOR m IN 0..11 LOOP EXECUTE format('CREATE TABLE position_%s PARTITION OF position FOR VALUES FROM (%L) TO (%L)',
  m, date '2025-01-01' + 31 * m, date '2025-01-01' + 31 * (m + 1)); END LOOP; END $$;
CREATE TABLE balance (customer_id bigint PRIMARY KEY, amount numeric(14, 2) NOT NULL);
CREATE TABLE change_log (id bigserial PRIMARY KEY, invoice_id bigint NOT NULL, was numeric(12, 2));

SET TimeZone = 'UTC';
INSERT INTO depot SELECT i, nullif(i / 5, 0), 'D' || i, (ARRAY['DE', 'FR', 'PL', 'ES'])[1 + i % 4] FROM generate_series(1, 400) i;
INSERT INTO clerk SELECT 1 + i % 400, 'c' || i % 997 FROM generate_series(1, 3000) i;
INSERT INTO customer SELECT i, 1 + i * 37 % 400, left(md5(i::text), 6) || ' ' || left(md5((i % 211)::text), 5), 'Buyer' || i || '@example.org',
  i % 20 = 0, jsonb_build_object('days', 14 + i % 3 * 16, 'vat', 'V' || i), date '2020-01-01' + (i % 1500)::int
  FROM generate_series(1::bigint, :rows(8000)) i;
INSERT INTO shipment SELECT i, 1 + i * 7919 % :rows(8000) * (i % 7 + 1) / 7, 1 + i * 13 % 400, 1 + i * 101 % 397,
  (CASE WHEN i % 97 = 0 THEN 'held' WHEN i > :rows(39000) THEN 'moving' ELSE 'delivered' END)::stage, 'R' || left(md5(i::text), 9),
  ARRAY['f' || i % 9, 'g' || i % 1009], timestamptz '2025-01-01' + i * 31000000 / :rows(40000) * interval '1 second',
  CASE WHEN i <= :rows(39000) AND i % 97 > 0 THEN timestamptz '2025-01-03' + (i * 31000000 / :rows(40000) + i * 7717 % 99991) * interval '1 second' END
  FROM generate_series(1::bigint, :rows(40000)) i;
INSERT INTO parcel SELECT i, n, 100 + i * n * 613 % 20000, (300 + i * n * 31 % 4000) / 100.0
  FROM generate_series(1::bigint, :rows(40000)) i, generate_series(1, 3) n WHERE n = 1 OR i % (n + 2) = 0;
INSERT INTO scan SELECT i, 1 + i * 104729 % :rows(40000), 1 + i * 29 % 400, (ARRAY['in', 'out', 'out', 'in', 'damaged'])[1 + i % 97 / 24],
  timestamptz '2025-01-01' + i * 31000000 / :rows(100000) * interval '1 second' FROM generate_series(1::bigint, :rows(100000)) i;
INSERT INTO invoice SELECT i, 1 + i * 499 % :rows(8000), date '2025-01-01' + (i * 360 / :rows(20000))::int, (1000 + i * 7727 % 90000) / 100.0,
  i % 40 > 0 FROM generate_series(1::bigint, :rows(20000)) i;
INSERT INTO payment SELECT i, 1 + i * 9973 % :rows(20000), (500 + i * 331 % 40000) / 100.0, date '2025-01-10' + (i % 360)::int
  FROM generate_series(1::bigint, :rows(18000)) i;
INSERT INTO tour SELECT i, 1 + i % 400, tstzrange(timestamptz '2025-01-01' + i * interval '50 minutes',
  timestamptz '2025-01-01' + i * interval '50 minutes' + (1 + i % 8) * interval '1 hour') FROM generate_series(1, :rows(10000)) i;
INSERT INTO subnet SELECT i, 1 + i % 400, network(set_masklen(inet '10.0.0.0' + i * 64, CASE WHEN i % 256 = 0 THEN 18 ELSE 26 END))
  FROM generate_series(1, :rows(10000)) i;
INSERT INTO task SELECT i, CASE WHEN i % 50 = 0 THEN 'new' WHEN i % 500 = 1 THEN 'again' ELSE 'done' END,
  timestamptz '2025-01-01' + i * 7919 % 1000003 * interval '1 second', i FROM generate_series(1::bigint, :rows(20000)) i;
INSERT INTO position SELECT i, date '2025-01-01' + (i * 360 / :rows(36000))::int, 1 + i % 5000, i * 17 % 130 FROM generate_series(1::bigint, :rows(36000)) i;

CREATE INDEX ON depot (parent_id);
CREATE INDEX ON customer (depot_id);
CREATE UNIQUE INDEX ON customer (lower(email));
CREATE INDEX ON customer (since, id) WHERE NOT closed;
CREATE INDEX ON customer USING gin (name gin_trgm_ops);
CREATE INDEX ON customer USING gin (terms);
CREATE INDEX ON shipment (customer_id, id);
CREATE INDEX ON shipment (origin_id, booked_at);
CREATE INDEX ON shipment (booked_at);
CREATE INDEX ON shipment (delivered_at);
CREATE INDEX ON shipment (target_id) WHERE stage IN ('moving', 'held');
CREATE UNIQUE INDEX ON shipment (reference);
CREATE INDEX ON shipment USING gin (flags);
CREATE INDEX ON scan (shipment_id, at);
CREATE INDEX ON scan (depot_id, at);
CREATE INDEX ON invoice (customer_id, issued);
CREATE INDEX ON invoice (issued) WHERE NOT paid;
CREATE INDEX ON payment (invoice_id);
CREATE INDEX ON tour USING gist (during);
CREATE INDEX ON subnet USING gist (net inet_ops);
CREATE INDEX ON task (due) WHERE state IN ('new', 'again');
ALTER TABLE shipment ADD FOREIGN KEY (customer_id) REFERENCES customer;
ALTER TABLE parcel ADD FOREIGN KEY (shipment_id) REFERENCES shipment ON DELETE CASCADE;
ALTER TABLE scan ADD FOREIGN KEY (shipment_id) REFERENCES shipment ON DELETE CASCADE;

CREATE VIEW load AS SELECT shipment_id, count(*) parcels, sum(grams) grams, sum(price) price FROM parcel GROUP BY shipment_id;
CREATE VIEW last_scan AS SELECT DISTINCT ON (shipment_id) shipment_id, depot_id, kind, at FROM scan ORDER BY shipment_id, at DESC;
CREATE VIEW overview AS SELECT s.id, s.customer_id, s.stage, c.name, l.parcels, l.price FROM shipment s JOIN customer c ON c.id = s.customer_id
  LEFT JOIN load l ON l.shipment_id = s.id;
CREATE VIEW ledger AS SELECT customer_id, issued AS day, total AS amount FROM invoice
  UNION ALL SELECT i.customer_id, p.day, -p.amount FROM payment p JOIN invoice i ON i.id = p.invoice_id;
CREATE VIEW leg AS SELECT shipment_id, depot_id, at, lag(depot_id) OVER (PARTITION BY shipment_id ORDER BY at) came_from FROM scan;
CREATE FUNCTION shipments_of(bigint) RETURNS SETOF shipment LANGUAGE sql STABLE AS 'SELECT * FROM shipment WHERE customer_id = $1';
CREATE FUNCTION open_items() RETURNS TABLE (customer_id bigint, due numeric) LANGUAGE sql STABLE
  AS 'SELECT i.customer_id, sum(i.total) FROM invoice i WHERE NOT i.paid GROUP BY 1';
CREATE FUNCTION code_of(int) RETURNS text LANGUAGE sql STABLE AS 'SELECT code FROM depot WHERE id = $1';
CREATE FUNCTION works_at(int) RETURNS boolean LANGUAGE sql STABLE SECURITY DEFINER
  AS $$ SELECT EXISTS (SELECT FROM clerk WHERE depot_id = $1 AND login = current_setting('app.login')) $$;
CREATE FUNCTION band(grams int) RETURNS int LANGUAGE plpgsql IMMUTABLE
  AS $$ BEGIN IF grams < 1000 THEN RETURN 1; ELSIF grams < 5000 THEN RETURN 2; END IF; RETURN 3; END $$;
CREATE FUNCTION log_change() RETURNS trigger LANGUAGE plpgsql
  AS $$ BEGIN INSERT INTO change_log (invoice_id, was) VALUES (OLD.id, OLD.total); RETURN NULL; END $$;
CREATE TRIGGER logged AFTER UPDATE OF total ON invoice FOR EACH ROW EXECUTE FUNCTION log_change();
CREATE ROLE counter;
GRANT SELECT ON ALL TABLES IN SCHEMA public TO counter;
ALTER TABLE customer ENABLE ROW LEVEL SECURITY;
CREATE POLICY own_depots ON customer USING (works_at(depot_id));
ALTER TABLE tour ENABLE ROW LEVEL SECURITY;
CREATE POLICY own_depots ON tour USING (depot_id IN (SELECT depot_id FROM clerk WHERE login = current_setting('app.login')));
VACUUM ANALYZE;
