#!/bin/sh
# A gateway spends memory and leases only on the databases in use.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

# The bytes that the gateway has reserved for open databases and catalogs.
cached() {
	perl -MHTTP::Tiny -e 'print HTTP::Tiny->new(no_proxy => "127.0.0.1")->get(shift)->{content}' \
		"http://$(sed -n 's/.*event=metrics address=//p' pg.log)/metrics" | awk '/^ddb_memory_reserved.*"cache"/ { print $2 }'
}
has_reserved() {
	test "$(cached)" -gt 0
}
has_none_open() {
	test "$(cached)" = 0 && ddb-oracle get --prefix database/ --tsv >keys && ! grep -a /gateway/ keys
}
# Has the listener at descriptor 3 look for a notification.
notifies() {
	sql -d shop_1 -c 'NOTIFY news' && echo 'SELECT 1;' >&3 && grep Asynchronous heard
}

test_set_up 'a cluster with 20 databases' '
	cluster_up -m 1 -n 1 && pg_up pg --metrics 127.0.0.1:0 && seq -f "CREATE DATABASE shop_%g;" 20 | sql
'

test_expect_success 'a database counts in the budget while it is in use' '
	has_none_open && { test_within 60 has_reserved >&2 && touch reserved && echo; } | sql -d shop_1 && test -f reserved &&
	test_within 60 has_none_open
'

test_expect_success 'databases that were used leave nothing, and notify again when they are reopened' '
	for shop in $(seq 20); do printf "%s\n" "\\c shop_$shop" "LISTEN news;"; done | sql && test_within 60 has_none_open &&
	{ echo "LISTEN news;" && test_within 60 notifies 3>&1 >&2; } | sql -d shop_1 >heard && grep Asynchronous heard
'

test_expect_success 'pg_database shows a new database to a session that has read it before' '
	count="SELECT count(*) FROM pg_database WHERE datname LIKE '\''shop%'\''" &&
	test "$(sql -At -c "$count" -c "CREATE DATABASE shop_21 TEMPLATE shop_1" -c "$count" | paste -sd " ")" = "20 21"
'

test_done
