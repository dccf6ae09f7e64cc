-- A query by key whose text is new each time, for pgbench.
\set n random(1, 1000000000)
SELECT abalance AS a:n FROM pgbench_accounts WHERE aid = 7;
