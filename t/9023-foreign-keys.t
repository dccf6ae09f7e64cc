#!/bin/sh
# Foreign keys that cascade, triggers that count, and unique columns: alone as in sqlite3, to the last error; and while gateways change
# the same few rows at the same time, never a row that breaks a rule.
test_seconds=600
. t/lib/tap.sh
. "$top/t/lib/cluster.sh"

schema="CREATE TABLE parent (id INTEGER PRIMARY KEY, code INT UNIQUE, children INT DEFAULT 0);
CREATE TABLE child (id INTEGER PRIMARY KEY, p INT NOT NULL REFERENCES parent ON DELETE CASCADE, q INT REFERENCES parent(code) ON DELETE SET NULL);
CREATE INDEX child_p ON child (p);
CREATE TRIGGER born AFTER INSERT ON child BEGIN UPDATE parent SET children = children + 1 WHERE id = new.p; END;
CREATE TRIGGER gone AFTER DELETE ON child BEGIN UPDATE parent SET children = children - 1 WHERE id = old.p; END;
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 40) INSERT INTO parent (id, code) SELECT i, 10 * i FROM n;"

# Random statements, a line each.
statements() {
	awk -v seed="$1" -v lines="$2" 'BEGIN {
		srand(seed)
		while (lines-- > 0) {
			p = int(rand() * 40) + 1; q = 10 * (int(rand() * 40) + 1); id = int(rand() * 500) + 1; kind = rand()
			if (kind < .5) printf "INSERT INTO child VALUES (%d, %d, %d);\n", id, p, q
			else if (kind < .6) printf "DELETE FROM child WHERE id = %d;\n", id
			else if (kind < .7) printf "DELETE FROM parent WHERE id = %d;\n", p
			else if (kind < .9) printf "INSERT OR IGNORE INTO parent (id, code) VALUES (%d, %d);\n", p, q
			else if (kind < .95) printf "UPDATE parent SET code = %d WHERE id = %d;\n", q, p
			else printf "BEGIN;\nDELETE FROM child WHERE p = %d;\nINSERT INTO child VALUES (%d, %d, NULL);\nCOMMIT;\n", p, id, p
		}
	}'
}
all_rows="SELECT * FROM parent ORDER BY id; SELECT * FROM child ORDER BY id;"

test_expect_success 'one at a time: the same rows and as many errors as sqlite3' '
	for seed in 1 2 3; do
		statements "$seed" 2000 >random.sql && rm -rf own lite.db &&
		{ echo ".bail off"; echo "$schema"; cat random.sql; echo "$all_rows"; } | ddb-route --data own --list --no-header >actual 2>errors;
		{ echo "PRAGMA foreign_keys = ON;"; echo "$schema"; cat random.sql; echo "$all_rows"; } | sqlite3 lite.db >expected 2>lite_errors;
		test_cmp expected actual && test "$(wc -l <expected)" -gt 20 && test "$(wc -l <errors)" -eq "$(wc -l <lite_errors)" || return
	done
'

test_set_up 'a cluster' 'cluster_up && ddb-route -c "$schema" && ddb-split at parent 20 && ddb-split at child 250'

test_expect_success 'four sessions at the same time, two of them under snapshot isolation' '
	for writer in 1 2 3 4; do
		{
			echo ".bail off" && if test "$writer" -gt 2; then echo "PRAGMA transaction_isolation = snapshot;"; fi && statements "$writer" 100000
		} >"$writer.sql" && test_start "writer-$writer" sh -c "exec ddb-route --timeout 20s <$writer.sql" || return
	done && sleep 12 || return
	for writer in 1 2 3 4; do test_stop "writer-$writer"; done; cat writer-*.err >errors;
	! grep -vE "constraint failed|restart the transaction|deadlock detected|interrupted|ends inside a transaction|no transaction is active" errors
'

test_expect_success 'every row keeps to every rule' '
	ddb-route --no-header -c "PRAGMA foreign_key_check; PRAGMA integrity_check;
		SELECT id, children FROM parent WHERE children <> (SELECT count(*) FROM child WHERE p = parent.id);
		SELECT code FROM parent GROUP BY code HAVING count(*) > 1" >found && cat found && test "$(cat found)" = ok &&
	test "$(ddb-route --no-header -c "SELECT count(*) FROM child")" -gt 0 && cluster_down
'

test_done
