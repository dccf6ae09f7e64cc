#!/bin/sh
# ddb-deploy(7) as it is rendered: from nothing to a cluster with TLS, logins and backups, and back from the loss of all machines.
# With these it starts from the archive, under systemd, and with SeaweedFS if that is in PATH:
#
#   DDB_TEST_LONG=1 DDB_TEST_ARCHIVE=$PWD/build/ddb-...tar.gz DDB_TEST_ROOT=/a/debootstrap/root/with/systemd prove t/9061-setup.t
test_seconds=900
[ -f "${DDB_TEST_ARCHIVE-}" ] && [ -e "${DDB_TEST_ROOT-}/lib/systemd/systemd" ] && [ -n "${DDB_TEST_ROOT-}" ] || unset DDB_TEST_ARCHIVE DDB_TEST_ROOT
. t/lib/machines.sh
. "$top/t/lib/bucket.sh"

[ "$(stat --file-system --format=%T .)" != tmpfs ] || test_skip_all 'ddb-setup wants a disk: set TMPDIR'
bucket_host=10.0.0.254
manual_blocks ddb-deploy.7 DESCRIPTION

# commands FILE...: those blocks, with continued lines joined.
commands() {
	perl -pe 's/\\\n//; s/&&\n/&& /' "$@"
}
# page NUMBER: runs that block with this test's credentials, up to its first failure.
page() {
	eval "$(commands "part-$1" | sed '/^export AWS/d' | sed '$!s/$/ \&\&/')"
}
sql() {
	psql -XAtq -v ON_ERROR_STOP=1 "$DDB_PG" -c "$1"
}
# bundle NUMBER [OPTION]: copies and runs that machine's.
bundle() {
	scp "cluster/10.0.0.$1.bundle" "10.0.0.$1:" && ssh "10.0.0.$1" sh "10.0.0.$1.bundle" ${2-}
}
# outdate NUMBER node|oracle: the next bundle has to restart that service.
outdate() {
	ssh "10.0.0.$1" "echo >>/etc/ddb/$2"
}
processes() {
	ssh 10.0.0.1 'grep -slxE "ddb-(oracle|node|route|console)" /proc/[0-9]*/comm; true'
}
# signal_oracles SIGNAL: to those of machines 2 and 3.
signal_oracles() {
	for n in 2 3; do ssh "10.0.0.$n" "kill -$1 \$(grep -slx ddb-oracle /proc/[0-9]*/comm | cut -d / -f 3)" || return; done
}
# addresses_of stores|members: their last numbers.
addresses_of() {
	ddb-oracle "$1" | sed -n 's/.*	10[.]0[.]0[.]\([0-9]*\):.*/\1/p' | sort | xargs
}
# load NUMBER: inserts rows through that machine, and prints each id with the milliseconds at which it was acknowledged.
load() {
	seq "$1" 10 1000000 | sed "s/.*/INSERT INTO t VALUES (&) RETURNING id; SELECT WHERE pg_sleep($(test_size 0.2 0.005)) IS NULL AND false;/" |
		psql -XAtq -v ON_ERROR_STOP=1 -h "10.0.0.$1" -U admin ddb | perl -MTime::HiRes=time -lne '$| = 1; print "$_ ", int 1000 * time if /\d/'
}
# saved_beyond MILLISECONDS PREFIX
saved_beyond() {
	last=$(ddb-backup list --no-header "s3://shop/$2" | tail -n 1 | cut -f 6) && test $((last / 65536)) -gt "$1" || { sleep 1 && false; }
}
# is_saving PREFIX: it takes a change, because an idle cluster uploads nothing.
is_saving() {
	since=$(date +%s%3N) && test_within 60 sql "INSERT INTO t SELECT coalesce(min(id), 0) - 1 FROM t" && test_within 90 saved_beyond "$since" "$1"
}

test_set_up 'three machines, and a bucket' '
	machines boot 1 2 3 && if [ -n "${DDB_TEST_LONG-}" ] && command -v weed; then bucket_weed 7300; else bucket_mock s3; fi &&
	export AWS_ENDPOINT_URL="http://$bucket_address"
'

test_expect_success 'the desk refuses bad input, and a dry run writes nothing' '
	for words in "new a b" "new a a b" "new a b 10.0.0.256" "new a b c -n" "new a b ../c" "-p 7101 new a b c" "-b /mnt new a b c" "-p 5433 add d" frob; do
		test_expect_code 64 ddb-setup $words 2>err && test "$(wc -l <err)" = 1 || return
	done && test_expect_code 66 ddb-setup add d && test_expect_code 77 env AWS_SECRET_ACCESS_KEY=wrong ddb-setup -b s3://shop/x new a b c &&
	ddb-setup -n -b s3://shop/x new a b c && test ! -e cluster
'

test_set_up 'the commands of the page' '
	if [ -n "${DDB_TEST_ARCHIVE-}" ]; then ln -s "$DDB_TEST_ARCHIVE" . && page 1; fi && page 2 >said && cat said
'

test_expect_success 'at most twelve commands lead to a cluster with backups' '
	test "$(commands part-1 part-2 | sed "s/&&/\n/g" | wc -l)" -le 12 &&
	grep "starts when these are too: 10.0.0.3$" said && grep "database  postgresql://admin@10.0.0.1:5432," said && grep https://10.0.0.3:7100 said &&
	page 3 && sql "CREATE TABLE t (id int PRIMARY KEY)"
'

test_expect_success 'it is closed, and no machine has the keys of the desk' '
	test_expect_code 2 env PGPASSWORD=wrong psql -X "$DDB_PG" -c "" && test_expect_code 69 ssh 10.0.0.1 "mkdir none && DDB_CERTS=none ddb-oracle time --timeout 1s" &&
	set -- curl -q --silent --fail --noproxy "*" --cacert cluster/keys/ca.crt https://10.0.0.3:7100/ && ! "$@" && test_within 90 "$@" --user "admin:$PGPASSWORD" -o page &&
	sed "1,/^exit$/d" cluster/10.0.0.1.bundle | tar -tz >listed && test "$(grep "[.]key$" listed)" = ./certs/10.0.0.1.key &&
	test "$(ssh 10.0.0.1 stat -c %a /etc/ddb/backup)" = 600 && ssh 10.0.0.1 cat /etc/ddb/backup | grep -e "--keep 30d" &&
	test_expect_code 2 psql -X "$DDB_PG&dbname=misspelt" -c "" 2>err && grep "does not exist" err
'

test_expect_success 'repeated, or with renewed keys, it restarts nothing' '
	processes >before && test -s before && cp cluster/plan . && ddb-setup -b s3://shop/ddb new 10.0.0.1 10.0.0.2 10.0.0.3 && cmp plan cluster/plan &&
	test_expect_code 73 ddb-setup new a b c && test_expect_code 73 ddb-setup -d other -b s3://shop/ddb new a b c &&
	test_expect_code 75 ddb-setup replace 10.0.0.1 && test_expect_code 64 ddb-setup remove 10.0.0.1 &&
	page 7 && ssh 10.0.0.1 cat /etc/ddb/certs/10.0.0.1.crt | cmp - cluster/keys/10.0.0.1.crt && processes | test_cmp before -
'

test_expect_success 'a bundle changes nothing on a machine that does not fit, or in a dry run' '
	machines boot 4 && ddb-setup -d other new 10.0.0.1 10.0.0.4 10.0.0.9 && scp other/10.0.0.1.bundle other/10.0.0.4.bundle 10.0.0.4: &&
	test_expect_code 78 ssh 10.0.0.4 sh 10.0.0.1.bundle 2>err && grep "no address of this machine" err &&
	test_expect_code 65 ssh 10.0.0.4 "head -c 3000 10.0.0.4.bundle >cut && sh cut" &&
	scp other/10.0.0.1.bundle 10.0.0.1: && test_expect_code 73 ssh 10.0.0.1 sh 10.0.0.1.bundle -f 2>err && grep "another cluster" err &&
	test_start squatter ip netns exec 10.0.0.4 perl -MIO::Socket -e "\$s = IO::Socket::INET->new(LocalPort => 5432, Listen => 1); warn; sleep" &&
	test_within 30 test -s squatter.err && test_expect_code 78 ssh 10.0.0.4 sh 10.0.0.4.bundle 2>err && ! test_stop squatter &&
	grep "port 5432 is in use" err && grep "cannot reach port 7121 of 10.0.0.9" err &&
	ssh 10.0.0.4 sh 10.0.0.4.bundle -f -n >said && grep "would write /etc/ddb/node" said && ssh 10.0.0.4 "test ! -e /etc/ddb && ! id ddb"
'

test_expect_success 'a bundle restarts no node while another is down, not even with -f; later it does' '
	ssh 10.0.0.2 systemctl stop ddb-node@1 && outdate 1 node && processes >before &&
	test_expect_code 75 bundle 1 -f 2>err && grep "would lose its majority, because node . is down" err && processes | test_cmp before - &&
	ssh 10.0.0.2 systemctl start ddb-node@1 && test_within 120 bundle 1 && ! processes | cmp before -
'

test_expect_long 'of two bundles at once, only one restarts while its node stays away' '
	for n in 1 2; do outdate $n node && ssh 10.0.0.$n "echo OPTIONS=--broken >/etc/ddb/node-1" || return; done &&
	test_start one bundle 1 && test_start two bundle 2 && test_within 90 grep "has to wait" one.err two.err && test_within 60 sql "SELECT * FROM t" &&
	for n in 1 2; do ssh 10.0.0.$n "rm /etc/ddb/node-1 && systemctl stop ddb-node@1 && systemctl start --no-block ddb-node@1" || return; done &&
	{ wait "$(cat one.pid)" || wait "$(cat two.pid)"; } && test_within 120 bundle 1 && test_within 120 bundle 2
'

test_expect_long 'oracles that answer late are not taken for a cluster that is down' '
	outdate 1 node && processes >before && signal_oracles STOP && { test_expect_code 75 bundle 1; waited=$?; } &&
	signal_oracles CONT && test $waited = 0 && processes | test_cmp before - && test_within 120 bundle 1
'

test_expect_long 'a dry run says that an oracle is needed; -r restarts it, and so does any run in a cluster that is down' '
	ssh 10.0.0.2 systemctl stop ddb-oracle@1 && outdate 1 oracle && test_expect_code 75 bundle 1 -n 2>err && grep "the oracle would lose" err &&
	processes >before && test_start forced bundle 1 -r && test_within 60 eval "! processes | cmp before -" &&
	ssh 10.0.0.2 systemctl start ddb-oracle@1 && wait "$(cat forced.pid)" &&
	ssh 10.0.0.2 systemctl stop ddb-oracle@1 && ssh 10.0.0.3 systemctl stop ddb-oracle@1 && outdate 1 oracle && processes >before &&
	bundle 1 && ! processes | cmp before - && ssh 10.0.0.2 systemctl start ddb-oracle@1 && bundle 3
'

if [ -n "${DDB_TEST_ROOT-}" ]; then
	test_expect_success 'the target stops and starts all, and a reboot of all machines brings the cluster back' '
		ssh 10.0.0.1 systemctl stop ddb.target && test_within 60 eval "! processes | grep ." && ssh 10.0.0.1 systemctl start ddb.target &&
		test_within 60 ddb-status check --gateways 3 --disk 100 && machines kill 1 2 3 && machines boot 1 2 3 &&
		is_saving ddb && test_within 60 ddb-status check --gateways 3 --disk 100
	'
else
	test_skip 'under systemd' 'set DDB_TEST_ARCHIVE and DDB_TEST_ROOT'
fi

test_expect_long 'a machine is added, and removed' '
	page 5 && test "$(addresses_of stores)" = "1 2 3 4" && test_expect_code 75 ddb-setup remove 10.0.0.4 &&
	ssh 10.0.0.4 systemctl disable --now ddb.target && test_within 60 ddb-setup remove 10.0.0.4 && test "$(addresses_of stores)" = "1 2 3"
'

test_expect_long 'lost machines are replaced, at another address and at their own, and their keys end' '
	machines kill 2 && machines boot 5 && page 6 && . cluster/env && test "$(addresses_of stores), $(addresses_of members)" = "1 3 5, 1 3 5" &&
	machines kill 3 && rm -r 10.0.0.3 && machines boot 3 && ddb-setup replace 10.0.0.3 && bundle 3 && bundle 1 && bundle 5 &&
	test "$(addresses_of members)" = "1 3 5" && test_expect_code 77 ddb-oracle time --certs cluster/keys/10.0.0.2 &&
	is_saving ddb
'

# How much is lost depends on the machine's speed, so only the long run measures it.
# shellcheck disable=SC2046  # words on purpose
test_expect_success 'all machines are destroyed under load; the bucket and the desk bring the commits back' '
	test_start first load 1 && test_start third load 3 && test_within 60 test -s first.out -a -s third.out && due=$(date +%s%3N) &&
	if [ -n "${DDB_TEST_LONG-}" ]; then sleep 20 && due=$(($(date +%s%3N) - 5000)); else test_within 90 saved_beyond "$due" ddb; fi &&
	machines kill 1 2 3 4 $(test_size "" 5) && rm -r 10.0.0.? && machines boot 1 2 3 && page 4 && page 8 &&
	sql "SELECT id FROM t" | sort >restored && cat first.out third.out | sort >acknowledged &&
	join -v 1 acknowledged restored >lost && awk -v due="$due" "\$2 <= due" lost | test_cmp /dev/null - &&
	is_saving ddb-2 && test "$(ddb-setup -d second rehearse | tail -n 1 | cut -f 4)" -ge "$(wc -l <restored)"
'
[ -z "${DDB_TEST_LONG-}" ] || test_note "of $(wc -l <acknowledged) commits $(wc -l <lost) were lost, of the last $(sort -k 2 lost | awk -v due="$due" '{ print due + 5000 - $2; exit }') ms"

test_done
