-- A table group, a spread table, expiry, a domain and an interpreted trigger.
CREATE DOMAIN quantity AS int CHECK (VALUE > 0);
CREATE TABLE shop (id int PRIMARY KEY, name text);
CREATE TABLE sale (shop int REFERENCES shop, n int, sold quantity, edits int DEFAULT 0, PRIMARY KEY (shop, n));
CREATE INDEX sale_sold ON sale (shop, sold);
CREATE TABLE visit (id int PRIMARY KEY, at timestamptz);
CREATE FUNCTION count_edit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.edits := OLD.edits + 1; RETURN NEW; END';
CREATE TRIGGER edited BEFORE UPDATE ON sale FOR EACH ROW EXECUTE FUNCTION count_edit();
\! ddb-route -c "PRAGMA group_tables = 'shops(shop.id, sale.shop)'; PRAGMA spread_tables = visit"
ALTER TABLE visit ALTER COLUMN at EXPIRE AFTER '30 days';
INSERT INTO shop VALUES (1, 'north'), (2, 'south');
INSERT INTO sale SELECT id, n, id * n FROM shop, generate_series(1, 3) AS n;
INSERT INTO visit SELECT n, '2999-01-01' FROM generate_series(1, 3) AS n;
-- check
SELECT name, n, sold FROM shop JOIN sale ON sale.shop = id ORDER BY 1, 2;
SELECT * FROM visit ORDER BY id;
BEGIN;
UPDATE sale SET sold = 9 WHERE shop = 2 AND sold = 4 RETURNING n, edits;
ROLLBACK;
