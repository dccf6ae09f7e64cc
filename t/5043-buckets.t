#!/bin/sh
# Backups in a bucket, against a strict server that also throttles, fails and loses replies (J27 to J29).
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/bucket.sh"

command -v python3 >/dev/null || test_skip_all 'no python3'

save() {
	ddb-backup "$@" --rate 0
}
faults() {
	printf '%s\n' "$@" >s3/faults
}
requests() { # PATTERN
	grep -c "$1" s3/log
}
fails() { # STATUS PATTERN COMMAND...
	status=$1 pattern=$2 && shift 2 && test_expect_code "$status" "$@" 2>err && cat err && grep "$pattern" err && test "$(wc -l <err)" = 1
}
# write_to PREFIX: adds a row, and waits until a backup there has it.
write_to() {
	ddb-route -c "INSERT INTO item (name) VALUES (random())" && moment=$(ddb-oracle time --no-header --tsv | cut -f 1) &&
		test_within 60 has_saved "$1"
}
has_saved() {
	test "$(find "s3/shop/$1" -name '2*' | sort | tail -n 1 | cut -d - -f 2)" -gt "$moment"
} 2>/dev/null
odd='s3://shop/a b+c/ü&=%'

test_set_up 'a server, a cluster, and a database of 17 MB' '
	bucket_mock s3 && export AWS_ENDPOINT_URL="http://$bucket_address" && ddb-backup keygen key && cluster_up -n 1 -m 1 &&
	ddb-route -c "CREATE TABLE item (id INTEGER PRIMARY KEY, name UNIQUE); INSERT INTO item VALUES (1, 1); CREATE TABLE gone (a)" &&
	ddb-route --data big -c "CREATE TABLE t (a); INSERT INTO t SELECT randomblob(100000) FROM generate_series(1, 170)"
'

test_expect_success 'every command takes a bucket, whose files are those of a directory' '
	save full "$odd" && ddb-route -c "DROP TABLE gone; INSERT INTO item VALUES (2, 2)" && save incr "$odd/" && save full s3://shop &&
	ddb-backup list "$odd" >listed && grep ^incr listed && ddb-backup verify "$odd" | test_cmp listed - &&
	ddb-backup verify "s3/${odd#s3://}" | test_cmp listed - && ddb-backup rehearse --scratch . "$odd" && bucket_holds "" "$odd" &&
	eval "$(ddb-backup history --tsv --endpoint "$AWS_ENDPOINT_URL" "$odd" | grep "^drop table.*--endpoint" | cut -f 6)" && ddb-route -c "SELECT * FROM gone" &&
	save full "$odd" && ddb-backup prune --keep 0 "$odd" && test "$(ddb-backup list --no-header "$odd" | cut -f 1)" = full && ! grep " 40[03] " s3/log
'

test_expect_success 'an upload outlasts throttling, lost replies, errors inside a 200, and its token' '
	printf "%s\n" "[profile short]" "credential_process = sh $trash/issue" >aws-config && echo first >s3/token &&
	echo "jq -R '\''{Version: 1, AccessKeyId: \"MADEUP\", SecretAccessKey: \"made/up+secret\", SessionToken: .}'\'' $trash/s3/token" >issue &&
	faults "list 503 SlowDown" "put lose" "begin 429 TooManyRequests" "part lose" "part pass" "part expire" "part 400 RequestTimeout" \
		"complete 200 InternalError" "complete blank" "complete lose" &&
	AWS_ACCESS_KEY_ID="" AWS_PROFILE=short ddb-backup full --rate 0 --data big --part-size 9 --encrypt-to key.pub s3://shop/big &&
	test ! -s s3/faults && test -z "$(ls s3/uploads)"
'
rm -f s3/token

test_expect_success 'so does a download' '
	faults "list cut" "list blank" "get 500 InternalError" "get pass" "get cut" && bucket_holds big s3://shop/big --key key && test ! -s s3/faults
'

test_expect_success 'an upload begins again after a 409' '
	: >s3/log && faults "complete 409 ConditionalRequestConflict" && save full --data big s3://shop/again 2>err && grep "beginning the upload again" err &&
	test "$(requests ^begin) $(requests ^complete)" = "2 2" && ddb-backup verify s3://shop/again && rm -r s3/shop/again
'

test_expect_success 'probe tries a write, and leaves nothing' '
	ddb-backup probe s3://shop/tried && test -z "$(ls -A s3/shop/tried)" && ddb-backup probe tried && test -z "$(ls -A tried)" &&
	faults "put 403 AccessDenied" && fails 77 "cannot write" ddb-backup probe s3://shop/tried &&
	faults "delete 403 AccessDenied" && fails 77 "cannot remove" ddb-backup probe s3://shop/tried
'

test_expect_success 'a bucket may demand conditional writes and an encryption header' '
	printf "%s\n" "If-None-Match *" "x-amz-server-side-encryption aws:kms" "x-amz-server-side-encryption-aws-kms-key-id alias/ours" >s3/policy &&
	fails 77 "cannot write" ddb-backup probe s3://shop/guarded && fails 64 "no encryption" env DDB_BUCKET_SSE=rot13 ddb-backup probe s3://shop/guarded &&
	fails 64 "DDB_BUCKET_SSE to aws:kms" env DDB_BUCKET_SSE_KEY=alias/ours ddb-backup probe s3://shop/guarded &&
	(export DDB_BUCKET_SSE=aws:kms DDB_BUCKET_SSE_KEY=alias/ours && faults "put lose" && ddb-backup probe s3://shop/guarded &&
		save full --data big s3://shop/guarded && ddb-backup verify s3://shop/guarded)
'
rm -rf s3/policy s3/shop/guarded

test_expect_success 'a small file whose reply is lost, and a server without conditional writes' '
	faults "put 409 ConditionalRequestConflict" "put lose" && save incr "$odd" && grep "^put 412 .*incr" s3/log &&
	faults "put unconditional" "put unconditional" && save incr "$odd" && test "$(ddb-backup verify "$odd" | grep -c ^incr)" = 2
'

test_expect_success 'a failed upload leaves no file, and its parts go at once or with prune' '
	big="--data big --part-size 5 --encrypt-to key.pub s3://shop/big" &&
	faults "part 403 AccessDenied" && fails 77 "cannot write s3://shop/big/.*full: HTTP 403 AccessDenied" save full $big && test -z "$(ls s3/uploads)" &&
	faults "part 403 AccessDenied" "abort 403 AccessDenied" && ! save full $big && ls s3/uploads/*/key && test "$(ls s3/shop/big | wc -l)" = 1 &&
	ddb-route --data big -c "DROP TABLE t" && save full $big && ddb-backup prune --keep 0 s3://shop/big && test -z "$(ls s3/uploads)"
'

test_expect_success 'what is wrong is said in one line' '
	fails 77 "SignatureDoesNotMatch.*credentials" env AWS_SECRET_ACCESS_KEY=wrong ddb-backup follow s3://shop/x &&
	fails 77 "no usable credentials" env AWS_ACCESS_KEY_ID= ddb-backup list s3://shop &&
	fails 77 "NoSuchBucket.*create the bucket" save incr s3://none && fails 1 "no backup in s3://shop/x" ddb-backup verify s3://shop/x &&
	fails 64 "not the address" ddb-backup list s3:// && fails 64 "options of a bucket" save full here --endpoint "$AWS_ENDPOINT_URL"
'

test_expect_success 'an outage is not taken for a broken chain' '
	faults "get 503 SlowDown" && fails 69 "cannot read.*SlowDown" env AWS_MAX_ATTEMPTS=1 ddb-backup incr "$odd" &&
	faults "get pass" "get pass" "get 503 SlowDown" && fails 69 "cannot read.*SlowDown" env AWS_MAX_ATTEMPTS=1 ddb-backup incr "$odd"
'

test_expect_success 'certificates are checked, and neither redirects nor proxies are used' '
	openssl req -x509 -newkey ed25519 -nodes -subj /CN=mock -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt &&
	cat tls.key tls.crt >tls.pem && bucket_mock tls tls.pem && fails 77 AWS_CA_BUNDLE ddb-backup list --endpoint "https://$bucket_address" s3://shop &&
	AWS_CA_BUNDLE=tls.crt no_proxy="" NO_PROXY="" https_proxy=$AWS_ENDPOINT_URL ddb-backup full --rate 0 --endpoint "https://$bucket_address" s3://shop &&
	ls tls/shop/*.full && faults "list 307 TemporaryRedirect" && fails 77 "not followed" ddb-backup list s3://shop && ! grep redirected s3/log
'

test_expect_success 'J28: a prefix is for one cluster, also if two begin at once' '
	fails 77 "has backups of another cluster" save full --data big "$odd" &&
	rm s3/shop/big/*.full && faults "get 404 NoSuchKey" && fails 77 "belongs to another cluster" save full s3://shop/big && test -z "$(ls s3/shop/big)"
'

# Each round of follow renews its hold.
rounds() {
	ddb-oracle get --prefix "collect/keep/$AWS_ENDPOINT_URL/shop/$1" --json | jq .version
}
test_expect_success 'J27: an idle cluster causes next to no requests' '
	test_start follow env AWS_MAX_ATTEMPTS=2 ddb-backup follow --every 100ms s3://shop/idle && write_to idle && : >s3/log && began=$(date +%s) &&
	test_within 60 eval "test \"\$(rounds idle)\" -gt $(($(rounds idle) + 20))" && cat s3/log &&
	test "$(requests .)" -le $((5 + ($(date +%s) - began) / 4))
'

test_expect_success 'J28: a second writer of increments is refused' 'fails 75 "another ddb-backup is writing" save incr s3://shop/idle'

test_expect_success 'follow waits for the bucket and loses nothing, not even a definition alone' '
	echo "put 503 SlowDown" >s3/always && ddb-route -c "CREATE VIEW alone AS SELECT 1" && test_within 60 grep "the changes wait" follow.err &&
	rm s3/always && test_within 60 grep "takes backups again" follow.err && write_to idle && ! test_stop follow &&
	bucket_holds "" s3://shop/idle && test "$(ddb-backup verify s3://shop/idle | grep -c ^full)" = 1
'

# A copy is rehearsed, because follow would lose its lease in a long pause. The server may still be deleting a merged file during the copy.
test_expect_success 'follow merges encrypted files, and notices one that is lost (J18)' '
	: >s3/log && test_start follow ddb-backup follow --every 0 --encrypt-to key.pub s3://shop/live && write_to live &&
	test_within 120 eval "test \$(requests ^delete) -ge 150" && write_to live && kill -STOP "$(cat follow.pid)" &&
	{ cp -r s3/shop/live s3/shop/paused || :; } && kill -CONT "$(cat follow.pid)" && ! grep missing follow.err &&
	rm s3/shop/live/*.full && test_within 60 grep "a backup is missing" follow.err && ! test_stop follow &&
	ddb-backup rehearse --scratch . s3://shop/paused --key key
'

auto() { # NAME
	test_start "$1" ddb-backup auto --every 200ms --full-every 4s --keep 0 --encrypt-to key.pub s3://shop/auto
}
test_expect_success 'J29: auto renews and prunes; another takes over from one that hangs, which then stands by' '
	auto one && test_within 60 grep "saving to" one.err && auto two && write_to auto &&
	test_within 60 grep "is checked; old files removed: [1-9]" one.err && ! grep "saving to" two.err &&
	kill -STOP "$(cat one.pid)" && test_within 60 grep "saving to" two.err && kill -CONT "$(cat one.pid)" &&
	test_within 60 grep "standing by" one.err && write_to auto && ! test_stop one && ! test_stop two &&
	bucket_holds "" s3://shop/auto --key key && cluster_unlisted_keys >unlisted && test_cmp /dev/null unlisted
'

test_expect_success 'J29: auto removes nothing for a damaged full backup' '
	save full local && save full local && set -- local/*.full && printf x | dd of="$2" bs=1 seek=$(($(wc -c <"$2") - 1)) conv=notrunc &&
	test_start three ddb-backup auto --every 200ms --full-every 1h --keep 0 local &&
	test_within 60 grep "is damaged.*nothing was removed, and another full backup follows" three.err && test -e "$1" && ! test_stop three
'

test_done
