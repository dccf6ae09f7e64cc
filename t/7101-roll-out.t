#!/bin/sh
# ddb-migrate in phases: two releases of an application go on, each with its own schema, until the old one is closed.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

# Starts a release, each of whose statements has to succeed. Only the long run sends them as fast as they go.
start_release() { # NAME SEED MIGRATION COLUMN
	perl -e '
		my ($seed, $name, $pause) = @ARGV;
		srand $seed;
		$| = 1;
		for (my $i = 0; ; $i++) {
			my $id = int(rand 500) + 1;
			my @kinds = ("INSERT INTO account (id, $name) VALUES ($id, $i) ON CONFLICT DO UPDATE SET $name = excluded.$name",
				"UPDATE account SET $name = $name + 1 WHERE id = $id", "DELETE FROM account WHERE id = $id");
			print "$kinds[$i % 3];\n", $i == 2 ? "SELECT 1;\n" : "" or last;
			select undef, undef, undef, $pause;
		}' "$2" "$4" "$(test_size 0.02 0)" | ddb-route --timeout 60s --migration "$3" >"$1.out" 2>"$1.err" &
	echo $! >"$1.pid" && test_within 30 test -s "$1.out"
}

test_set_up 'a cluster' 'cluster_up'

test_expect_success 'a first migration is done' '
	mkdir migrations &&
	echo "CREATE TABLE account (id INTEGER PRIMARY KEY, amount INT, town TEXT DEFAULT '\'\''); CREATE INDEX by_amount ON account (amount);" >migrations/0001-base.sql &&
	ddb-migrate start --finish >out && grep "0001-base.*done" out && ddb-migrate list | grep 0001-base &&
	ddb-route -c "INSERT INTO account (id, amount) SELECT value, value FROM generate_series(1, 500)"
'

test_expect_success 'both schemas are served while the old release works' '
	start_release old 1 0001-base amount &&
	cat >migrations/0002-cents.sql <<-\EOF &&
	ALTER TABLE account RENAME COLUMN amount TO cents;
	ALTER TABLE account ADD COLUMN currency TEXT DEFAULT '\''EUR'\'';
	ALTER TABLE account DROP COLUMN town;
	CREATE INDEX by_currency ON account (currency, cents);
	EOF
	ddb-migrate start >out && cat out && grep "0002-cents" out && ddb-migrate status | grep "read new" &&
	start_release new 2 0002-cents cents &&
	ddb-route -c "SELECT town, amount FROM account LIMIT 1" && ddb-route --migration 0002-cents -c "SELECT currency, cents FROM account LIMIT 1"
'

test_expect_success 'who does not say follows its gateway' '
	ddb-migrate advance 100% | grep all && ddb-route -c "SELECT cents FROM account LIMIT 1" &&
	ddb-migrate advance 0% | grep none && ddb-route -c "SELECT amount FROM account LIMIT 1"
'

test_expect_success 'a share that turns out worse is taken back, with the reason' '
	{ echo ".bail off"; yes "SELECT town FROM account LIMIT 1;" | head -n 1000000; } >towns.sql && test_start towns sh -c "exec ddb-route <towns.sql" &&
	test_within 30 test -s towns.out &&
	test_expect_code 1 ddb-migrate advance 100% --watch 20s 2>err && cat err && grep "no such column: town, for SELECT town FROM account" err &&
	ddb-migrate status | grep none && ddb-route -c "SELECT amount FROM account LIMIT 1" && ddb-migrate advance 0% --watch 2s && { test_stop towns; true; }
'

test_expect_success 'PostgreSQL clients say it by a setting' '
	if ! command -v psql; then return 0; fi
	test_start pg ddb-route --pg "unix:$PWD/.s.PGSQL.5432" --log pg.log && test_within 30 grep -q "serves PostgreSQL" pg.log &&
	echo "SELECT amount FROM account LIMIT 1; SET ddb.migration = '\''0002-cents'\''; SELECT cents FROM account LIMIT 1; BEGIN; SELECT currency FROM account LIMIT 1; COMMIT; RESET ddb.migration; SELECT town FROM account LIMIT 1;" |
	PGHOST=$PWD PGPORT=5432 psql --no-psqlrc --set=ON_ERROR_STOP=1 -At &&
	PGOPTIONS="-c ddb.migration=0002-cents" psql -h "$PWD" -p 5432 -XAt -c "SELECT cents FROM account LIMIT 1" >first && grep -x "[0-9-][0-9]*" first && test_stop pg
'

test_expect_success 'neither release has met an error, and all rows and entries fit together, on both sides' '
	{ test_stop old; test_stop new; cat old.err new.err; } &&
	! grep -vE "interrupted|ends inside" old.err && ! grep -vE "interrupted|ends inside" new.err &&
	for migration in 0001-base 0002-cents; do test "$(ddb-route --no-header --migration $migration -c "PRAGMA integrity_check")" = ok || return; done
'

test_expect_success 'a plain change of what is being migrated waits, and says for what' '
	test_expect_code 75 ddb-route -c "ALTER TABLE account ADD COLUMN x" 2>err && cat err && grep "migration 0002-cents" err && ddb-route -c "CREATE TABLE apart (a)"
'

# Gateways publish in the background which schemas their clients name.
is_asked_for() {
	ddb-oracle get --prefix clients/ | grep -a ^clients/
}

test_expect_success 'a schema that somebody asks for by name is not closed by the way' '
	test_within 30 eval "! is_asked_for" &&
	mkfifo ask && { ddb-route --migration 0001-base <ask >asked 2>&1 & } && asker=$! && exec 9>ask && echo "SELECT amount FROM account LIMIT 1;" >&9 &&
	test_within 10 test -s asked && test_within 30 is_asked_for &&
	test_expect_code 77 ddb-migrate finish 2>err && cat err && grep "0001-base" err && exec 9>&- && wait "$asker"
'

test_expect_success 'the old schema is closed, and says since when to whom' '
	test_within 30 eval "! is_asked_for" &&
	ddb-migrate finish | grep "done" && ddb-route -c "SELECT currency FROM account LIMIT 1" && test -z "$(ddb-migrate status --no-header)" &&
	test "$(ddb-route --no-header -c "PRAGMA integrity_check")" = ok && ddb-route --migration 0002-cents -c "SELECT 1"
'

rows=$(test_size 20000 60000)
test_expect_success 'killed amid the work, it is gone on with, or taken back' '
	ddb-route -c "INSERT INTO account (id, cents) SELECT value, value % 1000 FROM generate_series(1000, $rows)" &&
	echo "CREATE INDEX by_cents ON account (cents, id); ALTER TABLE account RENAME TO accounts;" >migrations/0003-index.sql &&
	test_start worker ddb-migrate start && sleep 0.3 || return
	kill -KILL "$(cat worker.pid)"; wait "$(cat worker.pid)"; rm -f worker.pid
	ddb-migrate start && ddb-route --migration 0003-index -c "SELECT count(*) FROM accounts WHERE cents = 7" && ddb-migrate abort | grep aborted &&
	ddb-route -c "SELECT count(*) FROM account" && ddb-migrate start --finish | grep "done" && test "$(ddb-route --no-header -c "PRAGMA integrity_check")" = ok
'

test_expect_success 'new tables have their rows before anybody reads them' '
	cat >migrations/0004-kinds.sql <<-\EOF &&
	CREATE TABLE kind (id INTEGER PRIMARY KEY, name TEXT);
	INSERT INTO kind VALUES (1, '\''old'\''), (2, '\''new'\'');
	ALTER TABLE accounts ADD COLUMN kind INT REFERENCES kind(id);
	UPDATE accounts SET kind = 1 + (id % 2);
	EOF
	ddb-migrate start && ! ddb-route -c "SELECT * FROM kind" && test "$(ddb-route --no-header --migration 0004-kinds -c "SELECT count(*) FROM kind")" = 2 &&
	ddb-migrate finish | grep "done" && test "$(ddb-route --no-header -c "SELECT count(*) FROM accounts JOIN kind ON kind.id = kind WHERE accounts.id % 2 = 1 AND kind.name = '\''new'\''")" -gt $((rows / 3)) &&
	ddb-migrate start 2>err && grep "all migrations are done" err
'

test_expect_success 'what two schemas cannot share goes in one go, whole or not at all' '
	ddb-route -c "CREATE TABLE word (word TEXT PRIMARY KEY, n INT NOT NULL); INSERT INTO word VALUES ('\''a'\'', 1)" &&
	echo "ALTER TABLE word DROP COLUMN n;" >migrations/0005-words.sql &&
	test_expect_code 77 ddb-migrate start 2>err && cat err && grep -e "--finish" err && ddb-route -c "SELECT n FROM word" &&
	ddb-migrate start --finish | grep "done" && ! ddb-route -c "SELECT n FROM word" && ddb-route -c "SELECT word FROM word"
'

test_expect_success 'what is done is taken back by its part down, and done again' '
	printf -- "-- migrate:up\nALTER TABLE accounts ADD COLUMN extra INT DEFAULT 3;\n-- migrate:down\nALTER TABLE accounts DROP COLUMN extra;\n" >migrations/0006-extra.sql &&
	for time in 1 2; do
		ddb-migrate start --finish | grep "done" && ddb-route -c "SELECT extra FROM accounts LIMIT 1" &&
		ddb-migrate revert 0006-extra && ddb-migrate pause && ddb-migrate status | grep paused && ddb-migrate resume && ddb-migrate run && ddb-migrate wait &&
		ddb-migrate finish && ! ddb-route -c "SELECT extra FROM accounts LIMIT 1" && ! ddb-migrate list | grep extra || return
	done && rm migrations/0006-extra.sql
'

test_expect_success 'a new database begins with its migrations' '
	ddb-migrate start --finish --data new migrations/0001-base.sql && ddb-route --data new -c "SELECT count(*) FROM account"
'

test_expect_success 'what rows forbid leaves everything as it was' '
	echo "CREATE UNIQUE INDEX one_currency ON accounts (currency);" >migrations/0007-unique.sql &&
	test_expect_code 1 ddb-migrate start 2>err && cat err && grep "UNIQUE constraint failed" err && ddb-migrate abort && ddb-route -c "SELECT count(*) FROM accounts" && cluster_down
'

test_done
