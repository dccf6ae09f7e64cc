#!/bin/sh
# ddb-migrate with a table that the two schemas cannot share: it is there twice, and two releases write it, each in its own form.
test_seconds=900
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# Statements of one release, as fast as they go; each has to succeed.
release() { # NAME SEED COLUMNS VALUES ASSIGNMENT, with ID and NEXT for numbers
	perl -e '
		my ($seed, $columns, $values, $assignment) = @ARGV;
		my @kinds = ("INSERT OR IGNORE INTO person (id, $columns, age) VALUES (ID, $values, NEXT);", "UPDATE person SET $assignment WHERE id = ID;",
			"UPDATE person SET age = age + 1 WHERE id BETWEEN ID AND ID + 5;", "DELETE FROM person WHERE id = ID;");
		srand $seed;
		for my $next (0 .. 99999) {
			my ($line, $id) = ($kinds[$next % 4], int(rand 400) + 1);
			$line =~ s/ID/$id/g;
			$line =~ s/NEXT/$next/;
			print "$line\n";
		}' "$2" "$3" "$4" "$5" >"$1.sql"
}
names_before() { ddb-route --no-header --migration 0001-base -c "SELECT id, name, age FROM person ORDER BY id"; }
names_after() { ddb-route --no-header --migration 0002-names -c "SELECT id, first || ' ' || last, age FROM person ORDER BY id"; }

test_set_up 'a table with a column that is to be parted' '
	cluster_up && mkdir migrations &&
	echo "CREATE TABLE person (id INTEGER PRIMARY KEY, name TEXT NOT NULL, age INT); CREATE UNIQUE INDEX by_name ON person (name);" >migrations/0001-base.sql &&
	ddb-migrate start --finish | grep "0001-base.*done" &&
	ddb-route -c "INSERT INTO person SELECT value, '\''First'\'' || value || '\'' Last'\'' || value, value % 90 FROM generate_series(1, 20000)" &&
	cat >migrations/0002-names.sql <<-\EOF
	-- migrate:up
	ALTER TABLE person ADD COLUMN first TEXT;
	ALTER TABLE person ADD COLUMN last TEXT;
	UPDATE person SET first = substr(name, 1, instr(name, '\'' '\'') - 1), last = substr(name, instr(name, '\'' '\'') + 1);
	DROP INDEX by_name;
	ALTER TABLE person DROP COLUMN name;
	CREATE INDEX by_last ON person (last, first);
	-- migrate:down
	DROP INDEX by_last;
	ALTER TABLE person ADD COLUMN name TEXT NOT NULL DEFAULT '\'''\'';
	UPDATE person SET name = first || '\'' '\'' || last;
	ALTER TABLE person DROP COLUMN first;
	ALTER TABLE person DROP COLUMN last;
	EOF
'

test_set_up 'in several ranges' 'ddb-split even person 3'

test_expect_success 'it is copied while the old release works, by whoever is left to do it' '
	release old 1 name "'\''First'\'' || ID || '\'' Last'\'' || ID" "name = '\''First'\'' || id || '\'' Last'\'' || id" &&
	test_start old sh -c "exec ddb-route --migration 0001-base <old.sql" || return
	for time in 1 2 3; do
		test_start worker ddb-migrate start && sleep "0.$((time * 3))" && kill -KILL "$(cat worker.pid)"; wait "$(cat worker.pid)"; rm -f worker.pid
	done; ddb-migrate start >out && cat out && grep "0002-names" out && ddb-migrate status | grep "read new" &&
	ddb-split list && test "$(ddb-split list --no-header | wc -l)" -ge 6
'

test_expect_success 'both releases work, also while a node is gone' '
	release new 2 "first, last" "'\''First'\'' || ID, '\''Last'\'' || ID" "first = '\''First'\'' || id, last = '\''Last'\'' || id" &&
	test_start new sh -c "exec ddb-route --timeout 20s --migration 0002-names <new.sql" && sleep 2 && cluster_kill node-3 && sleep 2 && cluster_up && sleep 1
'

test_expect_success 'neither has met an error, and both have the same people' '
	test_stop old; test_stop new; cat old.err new.err
	! grep -vE "interrupted|ends inside|answer|outcome" old.err && ! grep -vE "interrupted|ends inside|answer|outcome" new.err &&
	names_before >before && names_after >after && wc -l before && test_cmp before after && test "$(wc -l <before)" -gt 19000 &&
	for migration in 0001-base 0002-names; do test "$(ddb-route --no-header --migration $migration -c "PRAGMA integrity_check")" = ok || return; done
'

test_expect_success 'who corrects what the old form can say leaves alone what only the new one can' '
	ddb-route --migration 0002-names -c "UPDATE person SET first = '\''Ludwig van'\'', last = '\''Beethoven'\'' WHERE id = 1000" &&
	ddb-route --migration 0001-base -c "UPDATE person SET age = 57 WHERE name = '\''Ludwig van Beethoven'\''" &&
	test "$(ddb-route --no-header --migration 0002-names -c "SELECT first, age FROM person WHERE id = 1000")" = "Ludwig van	57"
'

test_expect_success 'taken back, and rolled out to the end' '
	names_before >before && ddb-migrate abort && ddb-route --no-header -c "SELECT id, name, age FROM person ORDER BY id" >now && test_cmp before now &&
	ddb-migrate start && ddb-migrate finish | grep "done" && ddb-route --no-header -c "SELECT id, first || '\'' '\'' || last, age FROM person ORDER BY id" >now &&
	test_cmp before now && test "$(ddb-route --no-header -c "PRAGMA integrity_check")" = ok
'

test_expect_success 'rows that do not fit are named, and hold nobody up' '
	ddb-route -c "UPDATE person SET age = NULL WHERE id IN (500, 600)" &&
	echo "CREATE TABLE new (id INTEGER PRIMARY KEY, age INT NOT NULL CHECK (age < 1000000), first TEXT, last TEXT); INSERT INTO new SELECT id, age, first, last FROM person; DROP TABLE person; ALTER TABLE new RENAME TO person;" >migrations/0003-age.sql &&
	ddb-migrate plan && test_expect_code 1 ddb-migrate plan --rows 2>err && cat err && grep "2 rows of person do not fit .*: NOT NULL constraint failed: person.age, for 500, 600" err &&
	test_expect_code 1 ddb-migrate start 2>err && cat err && grep "2 rows of person do not fit .*: NOT NULL constraint failed: person.age, for 500, 600" err &&
	ddb-route -c "INSERT INTO person (id) VALUES (50000); UPDATE person SET age = 0 WHERE age IS NULL" && ddb-migrate start &&
	test_expect_code 1 ddb-route -c "UPDATE person SET age = NULL WHERE id = 500" && ddb-migrate finish
'

# As Django writes it for SQLite.
test_expect_success 'a new column with a foreign key is served beside the schema that knows nothing of it' '
	ddb-route -c "CREATE TABLE pet (id INTEGER PRIMARY KEY, name TEXT, town INT); CREATE TABLE town (id INTEGER PRIMARY KEY); INSERT INTO town VALUES (1), (2); INSERT INTO pet VALUES (1, '\''Rex'\'', 1), (2, '\''Tom'\'', 7)" &&
	cat >migrations/0004-owner.sql <<-\EOF &&
	CREATE TABLE "new__pet" ("id" integer NOT NULL PRIMARY KEY, "name" text, "town" int, "owner_id" integer NULL REFERENCES "person" ("id") DEFERRABLE INITIALLY DEFERRED);
	INSERT INTO "new__pet" ("id", "name", "town", "owner_id") SELECT "id", "name", "town", NULL FROM "pet";
	DROP TABLE "pet";
	ALTER TABLE "new__pet" RENAME TO "pet";
	CREATE INDEX "pet_owner_id" ON "pet" ("owner_id");
	CREATE TABLE "visit" ("id" integer NOT NULL PRIMARY KEY, "pet_id" integer NOT NULL REFERENCES "pet" ("id") DEFERRABLE INITIALLY DEFERRED);
	EOF
	ddb-migrate start && ddb-route --migration 0004-owner -c "UPDATE pet SET owner_id = 1000 WHERE id = 1; INSERT INTO visit VALUES (1, 1)" &&
	test_expect_code 1 ddb-route --migration 0003-age -c "DELETE FROM person WHERE id = 1000" 2>err && cat err && grep "FOREIGN KEY constraint failed.*table person has no row with id 1000, which pet refers to" err &&
	test_expect_code 1 ddb-route --migration 0003-age -c "DELETE FROM pet WHERE id = 1" && ddb-route --migration 0003-age -c "DELETE FROM person WHERE id = 1001; UPDATE pet SET name = '\''Max'\'' WHERE id = 1" &&
	test "$(ddb-route --no-header --migration 0004-owner -c "SELECT name, owner_id FROM pet WHERE id = 1; PRAGMA foreign_key_check")" = "Max	1000" && ddb-migrate finish
'

test_expect_success 'rows that refer to nothing are named, and nobody is refused before they are mended' '
	cat >migrations/0005-town.sql <<-\EOF &&
	CREATE TABLE "new_pet" ("id" INTEGER NOT NULL PRIMARY KEY, "name" TEXT, "town" INT, "owner_id" integer REFERENCES "person" ("id"), CONSTRAINT "pet_town_fkey" FOREIGN KEY ("town") REFERENCES "town" ("id") ON DELETE SET NULL ON UPDATE CASCADE);
	INSERT INTO "new_pet" ("id", "name", "town", "owner_id") SELECT "id", "name", "town", "owner_id" FROM "pet";
	DROP TABLE "pet";
	ALTER TABLE "new_pet" RENAME TO "pet";
	EOF
	test_expect_code 1 ddb-migrate plan --rows 2>err && cat err && grep "1 row of pet does not fit .*: town has no row with id 7, for 2" err &&
	test_expect_code 1 ddb-migrate start 2>err && cat err && grep "1 row of pet does not fit .*: town has no row with id 7, for 2" err &&
	ddb-route -c "INSERT INTO pet VALUES (3, '\''Kim'\'', 8, NULL); DELETE FROM pet WHERE id = 3; UPDATE pet SET town = 2 WHERE id = 2" && ddb-migrate start &&
	test_expect_code 1 ddb-route -c "DELETE FROM town WHERE id = 2" && ddb-route --migration 0005-town -c "DELETE FROM town WHERE id = 2" && ddb-migrate finish &&
	test "$(ddb-route --no-header -c "SELECT count(*) FROM pet WHERE town IS NULL")" = 1 && cluster_down
'

test_done
