#!/bin/sh
# ddb-backup: what is restored is what the cluster had at that moment, and what is damaged is named before anything is loaded.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

sql() {
	ddb-route --no-header --tsv -c "$@"
}

# in_copy DIR SQL: in the database that was restored there.
in_copy() {
	ddb-route --data "$1" --no-header --tsv -c "$2"
}

now() {
	ddb-oracle time --no-header --tsv | cut -f 1
}

# Counters are always those of the present.
dump() {
	ddb-dump "$@" >dumped && grep -v sqlite_sequence dumped
}

# same_as_of DIR TIME: the restored database is the cluster as of then, and its indexes fit its rows.
same_as_of() {
	dump --as-of "$2" >expected && dump --data "$1" >actual && test_cmp expected actual && test "$(in_copy "$1" "PRAGMA integrity_check")" = ok
}

# last_moment DIR: as a timestamp.
last_moment() {
	ddb-backup list --no-header "$1" | tail -n 1 | cut -f 6
}

# has_saved DIR TIME. Timestamps have 18 digits.
has_saved() {
	test -d "$1" && test "$(last_moment "$1")" -gt "$2" 2>/dev/null
}

# flip FILE OFFSET
flip() {
	perl -e 'open my $f, "+<", $ARGV[0] or die; seek $f, $ARGV[1], 0; read $f, my $c, 1; seek $f, $ARGV[1], 0; print $f $c ^ "\1"' "$1" "$2"
}

# refused PATTERN ARGUMENTS...: verify and restore name the damage in one line, and no table is made.
refused() {
	test_expect_code 65 ddb-backup verify "$2" >out 2>err && grep "$1" err &&
		test_expect_code 65 ddb-backup restore --data untouched "$2" >out 2>err && grep "$1" err && test "$(wc -l <err)" -eq 1 &&
		test "$(in_copy untouched "SELECT count(*) FROM sqlite_schema")" = 0
}

transfers() {
	while [ ! -e stop ]; do
		seq 20 | awk -v seed="$(date +%N)" 'BEGIN { srand(seed) } {
			a = int(rand() * 200) + 1; b = int(rand() * 200) + 1
			printf "BEGIN; UPDATE account SET cents = cents - 7 WHERE id = %d; UPDATE account SET cents = cents + 7 WHERE id = %d;", a, b
			printf "INSERT INTO log (what) VALUES (%d); DELETE FROM log WHERE id %% 3 = 0; COMMIT;\n", a
		}' | ddb-route >/dev/null
		sleep 0.1
	done
}

cat >shop.sql <<'EOF'
CREATE TABLE account (id INTEGER PRIMARY KEY, name TEXT UNIQUE, cents INT NOT NULL);
CREATE INDEX by_cents ON account (cents);
CREATE TABLE log (id INTEGER PRIMARY KEY AUTOINCREMENT, what INT REFERENCES account);
CREATE TABLE tag (name TEXT COLLATE NOCASE PRIMARY KEY, data BLOB, weight REAL, twice AS (weight * 2)) WITHOUT ROWID;
CREATE TABLE note (body TEXT);
CREATE VIEW rich AS SELECT * FROM account WHERE cents > 100;
CREATE TRIGGER noted AFTER INSERT ON tag BEGIN INSERT INTO note VALUES (new.name); END;
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 200) INSERT INTO account SELECT i, 'n' || i, 100 FROM n;
INSERT INTO tag VALUES ('Red', x'00ff', 1.5), ('grün', NULL, 9e999);
INSERT INTO log (what) VALUES (1), (2), (3);
DELETE FROM log WHERE id = 3;
PRAGMA user_version = 7;
EOF

test_set_up 'a cluster with rows in several ranges' '
	cluster_up -m 1 && ddb-route <shop.sql >/dev/null && ddb-split at account 100 && ddb-split at log 1
'

test_expect_success 'J11, J13: a full backup is restored with indexes, triggers, counters and settings' '
	ddb-backup full kept && ddb-backup verify kept >out && grep "^full" out &&
	ddb-backup restore --data first kept && same_as_of first "$(last_moment kept)" &&
	test "$(in_copy first "PRAGMA user_version")" = 7 &&
	test "$(in_copy first "INSERT INTO log (what) VALUES (1) RETURNING id" | head -n 1)" -gt 3 &&
	in_copy first "INSERT INTO tag (name) VALUES (1); CREATE TABLE more (a)" && test "$(in_copy first "SELECT count(*) FROM note")" = 3 &&
	! in_copy first "INSERT INTO account VALUES (201, '\''n1'\'', 0)"
'

test_expect_success 'the cluster knows when it was last saved, and a lone full backup keeps no old versions' '
	ddb-oracle get backup/last --no-header --tsv | cut -f 2 >last &&
	echo "$(($(last_moment kept) / 65536000)) full $(cat kept/*.full | wc -c)" | test_cmp - last &&
	test -z "$(ddb-oracle get --prefix collect/keep/ --no-header --tsv)"
'

test_expect_success 'everything is not restored over tables, nor a table over itself' '
	test_expect_code 1 ddb-backup restore kept 2>err && grep "has tables already" err &&
	test_expect_code 1 ddb-backup restore kept --table note 2>err && grep "table note exists already: .*--as" err &&
	test_expect_code 1 ddb-backup restore kept --table nothing 2>err && grep "has no table nothing" err
'

test_expect_success 'J12, J14: an increment has every moment since the backup before' '
	sql "UPDATE account SET cents = 90 WHERE id = 1; UPDATE account SET cents = 110 WHERE id = 200; DELETE FROM tag WHERE name = '\''red'\''" &&
	between=$(now) && sql "DELETE FROM note; INSERT INTO tag (name) VALUES ('\''RED'\'')" &&
	ddb-backup incr kept && ls kept/*.incr &&
	ddb-backup restore --data second kept --to "$between" && same_as_of second "$between" &&
	ddb-backup restore --data third kept && same_as_of third "$(last_moment kept)"
'

test_expect_success 'one table comes back beside itself, with indexes of its own' '
	ddb-backup restore kept --table account --as old --to "$(ddb-backup list --no-header kept | head -n 1 | cut -f 3)" &&
	test "$(sql "SELECT count(*) FROM old INDEXED BY old_by_cents WHERE cents = 100")" = 200 &&
	test "$(sql "SELECT count(*) FROM account JOIN old USING (id) WHERE account.cents <> old.cents")" = 2 &&
	! sql "INSERT INTO old VALUES (201, '\''n1'\'', 0)" && test "$(sql "PRAGMA integrity_check")" = ok && sql "DROP TABLE old"
'

test_expect_success 'moments that the backups do not have are refused' '
	test_expect_code 1 ddb-backup restore --data untouched kept --to "$(now)" 2>err && grep "the backups in kept end at" err &&
	test_expect_code 1 ddb-backup restore --data untouched kept --to -1d 2>err && grep "the first full backup in kept is of" err &&
	test_expect_code 64 ddb-backup restore --data untouched kept --to yesterday 2>err && grep "is not a time" err
'

test_expect_success 'J9: rows that a transaction has stored before its table is known are not lost' '
	mkfifo statements && { ddb-route <statements >loading.out 2>&1 & echo $! >loading.pid; } && exec 8>statements &&
	echo "BEGIN; CREATE TABLE big (id INTEGER PRIMARY KEY, filler);" >&8 &&
	echo "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 300) INSERT INTO big SELECT i, randomblob(40000) FROM n;" >&8 &&
	echo "SELECT '\''loaded'\'';" >&8 && test_within 60 grep -q loaded loading.out &&
	ddb-backup incr kept 8>&- && test "$(ddb-backup list --no-header kept | tail -n 1 | cut -f 5)" -gt 1000000 &&
	early=$(last_moment kept) && echo "COMMIT;" >&8 && exec 8>&- && wait "$(cat loading.pid)" && rm loading.pid &&
	ddb-backup incr kept &&
	ddb-backup restore --data fourth kept && test "$(in_copy fourth "SELECT count(*), sum(length(filler)) FROM big")" = "$(printf "300\t12000000")" &&
	ddb-backup restore --data fifth kept --to "$early" && ! in_copy fifth "SELECT 1 FROM big"
'

# slow_backup: starts one whose output nobody reads; sets worker to the process that reads.
slow_backup() {
	mkfifo stalled && exec 8<>stalled && test_start slow sh -c 'exec ddb-backup full - >stalled' && test_within 30 has_low_priority && rm stalled
}
# stat_of PID FIELD: see proc(5).
stat_of() {
	cut -d ' ' -f "$2" "/proc/$1/stat"
}
has_low_priority() {
	worker=$(cat slow.pid)
	if grep -qsx 1 /proc/sys/kernel/sched_autogroup_enabled; then
		worker=$(grep -lsx "PPid:.$worker" /proc/[0-9]*/status | cut -d / -f 3) && grep 'nice 10$' "/proc/$worker/autogroup" || return
	fi
	test "$(stat_of "$worker" 19)" -ge 10
}
both_are() { # STATES
	stat_of "$worker" 3 | grep "[$1]" && stat_of "$(cat slow.pid)" 3 | grep "[$1]"
}

test_expect_success 'J16: a backup has a low priority, and is stopped, continued and ended like any program' '
	slow_backup && kill -TSTP "$(cat slow.pid)" && test_within 10 both_are T &&
	kill -CONT "$(cat slow.pid)" && test_within 10 both_are RS &&
	test_expect_code 143 test_stop slow && test_gone "$worker" &&
	slow_backup && test_expect_code 137 test_stop slow KILL && test_within 10 test_gone "$worker"
'
exec 8<&-

test_expect_success 'J15: a restore that is killed leaves no table, and the next one works' '
	test_start killed ddb-backup restore --rate 1 kept --table big --as bigger &&
	test_within 60 sh -c "ddb-oracle get --prefix draft/ --no-header | grep -q draft" && { test_stop killed KILL; test $? -eq 137; } &&
	! sql "SELECT 1 FROM bigger" &&
	ddb-oracle get --prefix gateway/ --no-header --tsv | cut -f 1 | sed -n "s|^gateway/\([0-9]*\)\$|\1|p" | xargs -n 1 ddb-oracle revoke &&
	ddb-backup restore kept --table big --as bigger && test "$(sql "SELECT count(*) FROM bigger JOIN big USING (id, filler)")" = 300 &&
	test -z "$(ddb-oracle get --prefix draft/ --no-header --tsv)" && sql "DROP TABLE big; DROP TABLE bigger"
'

test_expect_success 'J14: follow, killed and started again under transfers, while a node dies: moments are restored exactly' '
	test_start transfers transfers && test_start follow ddb-backup follow --every 100ms live &&
	test_within 60 has_saved live "$(now)" && now >moments &&
	test_expect_code 75 ddb-backup incr live 2>err && grep "another ddb-backup is writing to live" err &&
	ddb-split at account 50 && now >>moments && { test_stop follow KILL; test $? -eq 137; } &&
	sql "UPDATE tag SET weight = 1" && now >>moments &&
	test_start follow ddb-backup follow --every 100ms live && cluster_kill "$(cluster_leader)" &&
	sql "UPDATE tag SET weight = 2" && ddb-backup full live && sql "UPDATE tag SET weight = 3" && now >>moments &&
	touch stop && wait "$(cat transfers.pid)" && rm transfers.pid && now >>moments && test_within 60 has_saved live "$(now)" &&
	cluster_up && ddb-backup verify live >out && test "$(grep -c "^full" out)" -eq 2 &&
	while read -r moment; do
		ddb-backup restore --data "at-$moment" live --to "$moment" && same_as_of "at-$moment" "$moment" &&
			test "$(in_copy "at-$moment" "SELECT sum(cents) FROM account")" = 20000 && rm -r "at-$moment" || return
	done <moments
'

test_expect_success 'a table that was dropped is restored as it was a moment before' '
	dump -t tag >expected && test_within 60 has_saved live "$(now)" && before=$(now) && sql "DROP TABLE tag" && test_within 60 has_saved live "$(now)" &&
	test_expect_code 1 ddb-backup restore live --table tag 2>err && grep "with --to" err &&
	ddb-backup restore live --table tag --to "$before" && dump -t tag >actual && test_cmp expected actual
'

test_expect_success 'follow waits while its disk is full, and loses nothing' '
	prlimit --pid "$(cat follow.pid)" --fsize=2000:unlimited && sql "INSERT INTO note VALUES (hex(randomblob(5000)))" && moment=$(now) &&
	test_within 60 grep "make space; the changes wait in the cluster" follow.err && ! has_saved live "$moment" && ddb-backup verify live &&
	prlimit --pid "$(cat follow.pid)" --fsize=unlimited && test_within 60 has_saved live "$moment" && test_within 10 grep "room again" follow.err &&
	ddb-backup restore --data sixth live --to "$moment" && same_as_of sixth "$moment"
'

has_merged() {
	test "$(cat "$1"/*.follow | grep -ao "ddbB$(printf "\1")" | wc -l)" -gt "$(($(find "$1" -name "*.follow" | wc -l) + 100))"
}

test_expect_success 'follow merges its small files' '
	test_stop follow KILL
	test_start follow ddb-backup follow --every 1ms live && sql "DELETE FROM note" && moment=$(now) && test_within 60 has_merged live &&
	test_within 60 has_saved live "$moment" &&
	{ test_stop follow KILL; test $? -eq 137; } && ddb-backup verify live && ddb-backup restore --data seventh live --to "$moment" && same_as_of seventh "$moment"
'

test_expect_success 'prune removes what no moment of that time needs, by the times of the backups' '
	ls live >before && ddb-backup prune --keep 7d live && ls live | test_cmp before - &&
	ddb-backup prune --keep 0 live >out && grep "^full" out && ddb-backup verify live >out && test "$(grep -c "^full" out)" -eq 1 &&
	ddb-backup restore --data eighth live && same_as_of eighth "$(last_moment live)" &&
	test_expect_code 64 ddb-backup prune --keep 7 live 2>err && grep "not a duration" err
'

test_expect_success 'streams go through pipes, and follow each other' '
	ddb-backup full - | gzip >0.gz && sql "INSERT INTO note VALUES (1)" && ddb-backup incr - >./1 && sql "INSERT INTO note VALUES (2)" && ddb-backup incr - >./2 &&
	zcat 0.gz >./0 && cat 0 1 2 | ddb-backup restore --data ninth - && same_as_of ninth "$(last_moment 2)" &&
	cat 0 1 2 | ddb-backup list --no-header - | cut -f 1 | paste -s | grep -x "full.incr.incr" &&
	test_expect_code 74 ddb-backup full - >&-
'

test_expect_success 'J15: streams that are cut, flipped, foreign or mixed up' '
	head -c -1 0 >bad && refused "bad is cut off" bad &&
	cp 0 bad && flip bad 3000 && refused "bad is damaged: the block at byte" bad &&
	refused "0.gz is not a backup of ddb" 0.gz && : >bad && refused "bad is empty" bad &&
	cat 0 2 >bad && refused "bad lacks the changes from" bad && cat 0 2 1 >bad && refused "bad lacks the changes from" bad &&
	ddb-backup full --data first - >other && cat other 1 >bad && refused "bad is of another cluster" bad &&
	test_expect_code 65 ddb-backup restore --data untouched 1 2>err && grep "begins with an incremental backup" err
'

test_expect_success 'J12: directories with a file missing, exchanged, or of another cluster' '
	set -- kept/*.incr && mv "$2" aside && refused "kept lacks the changes from" kept &&
	cp "$1" "$2" && refused "does not hold the time that its name says" kept && rm "$2" &&
	ddb-backup incr kept 2>err && grep "a backup is missing from kept, or is cut off: taking a full backup" err && mv aside "$2" &&
	test_expect_code 77 ddb-backup full --data first kept 2>err && grep "kept has backups of another cluster" err
'

test_expect_success 'J10: after ranges were recovered, an increment becomes a full backup' '
	ddb-oracle put --yes recovered/00000000000000000099 x && ddb-backup incr kept 2>err && grep "were recovered: taking a full backup" err &&
	ddb-oracle del --yes recovered/00000000000000000099
'

# pg DATABASE [psql's options]
pg() {
	pg_database=$1 && shift && psql -X -At -v ON_ERROR_STOP=1 "$@" "${DDB_PG%/*}/$pg_database"
}

test_expect_success 'other databases, roles and rights come back' '
	pg ddb -c "CREATE DATABASE other" -c "CREATE ROLE reader" -c "GRANT SELECT ON note TO reader" &&
	pg other -c "CREATE TABLE item (id serial PRIMARY KEY, price numeric UNIQUE)" -c "INSERT INTO item (price) VALUES (1.50), (10)" &&
	ddb-backup full all && ddb-backup restore --data tenth all &&
	dump --database other >expected && dump --data tenth --database other >actual && test_cmp expected actual &&
	in_copy tenth "SET ROLE reader; SELECT * FROM note" && ! in_copy tenth "SET ROLE reader; SELECT * FROM account" &&
	ddb-backup restore all --database other --table item --as item2 &&
	test "$(pg other -c "SELECT price FROM item2 ORDER BY price" | paste -s -d " ")" = "1.50 10"
'

test_expect_success 'a migration that is open goes on in the restored database' '
	mkdir migrations && echo "CREATE TABLE person (id INTEGER PRIMARY KEY, name TEXT);" >migrations/1-base.sql &&
	ddb-migrate start --data open --finish && in_copy open "INSERT INTO person VALUES (1, '\''ada'\'')" &&
	echo "ALTER TABLE person ADD COLUMN loud TEXT; UPDATE person SET loud = upper(name); ALTER TABLE person DROP COLUMN name;" >migrations/2-loud.sql &&
	ddb-migrate start --data open && ddb-backup full --data open - >open.full &&
	test_expect_code 77 ddb-backup restore open.full --table person 2>err && grep "was being migrated" err &&
	ddb-backup restore --data eleventh open.full && in_copy eleventh "INSERT INTO person VALUES (2, '\''bob'\'')" &&
	ddb-migrate start --data eleventh --finish && test "$(in_copy eleventh "SELECT group_concat(loud) FROM person")" = ADA,BOB
'

test_expect_success 'GR7: after DROP INDEX in a group, a full backup has the rows of all its tables' '
	in_copy firms "CREATE TABLE firm (id INTEGER PRIMARY KEY); CREATE TABLE sale (firm INT, id INT, price INT, PRIMARY KEY (firm, id));
		CREATE INDEX by_price ON sale (firm, price); INSERT INTO firm VALUES (1), (2); INSERT INTO sale VALUES (1, 1, 5), (2, 1, 6), (2, 2, 7);
		PRAGMA group_tables = '\''shop(firm.id, sale.firm)'\''; DROP INDEX by_price" &&
	ddb-backup full --data firms grouped && ddb-backup restore grouped --data firms-again &&
	test "$(in_copy firms-again "SELECT count(*) FROM firm JOIN sale ON firm = firm.id")" = 3
'

# Ranges collect only if there is something to collect.
has_collected() {
	sql "UPDATE note SET body = random()" && ! sql "SELECT count(*) FROM note AS OF SYSTEM TIME $1" >/dev/null 2>&1
}

test_expect_success 'J5: a hold keeps the changes; once it has ended, an increment becomes a full backup' '
	ddb-backup incr --hold 0 kept && ddb-backup incr --hold 0 live && ddb-backup incr --hold 0 - >/dev/null &&
	ddb-backup incr --hold 1ms all && lost=$(last_moment all) && sql "UPDATE note SET body = 0" && sleep 1 && ddb-backup incr held 2>err &&
	ddb-oracle put config/collect_age 5 && test_within 60 has_collected "$lost" &&
	ddb-oracle get --prefix collect/keep/ --no-header --tsv | cut -f 1 >holds && grep "/held\$" holds && test "$(wc -l <holds)" -eq 1 &&
	test "$(ddb-oracle get collect/allowed --no-header --tsv | cut -f 2)" -le "$(last_moment held)" &&
	ddb-backup incr held && ls held/*.incr && ddb-backup incr all 2>err && grep "are no longer kept.*taking a full backup" err
'

test_expect_success 'all metadata that was written is listed' '
	cluster_unlisted_keys >unlisted && test_cmp /dev/null unlisted
'

test_done
