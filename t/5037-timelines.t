#!/bin/sh
# No restore and no feed mixes two histories of a cluster (J31, J32, J36), and a damaged full backup costs no commit (J37).
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

accounts='CREATE TABLE account (id INTEGER PRIMARY KEY, balance INT); INSERT INTO account VALUES (1, 200), (2, 0), (3, 0)'

pay() { # ACCOUNT AMOUNT [OPTION...]
	pay_sql="UPDATE account SET balance = balance + iif(id = 1, -$2, $2) WHERE id IN (1, $1)" && shift 2 && ddb-route -c "$pay_sql" "$@"
}
save() {
	ddb-backup "$@" --rate 0 2>err || { cat err && false; }
}
restores() { # BALANCES ARGUMENT...
	echo "$1" >expected && shift && rm -rf restored && { ddb-backup restore --data restored "$@" 2>err || ! cat err; } &&
		ddb-route --data restored --no-header -c 'SELECT group_concat(balance) FROM account' | test_cmp expected -
}
refuses() { # STATUS PATTERN ARGUMENT...
	status=$1 pattern=$2 && shift 2 && test_expect_code "$status" ddb-backup "$@" 2>err && cat err && grep -e "$pattern" err
}
timelines() { # DIR
	ddb-backup list --no-header "$1" | cut -f 7 | uniq
}
has_saved() { # DIR TIMESTAMP [TIMELINE]
	test "$(ddb-backup list --no-header "$1" ${3:+--timeline "$3"} | tail -n 1 | cut -f 6)" -gt "$2"
}
# A restart puts timestamps ahead of the clock, so an abandoned timeline may end after the present.
catches_up() { # DIR [TIMELINE]
	test_within 60 has_saved "$1" "$(ddb-oracle time --no-header --tsv | cut -f 1)" "${2-}"
}
damage() { # FILE
	printf XXXX | dd of="$1" bs=1 seek=$(($(wc -c <"$1") / 2)) conv=notrunc
}

test_set_up 'a database with backups, and a copy of it' '
	ddb-route --data real -c "$accounts" && save incr --data real b && save full --data real - >stream &&
	ddb-changes --data real --cursor cursor --once && cp -a real copy && pay 2 30 --data real && pay 3 50 --data copy
'

test_expect_success 'J31: a renamed directory, and a file that was noted and never appeared, are no branch' '
	mv b moved && save incr --data real moved && mv moved b && save incr --data real b && rm "b/$(ls b | tail -n 1)" &&
	save incr --data real b && test ! -s err && test "$(timelines b)" = first
'

test_expect_success 'J31: a copy branches once, and the original goes on' '
	save incr --data copy b && grep "does not remember.*beginning timeline" err && theirs=$(timelines b | grep -vx first) &&
	until test "$(timelines b | tail -n 1)" = "$theirs"; do save incr --data copy b || return; done &&
	until test "$(timelines b | tail -n 1)" = first; do save incr --data real b && test ! -s err || return; done &&
	save incr --data copy b && test ! -s err && test "$(timelines b | wc -l)" = 2 && ddb-backup verify b
'

test_expect_success 'J31: a restore asks which is meant, unless its target has written one' '
	refuses 64 "first from .*--timeline" restore --data untouched b && refuses 1 "no timeline" list b --timeline 00000001 &&
	restores 170,30,0 b --timeline first && restores 150,0,50 b --timeline "$theirs" &&
	ddb-backup restore --data real b -t account --as saved && test "$(ddb-route --data real --no-header -c "SELECT max(balance) FROM saved")" = 170 &&
	ddb-route --data real -c "DROP TABLE saved" && save incr --data real b && ddb-backup history b | grep "restore b --timeline first --to .* -t saved"
'

test_expect_success 'J31: prune goes by each timeline alone, and drop spares the last' '
	ddb-backup list b --timeline first >before && save full --data copy b && ddb-backup prune --keep 0 b && test "$(ls b/*."$theirs".* | wc -l)" = 1 &&
	ddb-backup list b --timeline first | test_cmp before - && ddb-backup drop --timeline "$theirs" b && ddb-backup list b | test_cmp before - &&
	refuses 77 "only backups" drop --timeline first b
'

test_expect_success 'J32: streams of two histories are not joined' '
	save incr --data real - >real.incr && save full --data real - >real.full &&
	test_within 60 eval "save full --data copy clock && has_saved clock $(ddb-backup list --no-header real.full | cut -f 6)" &&
	save incr --data copy - >copy.incr && cat stream copy.incr | restores 150,0,50 - &&
	cat stream real.incr copy.incr | refuses 65 "another history" verify - && cat real.full copy.incr | refuses 65 "another history" verify -
'

test_expect_success 'J36: a feed does not continue in another history' '
	ddb-changes --data real --cursor cursor --once | grep update &&
	test_within 60 test_expect_code 77 ddb-changes --data copy --cursor cursor --once 2>err && grep "does not remember" err &&
	ddb-changes --data real --cursor cursor --once
'

test_expect_success 'J33: an increment stores the definitions that have changed' '
	for table in a b; do
		ddb-route --data real -c "CREATE TABLE $table (x DEFAULT x'\''$(od -An -v -tx1 -N 20000 /dev/urandom | tr -d " \n")'\'')" || return
	done && save incr --data real delta && ddb-route --data real -c "CREATE TABLE c (x)" && save incr --data real delta &&
	test "$(cat delta/*.incr | wc -c)" -lt 2000 && ddb-route --data real -c "DROP TABLE a" && save incr --data real delta &&
	restores 170,30,0 delta && ddb-dump --data real >expected && ddb-dump --data restored | cmp expected -
'

test_set_up 'a cluster that is followed' '
	cluster_up -n 1 -m 1 && ddb-route -c "$accounts" && test_start follow ddb-backup follow --every 500ms live && catches_up live
'

test_expect_success 'J37: a restore passes over a damaged full backup, and never ends earlier for it' '
	save full live && pay 2 1 && catches_up live && { cp -r live bad || :; } && set -- bad/*.full && damage "$2" &&
	restores 199,1,0 bad && grep "$2 is damaged.*an older full backup" err && refuses 65 "restore uses an older one" rehearse --scratch . bad &&
	rm bad/*.follow && refuses 65 "give up all after .* --to" restore --data untouched bad
'

test_expect_success 'J31: a writer that outlives the return to a snapshot branches, and ddb-status says so' '
	cluster_down && cp -a cluster snapshot && cluster_up && pay 2 29 && catches_up live && test "$(timelines live)" = first &&
	cluster_down && rm -r cluster && mv snapshot cluster && cluster_up && pay 3 50 &&
	test_within 60 eval "timelines live | grep -vx first" && theirs=$(timelines live | grep -vx first) && catches_up live "$theirs" &&
	! test_stop follow && restores 149,1,50 live --timeline "$theirs" && restores 170,30,0 live --timeline first &&
	save incr live && { ddb-status check || :; } | grep "live began a new timeline"
'

test_expect_success 'J31: after a recovery of the oracle, backups go on in the same place' '
	cluster_down && ddb-oracle recover --yes cluster/oracle-1/data && cluster_up && test_within 60 ddb-route -c "SELECT * FROM account" && pay 2 9 &&
	save incr live && grep "before the recovery" err && save incr live && test ! -s err && restores 140,10,50 live && grep "has 3 timelines" err &&
	cluster_unlisted_keys >unlisted && test_cmp /dev/null unlisted
'

test_expect_success 'J31: a copy at other addresses branches even if it comes first, and no restore takes it unasked' '
	cluster_down && cluster_base=$(cluster_free_base) && cluster_up && save incr live && grep "other addresses.*timeline c" err &&
	save incr live && test ! -s err && refuses 64 "--timeline" restore --data untouched live
'

test_done
