#!/bin/sh
# Gateways cache a rarely written table: its reads cost no request and no validation, and are never stale (E5, E6).
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# rise FIGURE SQL: by how much the figure rises if the gateway runs that twenty times.
rise() {
	before=$(figure "$1") && yes "$2" | head -n 20 | sql -d "$DDB_PG" >/dev/null && echo $(($(figure "$1") - before))
}
rises_by() {
	test "$(rise "$1" "$4")" "$2" "$3"
}
ranges_are() {
	test "$(ddb-split list --no-header | wc -l)" = "$1"
}
price() {
	sql -d "$DDB_PG" -At -c "SELECT price FROM item WHERE id = 1" -c "SELECT max(price) FROM item" | uniq
}
order='BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT price FROM item WHERE id = 1; INSERT INTO line (item) VALUES (2); COMMIT;'

test_expect_success 'with the rule, a transaction that reads the table and refers to it commits in one range' '
	cluster_up -a -n 1 -m 1 -t 1 &&
	ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY, price INT); INSERT INTO item VALUES (1, 10), (2, 5), (3, 5);
		CREATE TABLE line (id INTEGER PRIMARY KEY, item INT REFERENCES item)" &&
	test_expect_code 64 ddb-split place item --cached --global --lead eu &&
	ddb-split place item --cached && ddb-split place | grep "item.*gateways" &&
	test_within 60 ranges_are 3 && test_within 60 rises_by commits_one_range -eq 20 "$order"
'

test_expect_success 'repeated reads and scans stay in the gateway' '
	test_within 30 rises_by requests -le 5 "SELECT price FROM item WHERE id = 1; SELECT max(price) FROM item;"
'

test_expect_success 'a write at another gateway is seen at once' '
	for new in 11 12 13; do
		test "$(price)" = $((new - 1)) && ddb-route -c "UPDATE item SET price = $new WHERE id = 1" && test "$(price)" = "$new" || return
	done
'

test_expect_success 'a transaction whose cached row has changed cannot commit' '
	! sql -d "$DDB_PG" -v VERBOSITY=verbose -c "BEGIN ISOLATION LEVEL SERIALIZABLE" -c "SELECT price FROM item WHERE id = 1" \
		-c "\! ddb-route -c \"UPDATE item SET price = 20 WHERE id = 1\"" -c "INSERT INTO line (item) VALUES (3)" -c COMMIT 2>err &&
	grep 40001 err
'

test_expect_success 'the rule keeps its name when a migration has copied the table' '
	echo "ALTER TABLE item ADD gross INT; UPDATE item SET gross = price + 1;" >1-gross.sql &&
	ddb-migrate start 1-gross.sql && ddb-migrate finish &&
	test "$(ddb-split place --no-header | cut -f 1)" = item
'

test_expect_success 'without the rule, reads go to the leader again' '
	ddb-split place item --drop && test_within 60 rises_by requests -ge 20 "SELECT price FROM item WHERE id = 1;"
'

test_done
