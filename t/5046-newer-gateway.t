#!/bin/sh
# A gateway with the newest SQLite and the grammar of Debian 13 passes the tests of SQL on real processes.
test_ci_only=yes
test_seconds=3000
. t/lib/tap.sh
. "$top/t/lib/newer.sh"

[ ! -f "$newer_sqlite" ] || test_expect_success 'it has that SQLite' '
	version=$(sed -n "s/^version=//p" "$top/scripts/fetch-sqlite") && "$top/build/newer/bin/ddb-route" --version | grep -F "$version"
'
[ ! -f "$newer_grammar" ] || test_expect_success 'it has that grammar' '
	grep -q MERGE_WHEN_NOT_MATCHED_BY_SOURCE "$top/build/newer/bin/ddb-route"
'

for number in 5000 5021 7000 7005 7011 7016 7211 7220 7233 7234 $(test_size '' '7004 7008'); do
	with_newer $number
done

test_done
