-- An UPDATE by key whose text is new each time, for pgbench.
\set n random(1, 1000000000)
UPDATE buyer SET name = 'buyer :n' WHERE id = 7;
