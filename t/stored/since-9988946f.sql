-- Keys in the order of their types, exact ranges, a composite column, a renamed serial key, and a comment on a view.
CREATE TYPE extent AS (width numeric, unit text);
CREATE TABLE tariff (id serial PRIMARY KEY, term interval UNIQUE, terms jsonb UNIQUE, band numrange CHECK (band <@ numrange(0, 100.50)), size extent);
INSERT INTO tariff (term, terms, band, size) VALUES ('1 day', '{"a": 1.0}', '[1.50,2.00)', (1.50, 'cm')), ('3 hours', '[10]', '[2,3]', (2, 'm'));
ALTER TABLE tariff RENAME TO plan;
CREATE VIEW short_plan WITH (security_invoker) AS SELECT id, term FROM plan WHERE term < '12 hours';
COMMENT ON VIEW short_plan IS 'under half a day';
-- check
SELECT id, term, terms, band, size FROM plan ORDER BY term;
SELECT id FROM plan WHERE term = '24 hours' AND terms = '{"a": 1}';
SELECT *, obj_description('short_plan'::regclass), pg_get_serial_sequence('plan', 'id') FROM short_plan;
BEGIN;
INSERT INTO plan (id, term) VALUES (8, '180 minutes'), (9, '4 hours') ON CONFLICT DO NOTHING RETURNING id;
ROLLBACK;
