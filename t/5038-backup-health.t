#!/bin/sh
# Backups do not stop in silence (J34), and a machine that fails gives way to one that works (J35).
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/bucket.sh"

command -v python3 >/dev/null || test_skip_all 'no python3'

warns() { # PATTERN
	ddb-status check --tsv >problems
	grep "	backup	.*$1" problems
}
is_content() {
	! warns '' && test -s problems
}
# auto NAME: with the token that the bucket takes now.
auto() {
	test_start "$1" env AWS_SESSION_TOKEN="$(cat s3/token)" ddb-backup auto --every 500ms --full-every 8s --keep 0 s3://shop/b
}
write() {
	ddb-route -c 'INSERT INTO t VALUES (random())'
}

test_set_up 'a cluster and a bucket' '
	bucket_mock s3 && export AWS_ENDPOINT_URL="http://$bucket_address" && echo old >s3/token && cluster_up -n 1 -m 1 && ddb-route -c "CREATE TABLE t (a)"
'

test_expect_success 'the status shows a chain that is saved, checked and pruned' '
	shows_chain() { ddb-status summary | grep "^chain .*full .* ago, checked .* ago, pruned"; } &&
	auto one && test_within 60 grep "is checked" one.err && test_within 60 is_content && test_within 60 shows_chain
'

test_expect_success 'a prune that fails is named while increments succeed' '
	echo "delete 403 AccessDenied" >s3/always && test_within 60 warns "pruning of s3://shop/b has failed.*403" && rm s3/always && test_within 60 is_content
'

test_expect_success 'J35: a machine whose key is retired says so, and gives way' '
	echo new >s3/token && write && test_within 60 warns "backup to s3://shop/b has failed.*ExpiredToken" &&
	auto two && test_within 60 grep "saving to" two.err && test_within 60 is_content && ! test_stop one
'

is_unlocked() {
	ddb-oracle get --prefix backup/lock/incr/ --no-header >locks && test ! -s locks
}
test_expect_success 'J35: so does one whose requests hang' '
	kill -STOP "$(cat s3.pid)" && write && test_within 60 is_unlocked && : >s3/log && kill -CONT "$(cat s3.pid)" &&
	test_within 60 grep "^put 200" s3/log && test_within 60 is_content && ! test_stop two
'

test_expect_long 'a service that has ended is missed' 'test_within 60 warns "s3://shop/b lack the last"'

test_expect_success 'a failed full backup is named until its destination is forgotten' '
	rm s3/token && echo "put 403 AccessDenied" >s3/always && test_expect_code 77 ddb-backup full --rate 0 s3://shop/b && warns "full backup to" &&
	ddb-backup forget s3://shop/b/ && is_content && test -z "$(ddb-oracle get --prefix collect/keep/ --no-header)" &&
	test_expect_code 1 ddb-backup forget s3://shop/b
'

test_done
