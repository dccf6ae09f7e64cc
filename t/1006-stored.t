#!/bin/sh
# What earlier releases have stored opens, and holds what it held. scripts/store-sample makes and describes the samples in t/stored.
#
# Larger ones may lie in $DDB_SHARED/stored: NAME.tar.zst, and NAME.sql.zst with what ddb-dump says of it. NAME.check.sql prints NAME.check.out through
# psql. Those in undecided/ were killed in a large commit, and those in backups/ are directories of ddb-backup.
test_seconds=1200
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

for program in zstd psql; do
	command -v $program >/dev/null || test_skip_all "no $program"
done
unset PGTZ

# extract FILE DIR: the ids of a sample's processes are others' by now.
extract() {
	mkdir "$2" && zstd -dc "$1" | tar x -C "$2" --exclude=pid
}

# serve DIR [-A]: in place of the cluster before, and on our own ports, for another test may have those of the sample.
serve() {
	{ [ ! -e "$cluster" ] || cluster_down; } && cluster=$trash/$1 && cluster_up "${2:--a}"
}

# The samples have keys of Debian 12's ICU. With another one, they need the remedy of ddb-pg-collations(7).
follow_icu() {
	ddb-route -c 'PRAGMA integrity_check' 2>&1 | grep 'was built with collation version' || return 0
	psql -Xq "$DDB_PG" -c 'ALTER DATABASE ddb REFRESH COLLATION VERSION'
}

# answers_as_then SAMPLE
answers_as_then() {
	follow_icu && ddb-route --no-header <"$1/sqlite.sql" >now && test_cmp "$1/sqlite.out" now &&
		{ [ ! -e "$1/pg.sql" ] || { psql -XAtq --set=ON_ERROR_STOP=1 "$DDB_PG" <"$1/pg.sql" >now && test_cmp "$1/pg.out" now; }; }
}

# takes_writes [OPTION...]
takes_writes() {
	ddb-route "$@" --no-header -c "INSERT INTO item (code) VALUES ('added'); CREATE INDEX added ON item (unit);
		SELECT id > 24 FROM item WHERE code = 'added'; PRAGMA integrity_check" >now && printf '1\nok\n' | test_cmp - now
}

for sample in "$top"/t/stored/*.tar.zst; do
	name=$(basename "$sample" .tar.zst)
	test_expect_success "$name: a database of one process" '
		extract "$sample" "$name" && ddb-route --data "$name/one" --no-header <"$name/sqlite.sql" >now && test_cmp "$name/one.out" now &&
		takes_writes --data "$name/one"
	'
	# Upkeep starts after the feed has been compared, because it may change definitions and rows.
	test_expect_success "$name: a killed cluster starts" 'serve "$name/cluster" -A'
	[ ! -e "$name/cursor" ] || test_expect_success "$name: a feed goes on from its cursor" '
		ddb-changes --cursor "$name/cursor" --once >now && grep -vw resolved now | test_cmp "$name/changes.out" -
	'
	test_expect_success "$name: a killed cluster" 'answers_as_then "$name"'
	# Later releases note the addresses of the oracles, so on our ports the cluster counts as a copy.
	timeline=''
	if [ "$name" = 9988946f ]; then
		test_expect_success "$name: its encrypted chain goes on without a branch" '
			ddb-backup incr --rate 0 --encrypt-to "$name/key.pub" "$name/encrypted" 2>err && test_cmp /dev/null err
		'
	elif [ -e "$name/key" ]; then
		timeline=first
		test_expect_success "$name: its encrypted chain is recognized, and left as it is" '
			ddb-backup incr --rate 0 --encrypt-to "$name/key.pub" "$name/encrypted" 2>err && grep "backups of this cluster at other addresses" err
		'
	fi
	test_expect_success "$name: the cluster takes writes" 'cluster_up -a && takes_writes'
	[ ! -e "$name/backup" ] || test_expect_success "$name: a backup and its increment are restored" '
		ddb-backup restore "$name/backup" --data "$name/restored" && serve "$name/restored" && answers_as_then "$name" && takes_writes
	'
	[ ! -e "$name/key" ] || test_expect_success "$name: so is the encrypted one" '
		ddb-backup restore "$name/encrypted" --key "$name/key" ${timeline:+--timeline=$timeline} --data "$name/decrypted" &&
		serve "$name/decrypted" && answers_as_then "$name"
	'
done

stored=${DDB_SHARED:+$DDB_SHARED/stored}
if [ ! -d "$stored" ]; then
	test_skip 'larger samples' 'set DDB_SHARED to a directory with stored/*.tar.zst'
	test_done
fi

# unpack FILE: into $name, with $name.sql. $from is the file's name without its ending.
unpack() {
	from=${1%.tar.zst} && name=$(echo "${from#"$stored"/}" | tr / -) && extract "$1" "$name" && zstd -dc "$from.sql.zst" >"$name.sql"
}

passes_checks() {
	[ -e "$from.check.sql" ] || return 0
	(cd "${from%/*}" && psql -XAt "$DDB_PG" -f "${from##*/}.check.sql") 2>&1 | grep -v "^NOTICE: .* was never created" >checked
	test_cmp "$from.check.out" checked
}

# is_dump_of NAME FILE: earlier releases printed no seals before their marks, and did not name the dialect.
is_dump_of() {
	sed 's|/\*ddb\*/||g; /^PRAGMA dump_dialect=/d' "$2" | test_cmp "$1.sql" -
}

# Upkeep would bind their old definitions anew, and so change the dump.
for database in "$stored"/*.tar.zst "$stored"/undecided/*.tar.zst; do
	[ -e "$database" ] || continue
	unpack "$database"
	if [ ! -s "$name/oracles" ]; then
		test_expect_success "$name, in one process" '
			ddb-dump --data "$name" >now && is_dump_of "$name" now &&
			ddb-route --data "$name" -c "CREATE TABLE added (a); INSERT INTO added VALUES (1)" && ddb-dump --data "$name" -t added | grep "INTO added"
		'
	else
		test_expect_success "$name, with servers" '
			serve "$name" -A && ddb-dump >now && is_dump_of "$name" now && passes_checks &&
			ddb-route -c "CREATE TABLE added (a); INSERT INTO added VALUES (1)" && cluster_down && rm -r "$name"
		'
	fi
done

for backup in "$stored"/backups/*.tar.zst; do
	[ -e "$backup" ] || continue
	unpack "$backup"
	test_expect_success "$name is restored" '
		ddb-backup restore "$name" --data "$name.restored" && ddb-dump --data "$name.restored" >now && is_dump_of "$name" now
	'
done

test_done
