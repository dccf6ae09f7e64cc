-- An INSERT of which only a literal is new each time, for pgbench.
\set n random(1, 1000000000)
INSERT INTO pgbench_history (tid, filler) VALUES (1, 'f:n');
