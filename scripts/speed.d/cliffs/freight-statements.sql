-- Statements of a parcel service on freight-tables.sql, as ORMs and people write them. :round counts the rounds from 0.
-- name: by-key
SELECT * FROM shipment WHERE id = 500 + :round;
-- name: by-reference
SELECT s.id, c.name FROM shipment s JOIN customer c ON c.id = s.customer_id WHERE s.reference = 'R' || left(md5('7:round'), 9);
-- name: sign-in
SELECT id, terms FROM customer WHERE lower(email) = lower('Buyer4:round@example.org');
-- name: with-relations
SELECT s.id, c.name, o.code, t.code FROM shipment s JOIN customer c ON c.id = s.customer_id JOIN depot o ON o.id = s.origin_id
  LEFT JOIN depot t ON t.id = s.target_id WHERE s.customer_id = 30 + :round ORDER BY s.id;
-- name: page-newest
SELECT * FROM shipment WHERE origin_id = 5 + :round ORDER BY booked_at DESC, id LIMIT 25;
-- name: page-deep
SELECT id, reference FROM shipment ORDER BY booked_at DESC LIMIT 20 OFFSET 3000 + :round;
-- name: page-by-cursor
SELECT id, name FROM customer WHERE NOT closed AND (since, id) > ('2022-03-01', :round) ORDER BY since, id LIMIT 30;
-- name: page-nulls-last
SELECT id FROM shipment WHERE id > :round ORDER BY delivered_at DESC NULLS LAST, id LIMIT 20;
-- name: page-with-count
SELECT id, count(*) OVER () FROM invoice WHERE customer_id < 200 + :round ORDER BY issued, id LIMIT 10;
-- name: page-with-sums
SELECT s.id, sum(p.grams) FROM shipment s JOIN parcel p ON p.shipment_id = s.id WHERE s.id > :round GROUP BY s.id ORDER BY s.id
  DESC LIMIT 20;
-- name: page-with-subqueries
SELECT c.id, (SELECT count(*) FROM shipment s WHERE s.customer_id = c.id), (SELECT max(issued) FROM invoice i WHERE
  i.customer_id = c.id) FROM customer c WHERE depot_id = 9 + :round ORDER BY 1;
-- name: page-distinct
SELECT DISTINCT s.id, s.booked_at FROM shipment s JOIN scan x ON x.shipment_id = s.id WHERE x.kind = 'in' AND s.id > :round
  ORDER BY s.booked_at DESC, s.id LIMIT 15;
-- name: page-by-relation
SELECT id FROM invoice WHERE id IN (SELECT i.id FROM invoice i JOIN customer c ON c.id = i.customer_id WHERE NOT c.closed AND
  c.depot_id <> :round) ORDER BY id DESC LIMIT 10;
-- name: page-numbered
SELECT id, rank() OVER (ORDER BY delivered_at) FROM shipment WHERE id > :round ORDER BY delivered_at, id LIMIT 10;
-- name: count-filtered
SELECT count(*) FROM shipment WHERE origin_id = 7 + :round AND stage = 'delivered';
-- name: any-exists
SELECT EXISTS (SELECT FROM scan WHERE depot_id = 3 + :round AND kind = 'damaged');
-- name: view-by-key
SELECT * FROM overview WHERE id = 900 + :round;
-- name: view-by-customer
SELECT id, parcels, price FROM overview WHERE customer_id = 60 + :round ORDER BY id;
-- name: view-page
SELECT * FROM overview WHERE id > :round ORDER BY id DESC LIMIT 10;
-- name: view-last-of-one
SELECT s.id, l.kind FROM shipment s LEFT JOIN last_scan l ON l.shipment_id = s.id WHERE s.id = 77 + :round;
-- name: view-last-of-many
SELECT l.kind, count(*) FROM shipment s JOIN last_scan l ON l.shipment_id = s.id WHERE s.origin_id = 11 + :round GROUP BY 1
  ORDER BY 1;
-- name: view-union
SELECT day, amount FROM ledger WHERE customer_id = 100 + :round ORDER BY 1, 2;
-- name: view-union-joined
SELECT c.id, sum(l.amount) FROM customer c JOIN ledger l ON l.customer_id = c.id WHERE c.depot_id = 20 + :round GROUP BY 1 ORDER
  BY 1;
-- name: view-window
SELECT depot_id, came_from FROM leg WHERE shipment_id = 300 + :round ORDER BY at;
-- name: view-window-joined
SELECT s.id, g.came_from FROM shipment s JOIN leg g ON g.shipment_id = s.id WHERE s.customer_id = 70 + :round ORDER BY 1, g.at;
-- name: view-in-list
SELECT * FROM load WHERE shipment_id IN (SELECT id FROM shipment WHERE customer_id = 80 + :round) ORDER BY 1;
-- name: join-nested
SELECT c.id, p.amount FROM customer c LEFT JOIN (invoice i JOIN payment p ON p.invoice_id = i.id) ON i.customer_id = c.id WHERE
  c.id = 500 + :round ORDER BY 2;
-- name: join-using
SELECT shipment_id, number, parcels FROM parcel JOIN load USING (shipment_id) WHERE shipment_id BETWEEN 40 + :round AND 60 ORDER
  BY 1, 2;
-- name: join-two-totals
SELECT c.id, s.n, i.n FROM customer c LEFT JOIN (SELECT customer_id, count(*) n FROM shipment GROUP BY 1) s ON s.customer_id =
  c.id LEFT JOIN (SELECT customer_id, count(*) n FROM invoice GROUP BY 1) i ON i.customer_id = c.id WHERE c.depot_id = 30 +
  :round ORDER BY 1;
-- name: join-full
SELECT count(*), sum(coalesce(i.sum, 0) - coalesce(s.count, 0)) FROM (SELECT customer_id, sum(total) FROM invoice WHERE id >
  :round GROUP BY 1) i FULL JOIN (SELECT customer_id, count(*) FROM shipment GROUP BY 1) s USING (customer_id);
-- name: join-full-by-day
SELECT count(*), count(b.day), count(p.day) FROM (SELECT issued AS day, count(*) FROM invoice GROUP BY 1) b FULL JOIN (SELECT
  day + :round AS day, count(*) FROM payment GROUP BY 1) p ON p.day = b.day;
-- name: join-right
SELECT count(*), count(c.id) FROM customer c RIGHT JOIN (SELECT customer_id, max(id) FROM shipment WHERE id < 5000 + :round
  GROUP BY 1) s ON s.customer_id = c.id AND c.closed;
-- name: join-next-row
WITH r AS (SELECT depot_id, at, row_number() OVER (PARTITION BY depot_id ORDER BY at) n FROM scan WHERE id < 4000 + :round)
  SELECT max(b.at - a.at) FROM r a JOIN r b ON b.depot_id = a.depot_id AND b.n = a.n + 1;
-- name: join-by-bounds
SELECT w::date, count(s.id) FROM generate_series(timestamptz '2025-03-01', '2025-03-20', '1 day') w LEFT JOIN shipment s ON
  s.booked_at >= w AND s.booked_at < w + (1 + :round) * interval '1 hour' GROUP BY 1 ORDER BY 1;
-- name: join-by-time-window
SELECT t.id, count(x.id) FROM tour t JOIN scan x ON x.depot_id = t.depot_id AND x.at BETWEEN lower(t.during) AND upper(t.during)
  + interval '3 days' WHERE t.id BETWEEN 100 + :round AND 200 GROUP BY 1 ORDER BY 1;
-- name: join-by-expression
SELECT count(*) FROM task t JOIN shipment s ON s.id = t.shipment_id + :round WHERE t.state = 'new' AND s.stage = 'delivered';
-- name: join-either-end
SELECT count(*) FROM depot d JOIN shipment s ON s.origin_id = d.id OR s.target_id = d.id WHERE d.code = 'D1:round';
-- name: join-six
SELECT count(*), sum(p.grams) FROM depot d JOIN depot r ON r.id = d.parent_id JOIN customer c ON c.depot_id = d.id JOIN shipment
  s ON s.customer_id = c.id JOIN parcel p ON p.shipment_id = s.id JOIN scan x ON x.shipment_id = s.id WHERE r.code = 'D2:round'
  AND x.kind = 'out';
-- name: join-values
SELECT v.n, p.grams FROM (VALUES (10, 1), (2000, 2), (31000, 1), (777, 1), (15, 3), (9000 + :round, 1)) v (id, n) JOIN parcel p
  ON (p.shipment_id, p.number) = (v.id, v.n) ORDER BY 1, 2;
-- name: join-unnest
SELECT count(*), sum(i.total) FROM unnest(ARRAY(SELECT (g * 7919 + :round) % 8000 FROM generate_series(1, 300) g)) u (id) JOIN
  invoice i ON i.customer_id = u.id;
-- name: lateral-latest
SELECT c.id, s.id FROM customer c, LATERAL (SELECT id FROM shipment WHERE customer_id = c.id ORDER BY id DESC LIMIT 2) s WHERE
  c.depot_id = 40 + :round ORDER BY 1, 2;
-- name: lateral-twice
SELECT count(*), max(x.at) FROM customer c, LATERAL (SELECT id FROM shipment WHERE customer_id = c.id ORDER BY id DESC LIMIT 3)
  s, LATERAL (SELECT at FROM scan WHERE shipment_id = s.id ORDER BY at DESC LIMIT 1) x WHERE c.depot_id = 50 + :round;
-- name: lateral-view
SELECT s.id, l.price FROM shipment s LEFT JOIN LATERAL (SELECT * FROM load WHERE shipment_id = s.id) l ON true WHERE
  s.customer_id = 90 + :round ORDER BY 1;
-- name: nested-json
SELECT jsonb_build_object('id', s.id, 'parcels', (SELECT jsonb_agg(to_jsonb(p) ORDER BY number) FROM parcel p WHERE
  p.shipment_id = s.id)) FROM shipment s WHERE origin_id = 60 + :round ORDER BY booked_at DESC LIMIT 30;
-- name: exists-two
SELECT c.id FROM customer c WHERE EXISTS (SELECT FROM invoice i WHERE i.customer_id = c.id AND NOT paid) AND EXISTS (SELECT FROM
  shipment s WHERE s.customer_id = c.id AND stage = 'held') AND c.id > :round ORDER BY 1;
-- name: not-exists-few
SELECT i.id FROM invoice i WHERE i.id BETWEEN 1000 + :round AND 1400 AND NOT EXISTS (SELECT FROM payment p WHERE p.invoice_id =
  i.id) ORDER BY 1;
-- name: not-exists-all
SELECT count(*) FROM customer c WHERE c.id > :round AND NOT EXISTS (SELECT FROM shipment s WHERE s.customer_id = c.id);
-- name: not-in
SELECT count(*) FROM depot WHERE id NOT IN (SELECT target_id FROM shipment WHERE stage = 'held' AND id > :round);
-- name: anti-join
SELECT count(*) FROM invoice i LEFT JOIN payment p ON p.invoice_id = i.id WHERE p.id IS NULL AND i.issued > date '2025-12-01' +
  :round;
-- name: above-own-average
SELECT id FROM invoice i WHERE customer_id < 100 + :round AND total > (SELECT avg(total) FROM invoice WHERE customer_id =
  i.customer_id) ORDER BY 1;
-- name: or-of-keys
SELECT grams FROM parcel WHERE (shipment_id = 3271 + :round AND number = 1) OR (shipment_id = 6542 + :round AND number = 1) OR
  (shipment_id = 9813 + :round AND number = 1) OR (shipment_id = 13084 + :round AND number = 1) OR (shipment_id = 16355 + :round
  AND number = 1) OR (shipment_id = 19626 + :round AND number = 1) OR (shipment_id = 22897 + :round AND number = 1) OR
  (shipment_id = 26168 + :round AND number = 1) OR (shipment_id = 29439 + :round AND number = 1) OR (shipment_id = 32710 +
  :round AND number = 1) OR (shipment_id = 35981 + :round AND number = 1) OR (shipment_id = 252 + :round AND number = 1) ORDER
  BY 1;
-- name: or-of-indexes
SELECT id FROM shipment WHERE customer_id = 15 + :round OR reference = 'Rc4ca4238a' OR booked_at < '2025-01-01 03:00' ORDER BY 1;
-- name: or-with-subquery
SELECT count(*) FROM invoice WHERE customer_id = 3 + :round OR customer_id IN (SELECT id FROM customer WHERE depot_id = 8);
-- name: any-of-array
SELECT count(*), max(name) FROM customer WHERE id = ANY (ARRAY(SELECT g * 13 + :round FROM generate_series(1, 500) g));
-- name: partial-flag
SELECT id, total FROM invoice WHERE NOT paid AND id > :round ORDER BY issued, id LIMIT 20;
-- name: partial-list
SELECT id FROM shipment WHERE stage = 'held' AND target_id = 10 + :round ORDER BY 1;
-- name: queue-peek
SELECT id FROM task WHERE state IN ('new', 'again') ORDER BY due LIMIT 1 + :round;
-- name: queue-claim
UPDATE task SET state = 'busy' WHERE id = (SELECT id FROM task WHERE state IN ('new', 'again') ORDER BY due LIMIT 1 FOR UPDATE
  SKIP LOCKED) RETURNING id;
-- name: range-has
SELECT id FROM tour WHERE during @> timestamptz '2025-02-01' + :round * interval '1 day' ORDER BY 1;
-- name: range-overlaps
SELECT count(*) FROM tour WHERE during && tstzrange('2025-04-1:round', '2025-04-15');
-- name: range-self-join
SELECT count(*) FROM tour a JOIN tour b ON a.during && b.during AND a.id <> b.id WHERE a.id BETWEEN 500 + :round AND 530;
-- name: network-has
SELECT id FROM subnet WHERE net >>= '10.1.:round.77' ORDER BY masklen(net) DESC, id LIMIT 1;
-- name: network-within
SELECT count(*) FROM subnet WHERE net << '10.:round.64.0/18';
-- name: similar-name
SELECT id FROM customer WHERE name % left(md5('12:round'), 6) ORDER BY similarity(name, left(md5('12:round'), 6)) DESC, id LIMIT
  5;
-- name: name-contains
SELECT id FROM customer WHERE name ILIKE '%' || left(md5('3:round'), 5) || '%' ORDER BY id LIMIT 20;
-- name: json-contains
SELECT id FROM customer WHERE terms @> '{"vat": "V55:round"}';
-- name: json-filter
SELECT count(*) FROM customer WHERE (terms ->> 'days')::int > 20 + :round;
-- name: array-contains
SELECT count(*) FROM shipment WHERE flags @> ARRAY['g7:round'];
-- name: partition-day
SELECT tour_id, speed FROM position WHERE day = date '2025-05-05' + :round ORDER BY speed DESC, id LIMIT 5;
-- name: partition-month
SELECT avg(speed) FROM position WHERE day >= date '2025-02-01' + 31 * :round AND day < date '2025-02-01' + 31 * (:round + 1);
-- name: partition-by-id
SELECT * FROM position WHERE id = 20000 + :round;
-- name: function-table
SELECT id FROM shipments_of(1 + :round) ORDER BY id DESC LIMIT 5;
-- name: function-joined
SELECT c.id, o.due FROM customer c LEFT JOIN open_items() o ON o.customer_id = c.id WHERE c.id = 41 + 40 * :round;
-- name: function-lateral
SELECT count(*) FROM customer c, shipments_of(c.id) s WHERE c.depot_id = 70 + :round AND s.stage = 'delivered';
-- name: function-for-each-row
SELECT code_of(origin_id), count(*) FROM shipment WHERE id BETWEEN :round AND 500 GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5;
-- name: function-plpgsql
SELECT band(grams), count(*) FROM parcel WHERE shipment_id BETWEEN :round AND 2000 GROUP BY 1 ORDER BY 1;
-- name: loop-over-array
DO $$ DECLARE a int[] := '{}'; n int := :round; BEGIN FOR i IN 1..1000 LOOP a[i] := i * 7 % 11; END LOOP; FOR i IN 2..1000 LOOP
  n := n + a[i] - a[i - 1]; END LOOP; END $$;
-- name: loop-over-rows
DO $$ DECLARE c record; n numeric; BEGIN FOR c IN SELECT id FROM customer WHERE depot_id = 80 + :round LOOP SELECT
  coalesce(sum(total), 0) INTO n FROM invoice WHERE customer_id = c.id; INSERT INTO balance VALUES (c.id, n); END LOOP; END $$;
-- name: policy-function
BEGIN;
SET LOCAL ROLE counter;
SET LOCAL app.login = 'c1:round';
SELECT count(*) FROM customer WHERE id <= 1000;
COMMIT;
-- name: policy-subquery
BEGIN;
SET LOCAL ROLE counter;
SET LOCAL app.login = 'c2:round';
SELECT id FROM tour ORDER BY id DESC LIMIT 10;
COMMIT;
-- name: tree-down
WITH RECURSIVE sub AS (SELECT id FROM depot WHERE id = 1 + :round UNION ALL SELECT d.id FROM depot d JOIN sub ON d.parent_id =
  sub.id) SELECT count(*) FROM sub JOIN customer c ON c.depot_id = sub.id;
-- name: tree-up
WITH RECURSIVE up AS (SELECT id, parent_id, code FROM depot WHERE id = 390 + :round UNION ALL SELECT d.id, d.parent_id, d.code
  FROM depot d JOIN up ON d.id = up.parent_id) SELECT string_agg(code, '/' ORDER BY id) FROM up;
-- name: top-of-each
SELECT * FROM (SELECT customer_id, id, row_number() OVER (PARTITION BY customer_id ORDER BY total DESC, id) n FROM invoice WHERE
  customer_id BETWEEN 200 + :round AND 260) s WHERE n = 1 ORDER BY 1;
-- name: running-balance
SELECT day, sum(amount) OVER (ORDER BY day, amount) FROM ledger WHERE customer_id = 300 + :round ORDER BY 1, 2;
-- name: sums-by-month
SELECT date_trunc('month', booked_at), count(*), count(DISTINCT customer_id) FROM shipment WHERE id > :round GROUP BY 1 ORDER BY
  1;
-- name: sums-with-rollup
SELECT d.country, x.kind, count(*) FROM scan x JOIN depot d ON d.id = x.depot_id WHERE x.id > :round GROUP BY ROLLUP (1, 2)
  ORDER BY 1, 2;
-- name: median
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY grams) FROM parcel WHERE shipment_id < 10000 + :round;
-- name: distinct-values
SELECT DISTINCT kind FROM scan WHERE id > :round ORDER BY 1;
-- name: export
SELECT s.*, c.email FROM shipment s JOIN customer c ON c.id = s.customer_id WHERE s.id BETWEEN :round AND 5000 ORDER BY s.id;
-- name: insert-copies
INSERT INTO scan SELECT id + 9000000 + 1000 * :round, shipment_id, depot_id, 'copy', at FROM scan WHERE id <= 300;
-- name: upsert-totals
INSERT INTO balance SELECT customer_id, sum(total) + :round FROM invoice WHERE customer_id <= 500 GROUP BY 1 ON CONFLICT
  (customer_id) DO UPDATE SET amount = excluded.amount;
-- name: update-from-totals
UPDATE balance b SET amount = t.sum FROM (SELECT customer_id, sum(total) FROM invoice GROUP BY 1) t WHERE t.customer_id =
  b.customer_id AND b.customer_id BETWEEN 10 + :round AND 30;
-- name: update-from-view
UPDATE parcel p SET price = l.price / l.parcels FROM load l WHERE l.shipment_id = p.shipment_id AND p.shipment_id = 600 + 20 *
  :round;
-- name: update-correlated
UPDATE invoice i SET paid = total <= (SELECT coalesce(sum(amount), 0) FROM payment p WHERE p.invoice_id = i.id) WHERE
  customer_id BETWEEN 400 + 20 * :round AND 419 + 20 * :round;
-- name: update-with-trigger
UPDATE invoice SET total = total + 1 WHERE id BETWEEN 5000 + :round AND 5200;
-- name: delete-with-children
DELETE FROM shipment WHERE customer_id BETWEEN 1000 + 10 * :round AND 1009 + 10 * :round;
-- name: delete-some
DELETE FROM task WHERE id IN (SELECT id FROM task WHERE state = 'done' ORDER BY id LIMIT 200);
-- name: merge
MERGE INTO balance b USING (SELECT id FROM customer WHERE depot_id = 100 + :round) c ON b.customer_id = c.id WHEN MATCHED THEN
  UPDATE SET amount = 0 WHEN NOT MATCHED THEN INSERT VALUES (c.id, 1);
-- name: add-foreign-key
BEGIN;
ALTER TABLE payment ADD CONSTRAINT paid_:round FOREIGN KEY (invoice_id) REFERENCES invoice;
COMMIT;
-- name: add-column
ALTER TABLE customer ADD COLUMN note_:round text;
