#!/bin/sh
# Roles, grants and policies go by id and belong to their transaction, in all databases, as in a real PostgreSQL (SE19, SC23).
test_seconds=1800
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"
. "$top/t/lib/pg.sh"
. "$top/t/lib/postgresql.sh"

# ask DATABASE ROLE STATEMENT
ask() { sql --dbname="$1" --username="$2" --no-align --tuples-only --command="$3"; }

test_set_up 'both servers' 'postgresql_up C && pg_up pg --data db'

test_expect_success 'random histories with rollbacks and awkward names' '
	/usr/bin/python3 -B "$top/t/dependents/rights.py" user=ddb "$postgresql" 80 $(seq "$(test_size 4 20)") >differences &&
	test_cmp /dev/null differences
'

test_expect_success 'a policy follows a role that is renamed from another database, and keeps it from being dropped' '
	answer "CREATE DATABASE shop" &&
	ask shop tester "CREATE ROLE guest LOGIN; CREATE TABLE page (n int); INSERT INTO page VALUES (1), (2); GRANT SELECT ON page TO PUBLIC;
		ALTER TABLE page ENABLE ROW LEVEL SECURITY; CREATE POLICY one ON page TO guest USING (n = 1)" &&
	answer "ALTER ROLE guest RENAME TO visitor; CREATE ROLE guest LOGIN" &&
	test "$(ask shop visitor "TABLE page"),$(ask shop guest "TABLE page")" = 1, &&
	pg_dump shop | grep "CREATE POLICY one .* TO visitor " &&
	test_expect_code 1 answer "DROP ROLE visitor" 2>err && grep "policy one on table page in database shop" err
'

test_expect_success 'a rollback undoes settings and the owner of a database' '
	answer "BEGIN; CREATE ROLE late LOGIN; ALTER ROLE late SET lock_timeout = 7; ALTER DATABASE shop OWNER TO guest; ROLLBACK" &&
	answer "SET ddb.strict = on; DROP ROLE guest; CREATE ROLE late LOGIN" && test "$(ask shop late "SHOW lock_timeout")" = 0 &&
	answer "ALTER ROLE late SET lock_timeout = 7; ALTER ROLE late RENAME TO later; ALTER DATABASE shop OWNER TO later" &&
	test "$(ask shop later "SHOW lock_timeout")" = 7ms &&
	test_expect_code 1 answer "SET ddb.strict = on; DROP ROLE later" 2>err && grep "owner of the database" err
'
test_done
