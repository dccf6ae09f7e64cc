#!/bin/sh
# What ddb-setup and ddb-keys check at the desk, and keys that have travelled.
. t/lib/tap.sh
. "$top/t/lib/bucket.sh"

test_set_up 'a bucket' 'bucket_mock s3 && export AWS_ENDPOINT_URL="http://$bucket_address"'

test_expect_success 'bad options, and a key that cannot write, leave nothing' '
	for words in "--keep 6m" "--keep=0d" "--keep 30" --strikt; do
		test_expect_code 64 ddb-setup -b s3://shop/x $words new a b c 2>err && test "$(wc -l <err)" = 1 && grep -e "${words%[ =]*}" err || return
	done && test_expect_code 64 ddb-setup --keep 30d new a b c && test_expect_code 64 ddb-setup --keep &&
	echo "put 403 AccessDenied" >s3/always && test_expect_code 77 ddb-setup -b s3://shop/x new a b c && test ! -e cluster && rm s3/always
'

test_expect_success 'update remembers the options, and tries the saved key' '
	ddb-setup --keep 30d --strict -b s3://shop/x new a b c && AWS_SECRET_ACCESS_KEY=other ddb-setup update &&
	test "$(. cluster/plan && echo "$keep $strict")" = "30d yes" && cp cluster/a.bundle . &&
	echo "delete 403 AccessDenied" >s3/always && test_expect_code 77 ddb-setup update && cmp a.bundle cluster/a.bundle
'

test_expect_success 'the env of a copy names the files of the copy' '
	cp -R cluster "my copy" && for shell in sh bash; do
		test "$($shell -euc "(. \"./my copy/env\" && printenv DDB_CERTS)")" = "$(pwd -P)/my copy/keys/admin" || return
	done
'

test_expect_success 'a key is listed no longer than its authority lasts' '
	ddb-keys -d k -t 10 authority && ddb-keys -d k user ann && ddb-keys -d k authority && ddb-keys -d k user bob &&
	ddb-keys -d k list | grep "^ann	user	.*	10$" && ddb-keys -d k forget 2>err && grep "renew ann$" err &&
	ddb-keys -d k list >list && grep "^ann	untrusted	.*	0$" list && grep "^bob	user	.*	365$" list
'

test_expect_success 'keys come back from Windows, and from a field with one line' '
	ddb-route --data db -c "CREATE TABLE t (a)" && printf "\357\273\277 %s\r\n" "$(cat cluster/backup.key.pub)" >public &&
	ddb-backup full --data db --encrypt-to public saved && fold -w 40 cluster/backup.key | iconv -t UTF-16 >private &&
	ddb-backup verify --key private saved &&
	set -- "my copy/keys" && tr "\n" " " <cluster/keys/a.key >"$1/a.key" && sed "s/.*/  &\r/" cluster/keys/a.crt >"$1/a.crt" &&
	iconv -t UTF-16 cluster/keys/ca.crt >"$1/ca.crt" && printf "\357\273\277b 1\r\n" >"$1/revoked" &&
	test_start gateway ddb-route --data db --certs "$1/a" --pg 127.0.0.1:0 --log log && test_within 60 grep "serves PostgreSQL clients" log
'

test_done
