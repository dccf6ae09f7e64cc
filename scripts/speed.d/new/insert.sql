-- An INSERT whose text is new each time, for pgbench.
\set n random(1, 1000000000)
INSERT INTO sale (buyer) VALUES (8) RETURNING id AS a:n;
