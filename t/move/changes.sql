-- Changes of shop.sql's tables that must arrive in either direction.
INSERT INTO "Back Room"."Odd ""Values"""
SELECT n, E'tab\t line\n\r \\N \\. ''é😀', 'a', '\x005cff', true, 1.1, 0.1::float8 + 0.2, 1.50, 12345678901234567890.100, 1234.5, '0044-03-15 BC',
  '12345-01-01 01:02:03.456789', '2024-06-01 12:00+02', '1 year -2 days 03:04:05.6', '{"a" : [1.0, null]}', '"\\x00"',
  'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '{a,NULL,"b c"}', '{"0001-01-01 BC"}', '[2024-01-01 00:00+00,)', 'ok', '(1.5,2)', '0010', 'a:1 b', '::1'
FROM unnest(ARRAY[1, 2, 2]) n;
INSERT INTO "Back Room"."Odd ""Values""" (n, t, b, o, f4, f8, long, tz, j, jb) VALUES
  (3, '', '', false, 'NaN', '-Infinity', 'NaN', 'infinity', 'null', '7'), (4, '007', NULL, NULL, 0, 1e300, 1e-30, NULL, NULL, NULL);
UPDATE "Back Room"."Odd ""Values""" SET n = n + 10 WHERE n IN (11, 13, 14);
DELETE FROM "Back Room"."Odd ""Values""" WHERE ctid = (SELECT min(ctid) FROM "Back Room"."Odd ""Values""" WHERE n = 12);
UPDATE "Back Room"."Odd ""Values""" SET n = n + 10 WHERE n < 10;

-- Two rows swap a unique value; one has a large value that stays.
BEGIN;
UPDATE item SET code = code - 3 WHERE id <= 2;
UPDATE item SET code = -code WHERE id <= 2;
COMMIT;

TRUNCATE sale_0;
UPDATE sale SET till = 0 WHERE id % 3 = 0;
TRUNCATE log;
REFRESH MATERIALIZED VIEW stock;
