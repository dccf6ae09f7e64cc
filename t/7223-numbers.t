#!/bin/sh
# Sequences and appended numbers among two gateways, one of which has two threads.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# on PORT STATEMENT
on() {
	(PGPORT=$1 && answer "$2")
}
# in_turns STATEMENT PORT: its answers on the first gateway, on a second connection to PORT, and on the first connection again.
in_turns() {
	sql --port="$first" -At -c "$1" -c "\\! psql -XAtq -p $2 -c \"$1\"" -c "$1" | paste -s -d ' ' -
}

test_set_up 'two gateways' '
	cluster_up -n 1 -m 1 && pg_up first --threads 2 --spin 0 && first=$PGPORT && pg_up second && second=$PGPORT &&
	answer "CREATE TABLE t (id serial PRIMARY KEY); CREATE SEQUENCE s; CREATE SEQUENCE invoice CACHE 1; CREATE TABLE queue (place int)"
'
insert='INSERT INTO t DEFAULT VALUES RETURNING id'
draw="SELECT nextval('s')"

test_expect_success 'the numbers of one gateway rise' '
	test "$(in_turns "$insert" "$first")" = "1 2 3" && test "$(in_turns "$draw" "$first")" = "1 2 3"
'
test_expect_success 'with CACHE 1 those of all gateways do' '
	test "$(in_turns "SELECT nextval('\''invoice'\'')" "$second")" = "1 2 3"
'
test_expect_success 'setval and RESTART reach the other gateway' '
	on "$second" "SELECT setval(\$\$s\$\$, 700)" && test "$(in_turns "$draw" "$first")" = "701 702 703" &&
	on "$second" "ALTER SEQUENCE s RESTART" && test "$(on "$first" "$draw")" = 1 &&
	on "$second" "TRUNCATE t RESTART IDENTITY" && test "$(on "$first" "$insert")" = 1
'
test_expect_success 'serializable statements that append the next number all succeed' '
	{ echo "SET default_transaction_isolation = serializable;" &&
		seq 15 | sed "s/.*/INSERT INTO queue SELECT coalesce(max(place), 0) + 1 FROM queue;/"; } >append.sql &&
	for _ in 1 2 3 4; do printf "%s\n" "$first" "$second"; done | xargs -P 8 -n 1 psql -Xq -f append.sql -p &&
	test "$(answer "SELECT count(DISTINCT place), max(place) FROM queue")" = "120|120"
'
test_done
