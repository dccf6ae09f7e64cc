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
	auto one && test_within 60 grep "is checked" one.err && test_within 60 is_content && test_within 60 shows_chain &&
	{ ddb-status summary --json; true; } | jq -e "select(.name == \"chain\") | .text" | grep checked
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

is_whole() { # DIR: its last moment has all rows.
	rm -rf trial && ddb-backup restore "$1" --data trial && ddb-dump --data trial >actual && ddb-dump | test_cmp - actual
}
spoil() { # FILE...: the first one.
	printf XX | dd of="$1" bs=1 seek=60 conv=notrunc
}
count_fulls() {
	find "$1" -name '*.full' | wc -l
}
incr() {
	write && ddb-backup incr --rate 0 "$1"
}

test_expect_success 'J42: after verify or rehearse has found damage, the status warns until the next backup has begun a new chain' '
	for check in verify rehearse; do
		incr $check && incr $check && incr $check && spoil $check/*.incr && test_expect_code 65 ddb-backup $check $check 2>err &&
			grep "cluster has been told" err && warns "check of .*/$check has failed" && incr $check && test "$(count_fulls $check)" = 2 &&
			is_content && is_whole $check || return
	done
'

test_expect_success 'J42: damage in an older chain, or in a copy, begins no other; without a cluster the check is the same' '
	test_expect_code 65 ddb-backup verify verify && incr verify && cp -r verify copy && spoil "$(find copy -name "*.full" | sort | tail -n 1)" &&
	test_expect_code 65 ddb-backup verify copy && is_content && incr verify && test "$(count_fulls verify)" = 2 &&
	test_expect_code 65 env -u DDB_ORACLE ddb-backup verify verify &&
	test_expect_code 65 env DDB_CERTS=missing ddb-backup verify verify 2>err && grep "could not be told" err
'

test_expect_success 'J42: a damaged backup in a named pipe is read once' '
	ddb-backup full --rate 0 - >piped && spoil piped && mkfifo pipe &&
	for check in verify rehearse; do
		{ timeout 60 dd if=piped of=pipe 2>/dev/null & } && test_expect_code 65 timeout 60 ddb-backup $check pipe || return
		wait $! || true
	done
'

has_follow_files() {
	write && test "$(find s3/shop/live -name '*.follow' | wc -l)" -gt 0
}
has_second_full() {
	test "$(count_fulls s3/shop/live)" = 2
}
test_expect_success 'J42: a running follow begins the new chain, also in a bucket' '
	rm s3/always && test_start follow ddb-backup follow --every 500ms s3://shop/live && test_within 60 has_follow_files &&
	spoil s3/shop/live/*.full && test_expect_code 65 ddb-backup verify s3://shop/live && test_within 60 has_second_full &&
	test_within 60 is_content && ! test_stop follow && ddb-backup forget s3://shop/live
'

is_late() { # DIR
	incr verify && { ddb-status check --tsv --backup-age 2s >problems; grep "last backup to .*/$1 is .* old" problems; }
}
test_expect_success 'each destination that gets backups again and again has its own age' '
	ddb-backup full --rate 0 single && incr twice && incr twice && test_within 120 is_late twice && ! grep /single problems && is_content
'

test_expect_success 'a command that is refused before it writes reports nothing' '
	ddb-backup keygen key && ddb-backup full --rate 0 --encrypt-to key.pub closed && test_expect_code 77 ddb-backup full closed &&
	test_expect_code 77 ddb-backup incr closed && is_content
'

files() {
	find verify | sort
}
test_expect_success 'a dry run prints what would go, and a quiet verify only trouble' '
	files >expected && ddb-backup prune --dry-run --keep 0 verify >planned && grep ^full planned && files | test_cmp expected - &&
	ddb-backup prune --keep 0 verify | test_cmp planned - && ddb-backup verify --quiet verify >out 2>&1 && test_cmp /dev/null out &&
	ddb-backup verify -q closed >out 2>&1 && test_cmp /dev/null out && test_expect_code 65 ddb-backup verify -q copy 2>err && test -s err &&
	full=$(find verify -name "*.full") && cp "$full" "${full%.full}.0000000a.full" && files >expected &&
	ddb-backup drop -n --timeline 0000000a verify | grep "^full.*0000000a" && files | test_cmp expected -
'

test_done
