#!/bin/sh
# Databases that earlier versions have written open and hold what they held. Their copies lie beside the repository, where there are any:
# NAME.tar.zst, and NAME.sql.zst with what ddb-dump says of it. NAME.check.sql prints NAME.check.out through psql. Those in undecided/ were
# killed in a large commit, and those in backups/ are directories of ddb-backup.
test_seconds=600
. t/lib/tap.sh

stored=${DDB_STORED-}
for place in "$top/../shared/stored" "$top/../../shared/stored"; do
	[ -n "$stored" ] || [ ! -d "$place" ] || stored=$place
done
[ -n "$stored" ] && command -v zstd >/dev/null || test_skip_all 'no databases of earlier versions here'

# unpack FILE: into $name, with $name.sql. $from is the file's name without its ending.
unpack() {
	from=${1%.tar.zst} && name=$(echo "${from#"$stored"/}" | tr / -) &&
		mkdir "$name" && zstd -dc "$1" | tar x -C "$name" && zstd -dc "$from.sql.zst" >"$name.sql"
}

passes_checks() {
	[ -e "$from.check.sql" ] && command -v psql >/dev/null || return 0
	(cd "${from%/*}" && psql -XAt "$DDB_PG" -f "${from##*/}.check.sql") 2>&1 | grep -v "^NOTICE: .* was never created" >checked
	test_cmp "$from.check.out" checked
}

for database in "$stored"/*.tar.zst "$stored"/undecided/*.tar.zst; do
	[ -e "$database" ] || continue
	unpack "$database"
	if [ ! -s "$name/oracles" ]; then
		test_expect_success "$name, in one process" '
			ddb-dump --data "$name" >now && test_cmp "$name.sql" now &&
			ddb-route --data "$name" -c "CREATE TABLE added (a); INSERT INTO added VALUES (1)" && ddb-dump --data "$name" -t added | grep "INTO added"
		'
	else
		test_expect_success "$name, with servers" '
			said=$(ddb-up "$name") && eval "$said" && ddb-dump >now && test_cmp "$name.sql" now && passes_checks &&
			ddb-route -c "CREATE TABLE added (a); INSERT INTO added VALUES (1)" && ddb-down "$name"
		'
	fi
done

for backup in "$stored"/backups/*.tar.zst; do
	[ -e "$backup" ] || continue
	unpack "$backup"
	test_expect_success "$name is restored" '
		ddb-backup restore "$name" --data "$name.restored" && ddb-dump --data "$name.restored" >now && test_cmp "$name.sql" now
	'
done

test_done
