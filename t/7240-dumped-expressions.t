#!/bin/sh
# What pg_dump writes of a stored expression computes, in ddb and in PostgreSQL, what its original text computes in PostgreSQL.
test_seconds=3600
test_computes=20
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/postgresql.sh"

# Each seed has ten expressions in each of the thirteen places.
seeds=$(test_size 3 24)
wanted=$((seeds * 130))

count_of() {
	sed -n "s/^$1: //p" out
}
# stored NAME: what the schema holds for a table or an index.
stored() {
	answer "SELECT sql FROM sqlite_master WHERE name = '$1'"
}

test_set_up 'both servers' 'postgresql_up C.UTF-8 && pg_up pg --data db && answer "CREATE DATABASE postgres"'

test_expect_success 'no random expression changes or fails' '
	/usr/bin/python3 -B "$top/t/dumped/run.py" "$postgresql" user=ddb 130 $(seq "$seeds") >out && cat out &&
	test "$(count_of changed)" -eq 0 && test "$(count_of "failed loads")" -eq 0
'

test_expect_success 'all places were judged, and most expressions by rows that tell them from a constant' '
	test "$(count_of judged)" -ge $((wanted - seeds)) && test "$(count_of refused)" -le $((wanted / 30)) &&
	test "$(count_of "rarest place")" -ge $((wanted / 18)) && test "$(count_of telling)" -ge $((wanted * 2 / 3))
'

sql <<'SQL'
CREATE TYPE grade AS ENUM ('a', 'b', 'c');
CREATE TABLE usual (n int CHECK (n BETWEEN 1 AND 9), p numeric(8,2) CHECK (p > (0)::numeric), c char(3) CHECK (c IN ('EUR', 'USD')),
	t text CHECK (t LIKE '%@%' AND length(t) > 2), d date CHECK (d >= '2020-01-01'), g grade CHECK (g >= 'c'),
	v varchar(9) CHECK ((v)::text = ANY ((ARRAY['a'::character varying, 'b'::character varying])::text[])));
CREATE TABLE ranked (low grade, high grade, n int, CHECK (low < high), CHECK (high >= 'c' OR n + 1 > 5));
ALTER TYPE grade RENAME VALUE 'b' TO 'good';
SQL

test_expect_success 'usual conditions are stored without a source, and shown as PostgreSQL shows them' '
	stored usual >text && grep "c IN (" text && ! grep "pg: " text &&
	answer "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = '\''usual_c_check'\''" >shown &&
	grep -Fx "CHECK ((c = ANY (ARRAY['\''EUR'\''::bpchar, '\''USD'\''::bpchar])))" shown
'

test_expect_success 'a renamed label keeps its place in conditions that do not name it' '
	answer "INSERT INTO ranked VALUES ('\''good'\'', '\''c'\'', 0)" &&
	! answer "INSERT INTO ranked VALUES ('\''good'\'', '\''a'\'', 9)" 2>err && grep "check constraint" err &&
	! answer "INSERT INTO ranked VALUES ('\''a'\'', '\''good'\'', 0)" 2>err && grep "check constraint" err &&
	! answer "INSERT INTO usual (g) VALUES ('\''good'\'')" 2>err && grep "check constraint" err
'

test_expect_success 'a source follows a rename in the dialect of SQLite, ddb-dump, and a backup' '
	cluster_up && pg_up shared && answer "CREATE TABLE spelled (flag bool, n int GENERATED ALWAYS AS (flag::int) STORED)" &&
	ddb-route -c "ALTER TABLE spelled RENAME flag TO mark" &&
	ddb-dump | ddb-route --data dumped && ddb-backup full kept && ddb-backup restore --data restored kept &&
	pg_up dumped --data dumped && pg_dump | grep -F "AS ((mark)::integer) STORED" &&
	pg_up restored --data restored && pg_dump | grep -F "AS ((mark)::integer) STORED"
'
test_done
