-- A join whose text is new each time, for pgbench.
\set n random(1, 1000000000)
SELECT b.name AS a:n, count(*) FROM buyer b JOIN sale s ON s.buyer = b.id WHERE b.id = 7 GROUP BY b.name;
