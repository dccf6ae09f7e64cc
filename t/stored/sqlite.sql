-- What every sample holds, in SQLite's dialect. The statements after "-- check" read it back, and leave it as it is.
CREATE TABLE maker (name TEXT COLLATE NOCASE, land TEXT, PRIMARY KEY (name DESC)) WITHOUT ROWID;
CREATE TABLE item (id INTEGER PRIMARY KEY AUTOINCREMENT, code TEXT UNIQUE, maker TEXT REFERENCES maker ON DELETE CASCADE,
  price REAL CHECK (price >= 0), anything);
CREATE INDEX item_price ON item (price DESC, maker);
CREATE TABLE audit (item INT, price REAL);
CREATE TRIGGER repriced AFTER UPDATE OF price ON item BEGIN INSERT INTO audit VALUES (old.id, old.price); END;
CREATE VIEW stock AS SELECT maker, count(*) AS items FROM item GROUP BY maker;
INSERT INTO maker VALUES ('Zoë', 'fr'), ('acme', NULL);
WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 24)
  INSERT INTO item SELECT i, 'c' || i, iif(i % 2, 'acme', 'Zoë'), i / 4.0,
    CASE i % 5 WHEN 0 THEN x'00ff' WHEN 1 THEN -9223372036854775807 WHEN 2 THEN -0.5 WHEN 3 THEN '' END FROM n;
DELETE FROM item WHERE id % 7 = 0;
ALTER TABLE item ADD COLUMN unit TEXT DEFAULT 'piece';
UPDATE item SET price = price + 1, unit = 'box' WHERE id < 3;
CREATE TABLE dropped (a);
INSERT INTO dropped VALUES (1);
DROP TABLE dropped;
-- check
SELECT id, code, maker, price, quote(anything), unit FROM item ORDER BY id;
SELECT id FROM item WHERE code = 'c17';
SELECT id FROM item WHERE price BETWEEN 2 AND 3 ORDER BY price DESC, id;
SELECT name, quote(land) FROM maker WHERE name = 'ACME';
SELECT * FROM stock ORDER BY maker;
PRAGMA foreign_keys = ON;
BEGIN;
INSERT OR IGNORE INTO item (id, code, price) VALUES (100, 'c1', 1), (101, 'new', -1);
UPDATE item SET price = 0 WHERE id = 9;
SELECT * FROM audit ORDER BY item, price;
DELETE FROM maker WHERE name = 'acme';
SELECT count(*) FROM item;
ROLLBACK;
