#!/bin/sh
# ddb-migrate and ddb-split work in any database, and migrations over many databases resume.
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"

ask() { # DATABASE SQL
	ddb-route --no-header --database "$1" -c "$2"
}
# The last migration and its phase in each shop, on one line.
phases() {
	ddb-migrate status --databases 'shop_*' --no-header | sort | cut -f 2,3 | tr '\t' ' ' | paste -sd ,
}
rules() {
	ddb-split place --no-header "$@" | cut -f 1 | paste -sd ' '
}

mkdir migrations
cat >migrations/1.sql <<'END'
CREATE TABLE item (id INTEGER PRIMARY KEY, code INT, name TEXT);
CREATE INDEX by_name ON item (name COLLATE NOCASE, code DESC);
CREATE INDEX by_length ON item (length(name));
INSERT INTO item VALUES (1, 1, 'tea');
END
cat >schema.sql <<'END'
CREATE TABLE companies (id INTEGER PRIMARY KEY);
CREATE TABLE users (id INTEGER PRIMARY KEY, companyId INT, mail TEXT);
CREATE UNIQUE INDEX users_mail ON users (mail);
CREATE TABLE project (owner INT REFERENCES companies, n INT, user_id INT, PRIMARY KEY (owner, n));
CREATE TABLE task (o INT, p INT, n INT, PRIMARY KEY (o, p, n), FOREIGN KEY (o, p) REFERENCES project);
CREATE TABLE country (id INTEGER PRIMARY KEY, company_id TEXT);
CREATE TABLE reading (device TEXT, n INT, PRIMARY KEY (device, n));
CREATE TABLE alarm (device TEXT, n INT);
END

test_set_up 'a cluster' 'cluster_up -m 1 -n 1 && pg_up'

test_expect_success 'one database is migrated, and no other' '
	printf "CREATE DATABASE %s;\n" shop_1 shop_2 shop_3 other | sql &&
	ddb-migrate start --finish --database shop_1 && test "$(ask shop_1 "SELECT name FROM item")" = tea &&
	test "$(ddb-migrate list --no-header --database shop_1 | cut -f 2)" = 1 && test -z "$(ddb-migrate list --no-header)" &&
	ddb-migrate plan --database shop_1 2>&1 | grep "nothing to do" && ddb-migrate plan --database shop_2 | grep item
'

test_expect_success 'an unknown name is refused, and stays free' '
	for command in "ddb-migrate start" "ddb-migrate list" "ddb-migrate plan" "ddb-split list" "ddb-split advise"; do
		test_expect_code 1 $command --database typo 2>err && grep "there is no database typo" err || return 1
	done &&
	test_expect_code 1 ddb-migrate start --databases "typo*" && test_expect_code 64 ddb-migrate start --databases a --database b &&
	sql -c "CREATE DATABASE typo"
'

test_expect_success 'plan, list and a dry run take a pattern, and change nothing' '
	test "$(ddb-migrate plan --databases "shop_*" | cut -f 1 | uniq | xargs)" = "database shop_2 shop_3" &&
	ddb-migrate baseline --dry-run --force --through 1 --databases "shop_*" | grep "^shop_3	1	done" &&
	test "$(ddb-migrate list --no-header --databases "shop_*" | cut -f 1,3 | xargs)" = "shop_1 1" &&
	echo "ALTER TABLE item ADD COLUMN price INT;" >9.sql && cp migrations/1.sql . && ask other "CREATE TABLE item (a)" &&
	ask typo "CREATE TABLE item (a)" && test_expect_code 65 ddb-migrate plan --databases "*" 1.sql 9.sql >out 2>err &&
	grep "failed: other typo$" err && grep "^shop_1.*item.price" out && ask other "DROP TABLE item"
'

test_expect_success 'all that match are migrated, each once' '
	ddb-migrate start --finish --databases "shop_*" && test "$(phases)" = "1 done,1 done,1 done" &&
	test "$(ask shop_3 "SELECT count(*) FROM item")" = 1 && test_expect_code 1 ask other "SELECT * FROM item"
'

test_expect_success 'a failure stops the run, and the same command resumes it' '
	echo "CREATE UNIQUE INDEX by_code ON item (code);" >migrations/2.sql && ask shop_2 "INSERT INTO item VALUES (2, 1, NULL)" &&
	! ddb-migrate start --databases "shop_*" --jobs 1 2>err && grep "1 of 3 databases failed, and 1 were not begun.*shop_2" err &&
	phases | grep "^2 read new,.*,1 done$" &&
	! ddb-migrate start --databases "shop_*" --jobs 1 --keep-going && phases | grep ",2 read new$" &&
	ask shop_2 "DELETE FROM item WHERE id = 2" && ddb-migrate start --databases "shop_*" &&
	ddb-migrate finish --database shop_2 && ddb-migrate finish --databases "shop_*" && test "$(phases)" = "2 done,2 done,2 done"
'

test_expect_success 'a migration in one transaction runs in each database, also at the same time' '
	printf "CREATE TABLE big (a); INSERT INTO big VALUES (length(\047%0300000d\047));" 0 >migrations/3.sql &&
	ddb-migrate start --finish --databases "shop_*" &&
	for shop in 1 2 3; do test "$(ask shop_$shop "SELECT a FROM big")" = 300000 || return 1; done
'

# The command of --while runs before each database, so that the kill comes at the second.
test_expect_long 'a killed run is resumed' '
	echo "CREATE INDEX by_both ON item (code, name);" >migrations/4.sql &&
	test_start killed ddb-migrate start --finish --databases "shop_*" --jobs 1 --while "! grep -q shop_1 killed.out || kill -9 \$(cat killed.pid)" &&
	test_within 120 test_gone "$(cat killed.pid)" && test "$(phases)" = "4 done,3 done,3 done" &&
	ddb-migrate start --finish --databases "shop_*" && test "$(phases)" = "4 done,4 done,4 done"
'

test_expect_success 'tables and indexes of a database are split by their names' '
	ddb-split at --database shop_2 item 5 && ddb-split at --database shop_2 item.by_name "('\''M'\'', 7)" &&
	ddb-split at --database shop_2 item.by_length 4 && ddb-split list --no-header | cut -f 2,3 | tr "\t" " " >starts &&
	printf "%s\n" " " "shop_2:item 5" "shop_2:item.by_name ('\''m'\'', 7)" "shop_2:item.by_length 4" | test_cmp - starts &&
	test "$(ddb-split list --no-header --database shop_3 | wc -l)" = 1 &&
	ddb-split where --database shop_2 item.by_length 9 | grep "	item.by_length 4	" &&
	test_expect_code 1 ddb-split at item 5 && test_expect_code 1 ddb-split at --database shop_2 item.none 5
'

test_expect_success 'rules are dropped with their table, and with their database' '
	for shop in 1 2 3; do ddb-split place --database shop_$shop item --region eu || return 1; done &&
	test "$(rules)" = "shop_1:item shop_2:item shop_3:item" && test "$(rules --database shop_2)" = item &&
	ask shop_1 "DROP TABLE item" && sql -c "DROP DATABASE shop_2" && test "$(rules)" = shop_3:item && ddb-split list
'

test_expect_success 'advice follows foreign keys and names, and lists what stays outside' '
	ddb-route --database other schema.sql && ddb-split advise --database other --no-header >advice &&
	cut -f 5,6 advice | tr -d "\"\047" | tr "\t" "|" >groups && cat >expected <<-\END &&
	key of users, users_mail|PRAGMA group_tables = by_companies(companies.id, users.companyId, project.owner, task.o);
	|PRAGMA group_tables = by_device(reading.device, alarm.device);
	END
	test_cmp expected groups && ask other "$(cut -f 6 advice)" && ddb-split advise --database other 2>&1 | grep "no tables outside groups"
'

test_done
