#!/bin/sh
# Rules for where rows are kept: ddb-split place says what they cost, and ddb-split auto keeps them.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# node_up NUMBER REGION
node_up() {
	mkdir "node-$1" && test_start "node-$1" ddb-node serve --data "node-$1/data" --listen 127.0.0.1:0 --locality "region=$2" --log "node-$1/log" &&
		test_within 60 grep -s "node $1 of cluster .* serves" "node-$1/log"
}
# places OF: what ddb-split list says of the ranges of a table or index that begin so, a line each.
places() {
	ddb-split list --tsv | awk -F '\t' -v of="$1" '
		NR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		index($column["table"] " " $column["start"], of) == 1 { print $column["place"] }'
}
stand() { # OF PLACE
	test "$(places "$1" | sort -u)" = "$2"
}
# leaders OF: the regions of the nodes that lead them.
leaders() {
	ddb-oracle stores --tsv --no-header | cut -f 1,3 | sed 's/region=//' >regions
	ddb-split list --tsv | awk -F '\t' -v of="$1" '
		NR == FNR { region[$1] = $2; next }
		FNR == 1 { for (i = 1; i <= NF; i++) column[$i] = i; next }
		index($column["table"] " " $column["start"], of) == 1 { print region[$column["leader"]] }' regions - | sort -u
}
led() { # OF REGION
	test "$(leaders "$1")" = "$2"
}

test_set_up 'a cluster without labels, three nodes in eu, two in us and one in apac' '
	cluster_up -m 1 &&
	ddb-route -c "CREATE TABLE customer (id INTEGER PRIMARY KEY, name TEXT);
		CREATE TABLE orders (region TEXT, id INTEGER, customer REFERENCES customer, day TEXT, PRIMARY KEY (region, id));
		CREATE INDEX orders_day ON orders (day); CREATE INDEX orders_customer ON orders (region, customer);
		INSERT INTO customer VALUES (1, '\''Ada'\''); INSERT INTO orders VALUES ('\''eu'\'', 1, 1, '\''mo'\''), ('\''us'\'', 1, 1, '\''tu'\'')" &&
	node_up 4 eu && node_up 5 eu && node_up 6 eu && node_up 7 us && node_up 8 us && node_up 9 apac
'

test_expect_success 'what a rule costs is told, and --dry-run sets none' '
	ddb-split place customer --region eu,us --survive region --readers apac --dry-run --tsv >out && cat out &&
	printf "of\tby\treplicas\treaders\tfar_trips\tregion_lost\ncustomer\t\\\\N\teu:2,us:2,apac:1\tapac\t1\tgoes on in us\n" >expected && test_cmp expected out &&
	test "$(ddb-split place --tsv --no-header | wc -l)" = 0 &&
	ddb-split place orders --by region --dry-run 2>err >out && cat out err && grep "index orders_day is not kept with its rows: a far trip more" err &&
	grep "table customer, by a foreign key" err && ! grep orders_customer err
'

test_expect_success 'rules that make no sense are refused' '
	test_expect_code 64 ddb-split place customer 2>err && grep "a rule needs a region: say --region eu, or --by region" err &&
	test_expect_code 64 ddb-split place customer --region eu,us 2>err && grep "survive" err &&
	test_expect_code 64 ddb-split place customer --region eu,eu --survive region 2>err && grep "named twice" err &&
	test_expect_code 77 ddb-split place customer --by region 2>err && grep "does not begin with a region" err &&
	! ddb-split place nowhere --region eu 2>err && grep nowhere err &&
	! ddb-split place orders.none --region eu 2>err && grep "has no index none" err &&
	! ddb-split place customer --drop 2>err && grep "no rule for customer" err
'

test_expect_success 'a global rule wants every region, and says what a write costs' '
	ddb-split place customer --global --lead us --dry-run --tsv --no-header >out && cat out &&
	printf "customer\t\\\\N\tus:1,apac:1,eu:1\t\t2\tgoes on in apac\n" >expected && test_cmp expected out &&
	test_expect_code 64 ddb-split place customer --global 2>err && grep "needs a region that it is led in: say --global --lead us" err &&
	test_expect_code 64 ddb-split place customer --global --lead us --region eu 2>err && grep "says where replicas are: in every region" err &&
	test_expect_code 64 ddb-split place customer --lead us 2>err && grep "lead is for --global" err &&
	test_expect_code 77 ddb-split place customer --global --lead mars 2>err && grep "region mars has no nodes" err
'

test_expect_success 'a table stays in eu, another one survives a region, each row of a third is where its key says' '
	ddb-split place customer --region eu --readers us &&
	ddb-route -c "CREATE TABLE rate (id INTEGER PRIMARY KEY, price); INSERT INTO rate VALUES (1, 2)" &&
	ddb-split place rate --region us,eu --survive region && ddb-split place orders --by region --replicas 1 &&
	test_start auto ddb-split auto --every 300ms --tsv &&
	test_within 60 stand customer eu:3 && test_within 60 stand rate us:2,eu:2,apac:1 &&
	test_within 60 stand "orders '\''eu" eu:1 && test_within 60 stand "orders '\''us" us:1 && test_within 60 stand "orders.orders_customer '\''us" us:1 &&
	test_within 30 led customer eu && test_within 30 led rate us && test_within 30 led "orders '\''us" us
'

test_expect_success 'region() says where the gateway stands, for the rows that are to be there' '
	ddb-route -c "CREATE TABLE visit (region TEXT NOT NULL DEFAULT (region()), id INTEGER, PRIMARY KEY (region, id)); INSERT INTO visit (id) VALUES (1)" 2>err;
	grep "NOT NULL constraint failed: visit.region" err &&
	ddb-route --locality zone=a,region=us -c "INSERT INTO visit (id) VALUES (1)" && ddb-route --locality region=eu -c "INSERT INTO visit (id) VALUES (1)" &&
	ddb-route --no-header -c "SELECT region, region() IS NULL FROM visit" >out && printf "eu\t1\nus\t1\n" >expected && test_cmp expected out
'

test_expect_success 'where a rule ends nobody merges ranges, and nobody moves them against it' '
	range=$(ddb-split list --tsv | awk -F "\t" '\''$2 == "customer" { print $1 }'\'') && test -n "$range" &&
	test_expect_code 77 ddb-split merge "$range" 2>err && cat err && grep "the rule for .* begins or ends behind range $range" err &&
	test_expect_code 77 ddb-split move "$range" 4 9 2>err && cat err && grep "node 9 stands where the rule of range $range wants no replica" err &&
	test_expect_code 77 ddb-split drain 4 2>err && cat err && grep "no other node can take what node 4 has" err
'

test_expect_success 'an index that is made later joins its rows, and a table that goes takes its rules along' '
	ddb-route -c "CREATE INDEX orders_late ON orders (region, id DESC); CREATE TABLE short (a)" && ddb-split place short --region eu &&
	ddb-split place --tsv | grep short && ddb-route -c "DROP TABLE short" && ddb-split place --tsv >out && cat out && ! grep -e short -e "^[0-9]" out &&
	test_within 60 stand "orders.orders_late '\''us" us:1 && test_within 60 stand "orders.orders_late '\''eu" eu:1
'

gateway_in() { # REGION
	test_start "gateway-$1" ddb-route --locality "region=$1" --listen 127.0.0.1:0 && test_within 30 grep -q "serves on" "gateway-$1.err"
}
at_gateway() {
	sed -n "s/.*event=serving .* address=//p" "gateway-$1.err"
}

test_expect_success 'answers stay right at gateways of two regions, while rules for their tables come and go' '
	gateway_in eu && gateway_in us && test_start check ddb-bench check -d 20s --rpc "$(at_gateway eu),$(at_gateway us)" &&
	for workload in bank register list_append set; do test_within 30 ddb-route -c "SELECT count(*) FROM check_$workload" || return; done &&
	ddb-split place check_bank --region eu --readers us && ddb-split place check_register --global --lead us && ddb-split place check_list_append --region us,eu --survive region &&
	sleep 7 && ddb-split place check_set --global --lead eu && ddb-split place check_register --region apac --replicas 1 && ddb-split place check_bank --global --lead apac &&
	{ wait "$(cat check.pid)"; status=$?; } && cat check.out check.err && test "$status" = 0 && test "$(grep -c valid check.out)" = 7
'

test_expect_success 'a region without nodes: everything stays, and ddb-split list and why say so' '
	ddb-split place rate --region mars 2>err && grep "region mars has no nodes" err && sleep 2 &&
	test_within 60 stand rate "mars:3: it stays: region mars has no nodes" &&
	range=$(ddb-split list --tsv | awk -F "\t" '\''$2 == "rate" { print $1 }'\'') && ddb-split why "$range" >out && cat out && grep "place.*it stays: region mars has no nodes" out &&
	test "$(ddb-split list --tsv | awk -F "\t" -v range="$range" '\''$1 == range { print gsub(",", ",", $5) }'\'')" = 4 &&
	test "$(ddb-route --no-header -c "SELECT price FROM rate")" = 2
'

test_expect_success 'its region is lost: a table that is to survive that is read and written on' '
	ddb-split place rate --region us,eu --survive region && test_within 30 led rate us || return
	{ test_stop node-7 KILL; test_stop node-8 KILL; } ;
	ddb-route --timeout 60s -c "UPDATE rate SET price = 3" && test "$(ddb-route --no-header -c "SELECT price FROM rate")" = 3 &&
	test_within 30 led rate eu && test "$(ddb-route --no-header -c "SELECT name FROM customer")" = Ada
'

test_expect_success 'a rule goes' '
	ddb-split place --drop customer && ddb-split place --tsv --no-header | cut -f 1 | grep -v check_ | sort >out && printf "orders\nrate\n" >expected && test_cmp expected out
'

test_done
