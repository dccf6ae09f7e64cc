// The same statements on stock SQLite and on a session: rows, error texts, changes() and last_insert_rowid() agree.

#include <doctest/doctest.h>
#include <sqlite3.h>

#include "database.hpp"
#include "env/random.hpp"
#include "sql/parse/statement.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

/// Of several violations at once each engine may name another.
std::string unnamed(std::string out) {
  const size_t at = out.find("UNIQUE constraint failed");
  return at == out.npos ? out : out.substr(0, at) + "UNIQUE\n";
}

enum class Rowids { same, may_have_gaps };  // a failed INSERT does not give back the rowids it drew

/// Compares after every statement; stops at the first difference. Counts of a failed statement are left aside: SQLite
/// counts what its triggers had done.
void same(std::string_view text, Rowids rowids = Rowids::same) {
  Database database;
  Stock stock;
  const auto session = database.session();
  sql::StatementSplitter splitter;
  splitter.feed(text);
  std::string_view statement;
  while (splitter.next(statement)) {
    CAPTURE(std::string{statement});
    const int64_t total = session->total_changes();
    const int64_t stock_total = stock.total_changes();
    const std::string expected = stock.run(statement);
    const std::string got = run(*session, statement);
    REQUIRE((rowids == Rowids::same ? got : unnamed(got)) == (rowids == Rowids::same ? expected : unnamed(expected)));
    REQUIRE(session->in_transaction() == !sqlite3_get_autocommit(stock.get()));
    REQUIRE(session->changes() == stock.changes());
    if (expected.starts_with("Error")) continue;
    REQUIRE(session->total_changes() - total == stock.total_changes() - stock_total);
    const bool insert = statement.find("INSERT") < 3;
    if (insert && rowids == Rowids::same) REQUIRE(session->last_insert_rowid() == stock.last_insert_rowid());
  }
  CHECK(sql::is_blank(splitter.rest()));
}

}  // namespace

TEST_CASE("INSERT: forms, defaults, affinities, rowids") {
  same(R"(
CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT DEFAULT 'd', c REAL, d NUMERIC, e BLOB, f);
INSERT INTO t VALUES(1, 2, 3, '4.0', 5, '6');
INSERT INTO t(b) VALUES('x'), (NULL), (12);
INSERT INTO t DEFAULT VALUES;
INSERT INTO t(c, a) VALUES('1e2', '77');
INSERT INTO t VALUES(NULL, x'616263', 'abc', 1e400, -0.0, 9223372036854775808);
INSERT INTO t(a, b) VALUES(-5, 'neg'), (NULL, 'after');
INSERT INTO t(rowid, b) VALUES(200, 'r'), (NULL, 's');
INSERT INTO t(_rowid_, b) VALUES((SELECT max(a) + 10 FROM t), 'q');
SELECT *, typeof(a), typeof(b), typeof(c), typeof(d), typeof(e), typeof(f) FROM t ORDER BY a;
INSERT INTO t(a) VALUES('abc');
INSERT INTO t(a, b) VALUES(1);
INSERT INTO t VALUES(1, 2);
INSERT INTO t(nope) VALUES(1);
INSERT INTO nope VALUES(1);
INSERT INTO t(b) SELECT b || '!' FROM t WHERE a < 5;
INSERT INTO t SELECT a + 1000, b, c, d, e, f FROM t ORDER BY a DESC LIMIT 3;
WITH x(v) AS (VALUES ('w1'), ('w2')) INSERT INTO t(b) SELECT v FROM x;
INSERT INTO t(b) WITH x(v) AS (VALUES ('y1'), ('y2')) SELECT v FROM x;
INSERT INTO t(b) VALUES((SELECT count(*) FROM t)), ((SELECT count(*) FROM t));
SELECT a, b FROM t ORDER BY a;
CREATE TABLE n(x, y DEFAULT (1 + 2), z INT NOT NULL);
INSERT INTO n(z) VALUES(1), (2);
INSERT INTO n VALUES(1, 2, NULL);
INSERT INTO n(x) VALUES(1);
INSERT INTO n(oid, z) VALUES(50, 3);
INSERT INTO n(z) VALUES(4);
SELECT rowid, * FROM n;
INSERT INTO main.n(z) VALUES(5);
INSERT INTO other.n(z) VALUES(5);
INSERT INTO n(z) VALUES(1, 2), (3);
)");
}

TEST_CASE("a DEFAULT may be a name, or end in a line comment") {
  same(R"(
PRAGMA foreign_keys = ON;
CREATE TABLE p(a PRIMARY KEY);
INSERT INTO p VALUES('a'), (1), (4), (5);
CREATE TABLE t(a PRIMARY KEY, b DEFAULT a REFERENCES p ON DELETE SET DEFAULT, c DEFAULT (4 -- four
) REFERENCES p ON DELETE SET DEFAULT, d NOT NULL UNIQUE DEFAULT [x]);
INSERT INTO t VALUES(1, 5, 5, 'x');
DELETE FROM p WHERE a = 5;
SELECT * FROM t;
INSERT OR REPLACE INTO t(a, d) VALUES(2, NULL);
ALTER TABLE t ADD e DEFAULT (3 -- three
);
ALTER TABLE t ADD f DEFAULT '--';
SELECT * FROM t;
)", Rowids::may_have_gaps);
}

TEST_CASE("a file's byte order mark is white space") {
  same("\xef\xbb\xbf" "CREATE TABLE item(a);\nINSERT INTO item VALUES(1);\n\xef\xbb\xbfSELECT * FROM item;");
}

TEST_CASE("INSERT: what happens on conflict") {
  same(R"(
CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT UNIQUE, c);
INSERT INTO t VALUES(1, 'one', 1), (2, 'two', 2), (3, 'three', 3);
INSERT INTO t VALUES(2, 'x', 9);
INSERT INTO t VALUES(9, 'two', 9);
INSERT INTO t VALUES(10, 'ten', 1), (11, 'one', 1);
SELECT * FROM t ORDER BY a;
INSERT OR IGNORE INTO t VALUES(2, 'x', 9), (20, 'twenty', 20), (21, 'one', 1);
SELECT * FROM t ORDER BY a;
INSERT OR REPLACE INTO t VALUES(1, 'two', 'both');
REPLACE INTO t VALUES(30, 'thirty', 0), (3, 'thirty', 1);
SELECT * FROM t ORDER BY a;
INSERT OR FAIL INTO t VALUES(40, 'forty', 0), (41, 'forty', 1), (42, 'x', 1);
SELECT * FROM t ORDER BY a;
INSERT INTO t VALUES(1, 'n', 5) ON CONFLICT(a) DO UPDATE SET c = c || excluded.c, b = t.b || excluded.b;
INSERT INTO t VALUES(99, 'forty', 5) ON CONFLICT(b) DO UPDATE SET c = 'up' WHERE excluded.a > 50;
INSERT INTO t VALUES(98, 'forty', 6) ON CONFLICT(a) DO NOTHING;
INSERT INTO t VALUES(97, 'forty', 6) ON CONFLICT DO NOTHING;
INSERT INTO t SELECT a, b || 'z', c FROM t WHERE true ON CONFLICT(a) DO UPDATE SET b = excluded.b RETURNING a, b;
INSERT INTO t AS x VALUES(1, 'q', 7) ON CONFLICT(a) DO UPDATE SET c = x.c + 1 RETURNING *;
INSERT INTO t VALUES(50, 'a', 1), (51, 'b', 1), (50, 'c', 2) ON CONFLICT(a) DO UPDATE SET c = c + 10;
SELECT * FROM t ORDER BY a;
INSERT INTO t VALUES(1, 'n', 5) ON CONFLICT(c) DO NOTHING;
BEGIN;
INSERT INTO t VALUES(60, 'in', 0);
INSERT OR ROLLBACK INTO t VALUES(61, 'in', 0);
SELECT count(*) FROM t WHERE a = 60;
INSERT OR FAIL INTO t VALUES(70, 'seventy', 0), (71, 'one', 1) ON CONFLICT(b) DO UPDATE SET a = 2;
SELECT count(*) FROM t WHERE a = 70;
CREATE TABLE filled(a INT DEFAULT 6 PRIMARY KEY, b) WITHOUT ROWID;
REPLACE INTO filled VALUES(3, 'three'), (6, 'six');
UPDATE OR REPLACE filled SET a = NULL WHERE a = 3;
REPLACE INTO filled VALUES(NULL, 'new');
SELECT * FROM filled;
CREATE TABLE strict(a INT) STRICT;
INSERT INTO strict VALUES(abs(-1)), (lower('X'));
CREATE TABLE u(k UNIQUE ON CONFLICT REPLACE, v, w UNIQUE ON CONFLICT IGNORE);
INSERT INTO u VALUES(1, 'a', 1), (1, 'b', 2), (2, 'c', 2);
INSERT INTO u VALUES(NULL, 'n', 7), (NULL, 'm', 8);
SELECT * FROM u ORDER BY v;
)",
       Rowids::may_have_gaps);
}

TEST_CASE("UPDATE and DELETE") {
  same(R"(
CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT, c INT);
CREATE INDEX tb ON t(b);
CREATE UNIQUE INDEX tc ON t(c);
INSERT INTO t VALUES(1, 'one', 10), (2, 'two', 20), (3, 'three', 30), (4, 'four', NULL), (5, 'five', NULL);
UPDATE t SET b = b || '!' WHERE a IN (1, 3) RETURNING a, b, t.c + 1;
UPDATE t SET a = a + 10 WHERE a > 3;
UPDATE t SET a = 1 WHERE a = 2;
UPDATE t SET c = 10 WHERE a = 2;
UPDATE t SET c = c + 5;
UPDATE t SET a = a - 1;
SELECT * FROM t ORDER BY a;
UPDATE OR REPLACE t SET c = 15 WHERE a = 1;
UPDATE OR IGNORE t SET c = 15;
SELECT * FROM t ORDER BY a;
UPDATE t AS x SET b = (SELECT count(*) FROM t WHERE a < x.a);
SELECT * FROM t ORDER BY a;
CREATE TABLE s(k, v);
INSERT INTO s VALUES(1, 'from1'), (13, 'from13');
UPDATE t SET b = s.v FROM s WHERE t.a = s.k;
UPDATE t SET b = b || m FROM (SELECT max(v) AS m FROM s) WHERE t.b LIKE 'f%';
UPDATE t SET (b, c) = (SELECT v, k FROM s WHERE k = t.a) WHERE a = 13;
SELECT * FROM t ORDER BY a;
CREATE TABLE one(c, a);
INSERT INTO one VALUES(100, 13);
CREATE TABLE two(c, w);
INSERT INTO two VALUES(100, 'matched'), (1, 'alone');
UPDATE t SET b = w FROM one RIGHT JOIN two ON one.c = two.c WHERE t.a = coalesce(one.a, two.c);
SELECT * FROM t ORDER BY a;
UPDATE t SET b = 'full ' || w FROM one FULL JOIN two USING(c) WHERE t.a = coalesce(one.a, two.c);
SELECT * FROM t ORDER BY a;
UPDATE t SET b = 'using ' || w FROM one JOIN two USING(c) WHERE t.a = one.a;
SELECT * FROM t ORDER BY a;
UPDATE t SET b = 'natural ' || w FROM one NATURAL JOIN two WHERE t.a = one.a;
SELECT * FROM t ORDER BY a;
UPDATE t SET b = 'first ' || w FROM one RIGHT JOIN two ON 0 WHERE t.a = two.c ORDER BY t.a LIMIT 1;
SELECT * FROM t ORDER BY a;
WITH w AS (SELECT 1 AS k) UPDATE t SET b = 'with' WHERE a IN (SELECT k FROM w);
UPDATE t SET b = 'lim' ORDER BY a DESC LIMIT 1;
CREATE TABLE queue(a INTEGER PRIMARY KEY, at);
INSERT INTO queue VALUES(1, 9), (2, 5), (3, 7), (4, 1);
UPDATE queue SET at = at + 100 ORDER BY at LIMIT 1;
DELETE FROM queue ORDER BY at DESC LIMIT 1 OFFSET 1;
WITH w AS (SELECT 5 AS x) DELETE FROM queue WHERE at >= (SELECT x FROM w) RETURNING a ORDER BY at LIMIT 1;
SELECT * FROM queue;
SELECT * FROM t ORDER BY a;
DELETE FROM t WHERE b = 'lim' RETURNING *;
DELETE FROM t WHERE a IN (SELECT k FROM s) RETURNING a;
DELETE FROM t ORDER BY a LIMIT 1 OFFSET 1;
SELECT * FROM t ORDER BY a;
WITH w AS (SELECT max(a) AS m FROM t) DELETE FROM t WHERE a = (SELECT m FROM w);
DELETE FROM t;
SELECT count(*) FROM t;
UPDATE t SET nope = 1;
UPDATE nope SET a = 1;
DELETE FROM t WHERE nope = 1;
DELETE FROM t WHERE t.b = 'x' AND main.t.a = 1;
UPDATE t NOT INDEXED SET b = 1 WHERE b = 2;
UPDATE t INDEXED BY nope SET b = 1 WHERE b = 2;
)");
}

TEST_CASE("constraints say what SQLite says") {
  same(R"(
CREATE TABLE t(a INT PRIMARY KEY, b TEXT NOT NULL CHECK(length(b) < 5), c INT CONSTRAINT positive CHECK(c > 0), UNIQUE(b, c));
INSERT INTO t VALUES(1, 'abcde', 1);
INSERT INTO t VALUES(1, 'abc', 0);
INSERT INTO t VALUES(1, NULL, 1);
INSERT INTO t VALUES(1, 'abc', 1);
INSERT INTO t VALUES(1, 'abd', 1);
INSERT INTO t VALUES(2, 'abc', 1);
UPDATE t SET b = NULL;
UPDATE t SET c = -1;
INSERT OR IGNORE INTO t VALUES(3, NULL, 1);
INSERT OR REPLACE INTO t VALUES(3, NULL, 1);
INSERT INTO t VALUES(NULL, 'n1', 5), (NULL, 'n2', 5);
SELECT * FROM t ORDER BY b;
CREATE TABLE w(a TEXT, b INT, c, PRIMARY KEY(a, b)) WITHOUT ROWID;
INSERT INTO w VALUES('x', 1, 'p'), ('x', 2, 'q');
INSERT INTO w VALUES('x', 1, 'r');
INSERT INTO w VALUES(NULL, 1, 'r');
UPDATE w SET b = b + 1;
UPDATE w SET b = 5 - b, c = c || '.';
DELETE FROM w WHERE b = 2;
INSERT OR REPLACE INTO w VALUES('x', 3, 'new');
SELECT * FROM w;
CREATE TABLE s(a INTEGER PRIMARY KEY, b INT, c TEXT) STRICT;
INSERT INTO s VALUES(1, 'two', 'x');
INSERT INTO s VALUES(1, '2', 3);
SELECT *, typeof(b), typeof(c) FROM s;
CREATE TABLE k(a TEXT COLLATE NOCASE PRIMARY KEY, b);
INSERT INTO k VALUES('Abc', 1);
INSERT INTO k VALUES('aBC', 2);
INSERT INTO k VALUES('aBC', 3) ON CONFLICT(a) DO UPDATE SET b = excluded.b;
SELECT * FROM k;
CREATE UNIQUE INDEX ke ON k(b * 2) WHERE b > 2;
INSERT INTO k VALUES('other', 3);
INSERT INTO k VALUES('fine', 2), ('fine2', 2);
SELECT * FROM k ORDER BY a;
)",
       Rowids::may_have_gaps);
}

TEST_CASE("generated columns") {
  same(R"(
CREATE TABLE g(a INTEGER PRIMARY KEY, b INT, c AS (b * 2), d TEXT AS (b || '-' || a) STORED, e INT NOT NULL AS (b + 1));
INSERT INTO g VALUES(1, 10), (2, 20);
INSERT INTO g(b) VALUES(30);
SELECT * FROM g ORDER BY a;
CREATE UNIQUE INDEX gc ON g(c);
INSERT INTO g(b) VALUES(10);
UPDATE g SET b = b + 1 WHERE c = 40 RETURNING *;
INSERT INTO g(b, c) VALUES(1, 2);
INSERT INTO g(b) VALUES(NULL);
DELETE FROM g WHERE d = '10-1';
SELECT * FROM g ORDER BY a;
)");
}

TEST_CASE("transactions and savepoints") {
  same(R"(
CREATE TABLE t(a INTEGER PRIMARY KEY, b);
COMMIT;
ROLLBACK;
BEGIN;
BEGIN;
INSERT INTO t VALUES(1, 'a');
ROLLBACK;
SELECT count(*) FROM t;
BEGIN IMMEDIATE;
INSERT INTO t VALUES(1, 'a');
INSERT INTO t VALUES(1, 'b');
SELECT * FROM t;
END TRANSACTION;
SELECT * FROM t;
SAVEPOINT one;
INSERT INTO t VALUES(2, 'b');
SAVEPOINT two;
UPDATE t SET b = b || b;
DELETE FROM t WHERE a = 2;
SELECT * FROM t ORDER BY a;
ROLLBACK TO two;
SELECT * FROM t ORDER BY a;
ROLLBACK TRANSACTION TO SAVEPOINT one;
SELECT * FROM t ORDER BY a;
INSERT INTO t VALUES(3, 'c');
RELEASE SAVEPOINT one;
SELECT * FROM t ORDER BY a;
RELEASE one;
BEGIN;
SAVEPOINT x;
INSERT INTO t VALUES(4, 'd');
SAVEPOINT X;
INSERT INTO t VALUES(5, 'e');
ROLLBACK TO "x";
RELEASE x;
ROLLBACK TO nope;
COMMIT;
SELECT * FROM t ORDER BY a;
BEGIN;
UPDATE t SET a = a + 1 WHERE a = 4;
INSERT INTO t VALUES(4, 'again');
DELETE FROM t WHERE a = 4;
INSERT INTO t VALUES(4, 'third');
COMMIT;
SELECT * FROM t ORDER BY a;
BEGIN EXCLUSIVE TRANSACTION;
DELETE FROM t;
INSERT INTO t(b) VALUES('fresh');
SELECT b FROM t;
ROLLBACK;
SELECT changes(), total_changes();
BEGIN nonsense;
)",
       Rowids::may_have_gaps);
}

TEST_CASE("triggers") {
  same(R"(
CREATE TABLE t(a INTEGER PRIMARY KEY, b, c);
CREATE TABLE log(n INTEGER PRIMARY KEY, what);
CREATE TRIGGER ai AFTER INSERT ON t BEGIN INSERT INTO log(what) VALUES('i' || new.a || coalesce(new.b, '-')); END;
CREATE TRIGGER bu BEFORE UPDATE OF b ON t WHEN old.b IS NOT new.b BEGIN INSERT INTO log(what) VALUES(old.b || '>' || new.b); END;
CREATE TRIGGER ad AFTER DELETE ON t BEGIN DELETE FROM log WHERE what LIKE 'i' || old.a || '%'; UPDATE log SET what = what || '*' WHERE n = 1; END;
INSERT INTO t VALUES(1, 'x', 0), (2, 'y', 0), (3, NULL, 0);
UPDATE t SET b = 'z' WHERE a < 3;
UPDATE t SET c = 1;
DELETE FROM t WHERE a = 2;
SELECT what FROM log ORDER BY n;
SELECT * FROM t ORDER BY a;
CREATE TRIGGER guard BEFORE INSERT ON t WHEN new.c < 0 BEGIN SELECT RAISE(ABORT, 'negative c'); END;
CREATE TRIGGER skip BEFORE INSERT ON t WHEN new.c = 99 BEGIN SELECT RAISE(IGNORE); END;
CREATE TRIGGER failing AFTER INSERT ON t WHEN new.c = 98 BEGIN SELECT RAISE(FAIL, 'fails here'); END;
CREATE TRIGGER rolling AFTER INSERT ON t WHEN new.c = 97 BEGIN SELECT RAISE(ROLLBACK, 'rolls back'); END;
INSERT INTO t VALUES(10, 'n', 5), (11, 'n', -1);
INSERT INTO t VALUES(10, 'n', 5), (11, 'n', 99), (12, 'n', 6);
INSERT INTO t VALUES(20, 'n', 5), (21, 'n', 98), (22, 'n', 6);
SELECT * FROM t ORDER BY a;
BEGIN;
INSERT INTO t VALUES(30, 'n', 5);
INSERT INTO t VALUES(31, 'n', 97);
SELECT * FROM t ORDER BY a;
SELECT what FROM log ORDER BY n;
CREATE TABLE total(k PRIMARY KEY, v);
CREATE TRIGGER count AFTER INSERT ON t BEGIN
  INSERT INTO total VALUES('n', 1) ON CONFLICT(k) DO UPDATE SET v = v + 1;
  INSERT OR REPLACE INTO total SELECT 'max', max(a) FROM t;
  UPDATE total SET v = total.v + 0 WHERE k = (SELECT k FROM total WHERE total.k = 'n');
END;
INSERT INTO t VALUES(40, 'n', 5), (41, 'n', 5), (42, 'n', 5);
SELECT * FROM total ORDER BY k;
CREATE TABLE self(a INTEGER PRIMARY KEY, parent, depth);
CREATE TRIGGER deepen AFTER UPDATE OF depth ON self BEGIN UPDATE self SET depth = new.depth + 1 WHERE parent = new.a; END;
INSERT INTO self VALUES(1, NULL, 0), (2, 1, 0), (3, 2, 0);
UPDATE self SET depth = 5 WHERE a = 1;
SELECT * FROM self ORDER BY a;
PRAGMA recursive_triggers = ON;
UPDATE self SET depth = 5 WHERE a = 1;
SELECT * FROM self ORDER BY a;
DROP TRIGGER ai;
INSERT INTO t VALUES(50, 'quiet', 5);
SELECT count(*) FROM log;
)");
}

TEST_CASE("views and INSTEAD OF triggers") {
  same(R"(
CREATE TABLE t(a INTEGER PRIMARY KEY, b);
CREATE VIEW v AS SELECT a, b, b || b AS bb FROM t;
INSERT INTO v(b) VALUES('x');
CREATE TRIGGER vi INSTEAD OF INSERT ON v BEGIN INSERT INTO t(b) VALUES(new.b); END;
CREATE TRIGGER vu INSTEAD OF UPDATE ON v BEGIN UPDATE t SET b = new.b WHERE a = old.a; END;
CREATE TRIGGER vd INSTEAD OF DELETE ON v BEGIN DELETE FROM t WHERE t.a = old.a; END;
INSERT INTO v(b) VALUES('x'), ('y');
SELECT * FROM v ORDER BY a;
UPDATE v SET b = 'z' WHERE bb = 'yy';
DELETE FROM v WHERE b = 'x';
SELECT * FROM v ORDER BY a;
CREATE VIEW vv(n) AS SELECT count(*) FROM v;
SELECT * FROM vv;
DROP VIEW vv;
SELECT * FROM vv;
)");
}

TEST_CASE("foreign keys") {
  same(R"(
CREATE TABLE p(a INTEGER PRIMARY KEY, b TEXT UNIQUE);
CREATE TABLE c(x INTEGER PRIMARY KEY, p INT REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE n(x, b TEXT REFERENCES p(b) ON DELETE SET NULL ON UPDATE CASCADE);
CREATE TABLE d(x, b TEXT DEFAULT 'def' REFERENCES p(b) ON DELETE SET DEFAULT);
CREATE TABLE r(x, p INT REFERENCES p(a) ON DELETE RESTRICT);
INSERT INTO p VALUES(1, 'one'), (2, 'two'), (3, 'three'), (4, 'def');
INSERT INTO c VALUES(1, 1), (2, 2), (3, NULL);
INSERT INTO c VALUES(4, 99);
INSERT INTO n VALUES('n1', 'one'), ('n2', 'two');
INSERT INTO n VALUES('n3', 'zero');
INSERT INTO d VALUES('d1', 'one'), ('d2', 'three');
INSERT INTO r VALUES('r', 2);
UPDATE c SET p = 5 WHERE x = 1;
UPDATE p SET a = 20 WHERE a = 2;
UPDATE p SET a = 10 WHERE a = 1;
UPDATE p SET b = 'uno' WHERE a = 10;
SELECT * FROM c ORDER BY x;
SELECT * FROM n ORDER BY x;
UPDATE d SET b = 'def' WHERE x = 'd1';
UPDATE p SET b = 'uno' WHERE a = 10;
DELETE FROM p WHERE a = 10;
DELETE FROM p WHERE a = 3;
DELETE FROM p WHERE a = 2;
DELETE FROM r;
DELETE FROM p WHERE a = 2;
SELECT * FROM p ORDER BY a;
SELECT * FROM c ORDER BY x;
SELECT * FROM n ORDER BY x;
SELECT * FROM d ORDER BY x;
CREATE TABLE tree(id INTEGER PRIMARY KEY, up INT REFERENCES tree ON DELETE CASCADE);
INSERT INTO tree VALUES(1, NULL), (2, 1), (3, 2), (4, 1), (5, 5);
DELETE FROM tree WHERE id = 1;
SELECT * FROM tree;
DELETE FROM tree;
CREATE TABLE late(x, p INT REFERENCES p(a) DEFERRABLE INITIALLY DEFERRED);
BEGIN;
INSERT INTO late VALUES('l', 77);
COMMIT;
INSERT INTO p VALUES(77, 'seventy-seven');
COMMIT;
INSERT INTO late VALUES('m', 78);
BEGIN;
PRAGMA defer_foreign_keys = ON;
INSERT INTO c VALUES(9, 79);
DELETE FROM c WHERE x = 9;
COMMIT;
BEGIN;
SAVEPOINT s;
INSERT INTO late VALUES('m', 78);
ROLLBACK TO s;
COMMIT;
SELECT * FROM late;
CREATE TABLE two(x, y, PRIMARY KEY(x, y));
CREATE TABLE child2(q, x, y, FOREIGN KEY(x, y) REFERENCES two ON UPDATE CASCADE);
INSERT INTO two VALUES(1, 'a'), (1, 'b');
INSERT INTO child2 VALUES('k', 1, 'a'), ('l', 1, NULL), ('m', NULL, 'zz');
INSERT INTO child2 VALUES('n', 1, 'c');
UPDATE two SET y = 'A' WHERE y = 'a';
SELECT * FROM child2 ORDER BY q;
DELETE FROM two WHERE y = 'A';
CREATE TABLE bad(x REFERENCES c(p));
INSERT INTO bad VALUES(1);
PRAGMA foreign_keys;
PRAGMA foreign_keys = OFF;
INSERT INTO c VALUES(500, 12345);
SELECT count(*) FROM c;
)",
       Rowids::may_have_gaps);
}

TEST_CASE("foreign keys compare as the parent's column does, and RESTRICT minds a row that is replaced") {
  same(R"(
CREATE TABLE p(k TEXT COLLATE NOCASE PRIMARY KEY);
CREATE TABLE c(x TEXT REFERENCES p ON UPDATE CASCADE);
INSERT INTO p VALUES('a'), ('b');
INSERT INTO c VALUES('A');
UPDATE p SET k = upper(k);
SELECT * FROM c;
DELETE FROM p WHERE k = 'a';
CREATE TABLE number(k INT PRIMARY KEY, v);
CREATE TABLE untyped(x REFERENCES number);
INSERT INTO number VALUES(1, 'one');
INSERT INTO untyped VALUES('1');
DELETE FROM number;
REPLACE INTO number VALUES(1, 'uno');
CREATE TABLE strict_child(x REFERENCES number ON DELETE RESTRICT);
INSERT INTO strict_child VALUES(1);
REPLACE INTO number VALUES(1, 'eins');
SELECT * FROM number;
CREATE TABLE own(a PRIMARY KEY, b REFERENCES own ON DELETE RESTRICT);
INSERT INTO own VALUES(4, NULL);
REPLACE INTO own VALUES(4, 4);
CREATE TABLE falls_back(x DEFAULT 4 REFERENCES own ON DELETE SET DEFAULT);
INSERT INTO falls_back VALUES(4);
DELETE FROM own;
)");
}

TEST_CASE("rows of WITHOUT ROWID tables keep their indexes, whatever the types of their neighbours") {
  same(R"(
CREATE TABLE t(a, b REAL, c PRIMARY KEY) WITHOUT ROWID;
CREATE INDEX ta ON t(lower(a));
INSERT INTO t VALUES(1, 6, 4), (2, 7, 5);
UPDATE t SET a = 3 WHERE c = 4;
DELETE FROM t WHERE c = 5;
PRAGMA integrity_check;
CREATE TABLE big(v REAL, id INTEGER PRIMARY KEY DESC, w TEXT COLLATE NOCASE UNIQUE) WITHOUT ROWID;
INSERT INTO big VALUES(1, 9007199254740993, 'x'), (2.5, 9223372036854775807, 'y'), (3, 9223372036854775806, 'z');
DELETE FROM big WHERE id = 9223372036854775807;
UPDATE big SET id = 5 WHERE id > 9223372036854770000;
INSERT INTO big VALUES(1, NULL, 'n');
INSERT INTO big VALUES(1, 6, 'X') ON CONFLICT(w) DO UPDATE SET id = 7;
SELECT * FROM big ORDER BY id;
CREATE TABLE two(v REAL, a INT, b TEXT NOT NULL ON CONFLICT IGNORE, CHECK(v <> 5), PRIMARY KEY(a, b)) WITHOUT ROWID, STRICT;
INSERT INTO two VALUES(1, 9007199254740993, 'x'), (2, 9007199254740993, NULL);
INSERT INTO two VALUES(2, NULL, 'x');
DELETE FROM two WHERE b = 'x';
SELECT * FROM two;
)");
}

TEST_CASE("a text in an expression is no column of that name") {
  same(R"(
CREATE TABLE t(a, b);
CREATE INDEX tab ON t(a || 'b');
INSERT INTO t VALUES('x', 'y'), ('y', 'b');
SELECT min('b'), count('b') FROM t WHERE 'b' = 'b';
SELECT * FROM t WHERE a || b = 'yb';
SELECT * FROM t WHERE a || 'b' = 'xb';
)");
}

TEST_CASE("a row in a list of rows is compared as a whole, whatever the types of its columns") {
  same(R"(
CREATE TABLE t(a TEXT, b TEXT, c, d INT, PRIMARY KEY(a, b));
CREATE TABLE u(a, b TEXT COLLATE NOCASE, c INT);
INSERT INTO t VALUES('1', '2', '3', 4), ('1.0', 'x', 1, 4), ('2', 'X', '1', 4);
INSERT INTO u VALUES(1, '2', 1), ('2', 'x', 2), ('1', 'x', 3);
SELECT * FROM t WHERE (a, d) IN (SELECT c, 4 FROM u) ORDER BY a;
SELECT * FROM t WHERE (a, b) IN (SELECT a, b FROM u) ORDER BY a;
SELECT * FROM t WHERE (c, d) IN (SELECT c, c + 3 FROM u) ORDER BY a;
SELECT * FROM u WHERE (a, b) IN (SELECT d - 3, 'X' FROM t) ORDER BY c;
CREATE VIEW v AS SELECT * FROM t WHERE (c, d) IN (SELECT c, 4 FROM u);
SELECT * FROM v ORDER BY a;
CREATE VIEW w AS SELECT a AS c, d AS b2 FROM t;
CREATE TABLE n(c INT, b2 INT);
INSERT INTO n VALUES(1, 4), (2, 4);
SELECT * FROM w WHERE (c, b2) IN (SELECT c, b2 FROM n) ORDER BY c;
SELECT * FROM (SELECT a c, d b2 FROM t) WHERE (c, b2) IN (SELECT c, b2 FROM n) ORDER BY c;
WITH x(c, b2) AS (SELECT a, d FROM t) SELECT * FROM x WHERE (c, b2) IN (SELECT c, b2 FROM n) ORDER BY c;
SELECT * FROM t WHERE (a, d) IN (SELECT c, b2 FROM n) ORDER BY a;
CREATE TEMP VIEW z AS SELECT a AS c, d AS b2 FROM t;
SELECT z.* FROM n, z WHERE (z.c, z.b2) IN (SELECT c, b2 FROM n) AND n.c = 1 ORDER BY z.c;
DROP VIEW z;
CREATE TRIGGER r AFTER INSERT ON u BEGIN DELETE FROM t WHERE (b, d) IN (SELECT c, 4 FROM u); END;
INSERT INTO u VALUES(1, 2, 2);
UPDATE t SET d = 5 WHERE (c, d) IN (SELECT c, 4 FROM u) AND a = 2;
SELECT * FROM t ORDER BY a;
)");
}

TEST_CASE("schema statements and their errors") {
  same(R"(
CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT);
CREATE TABLE t(x);
CREATE TABLE IF NOT EXISTS t(x);
CREATE INDEX ti ON t(b);
CREATE INDEX ti ON t(b);
CREATE INDEX bad ON t(nope);
CREATE TABLE bad(a, a);
INSERT INTO t VALUES(1, 'x'), (2, 'x');
CREATE TABLE c AS SELECT b, count(*) AS n, max(a) + 0.5 FROM t GROUP BY b;
SELECT * FROM c;
INSERT INTO c VALUES(1, 2, 3);
SELECT name, sql FROM sqlite_master WHERE type = 'table' ORDER BY name;
SELECT count(*) FROM sqlite_schema;
DROP TABLE nope;
DROP TABLE IF EXISTS nope;
DROP INDEX ti;
DROP TABLE t;
SELECT * FROM t;
CREATE TABLE t(z);
INSERT INTO t VALUES(5);
SELECT * FROM t;
ALTER TABLE t RENAME TO t2;
SELECT * FROM t2;
ALTER TABLE t2 ADD COLUMN y DEFAULT 'new';
ALTER TABLE t2 ADD COLUMN z DEFAULT "";
INSERT INTO t2(z) VALUES(6);
UPDATE t2 SET z = z * 2;
SELECT * FROM t2 ORDER BY z;
ALTER TABLE t2 RENAME COLUMN z TO zz;
SELECT zz FROM t2 ORDER BY zz;
PRAGMA table_info(t2);
SELEC 1;
SELECT * FROM;
REINDEX t2;
ANALYZE;
CREATE TABLE k(a PRIMARY KEY);
CREATE INDEX sqlite_autoindex_k_1 ON k(a);
CREATE INDEX );
BEGIN;
INSERT INTO k VALUES(1);
CREATE INDX k ON k(a);
DROP k;
ROLLBACK;
SELECT * FROM k;
)");
}

TEST_CASE("AUTOINCREMENT never gives an id again") {
  same(R"(
CREATE TABLE t(a INTEGER PRIMARY KEY AUTOINCREMENT, b);
INSERT INTO t(b) VALUES('x'), ('y');
INSERT INTO t VALUES(100, 'z');
DELETE FROM t WHERE a = 100;
INSERT INTO t(b) VALUES('after');
SELECT * FROM t ORDER BY a;
)");
}

TEST_CASE("a text compared with a column of the row that changes, of RETURNING's or of a temporary table") {
  for (const char* index : {"", "CREATE INDEX i ON paper(year);", "CREATE INDEX i ON paper(year) WHERE year > '1';"}) {
    same(std::string{"CREATE TABLE paper(id INTEGER PRIMARY KEY, year TEXT); CREATE TABLE course(id INTEGER PRIMARY KEY, ends DATE, n);"} + index +
         R"(
INSERT INTO paper(year) VALUES('2023'), ('2025'), ('2024-01-01'), (NULL);
INSERT INTO course VALUES(1, '2024-06-30', 0), (2, 2024, 0);
UPDATE course SET n = (SELECT count(*) FROM paper WHERE year < ends);
SELECT * FROM course;
UPDATE course SET n = 0 WHERE EXISTS (SELECT 1 FROM paper WHERE year = ends) RETURNING (SELECT count(*) FROM paper WHERE year <= ends);
INSERT INTO course(ends) VALUES('2023-06-30') RETURNING (SELECT count(*) FROM paper WHERE year > ends), (SELECT count(*) FROM paper WHERE year BETWEEN 0 AND ends);
CREATE TRIGGER g AFTER UPDATE ON course BEGIN UPDATE paper SET year = year || '!' WHERE year < new.ends; END;
UPDATE course SET n = 5 WHERE id = 1;
SELECT * FROM paper ORDER BY id;
CREATE TEMP TABLE term(ends DATE);
INSERT INTO term VALUES('2024-06-30');
SELECT count(*) FROM paper, term WHERE year < ends;
SELECT ends, (SELECT count(*) FROM paper WHERE year < ends) FROM term;
DELETE FROM paper WHERE year < (SELECT ends FROM term);
SELECT * FROM paper ORDER BY id;
)");
  }
}

TEST_CASE("a statement's conflict clause is that of its triggers") {
  for (const char* verb : {"INSERT", "INSERT OR REPLACE", "INSERT OR IGNORE", "INSERT OR ABORT", "INSERT OR FAIL", "REPLACE"}) {
    same(std::string{R"(
CREATE TABLE t(id INTEGER PRIMARY KEY, v); CREATE TABLE s(k TEXT PRIMARY KEY, v INT UNIQUE); CREATE TABLE u(k PRIMARY KEY, n) WITHOUT ROWID;
CREATE VIEW w AS SELECT * FROM t;
CREATE TRIGGER g AFTER INSERT ON t BEGIN INSERT INTO s VALUES('last', new.id); END;
CREATE TRIGGER h AFTER INSERT ON s BEGIN INSERT INTO u VALUES(new.k, new.v); END;
CREATE TRIGGER i INSTEAD OF INSERT ON w BEGIN INSERT INTO t VALUES(new.id, new.v); END;
INSERT INTO t VALUES(1, 'one');
)"} + verb + " INTO t VALUES(2, 'two'); SELECT * FROM s; SELECT * FROM u; " + verb + " INTO t VALUES(3, 'three'), (1, 'again'); SELECT * FROM t; SELECT * FROM s; SELECT * FROM u;" +
         verb + " INTO w VALUES(7, 'seven'); SELECT * FROM t; SELECT * FROM s; SELECT * FROM u;" + "UPDATE OR REPLACE t SET id = 2 WHERE id = 1; SELECT * FROM t;",
         Rowids::may_have_gaps);
  }
}

TEST_CASE("OR FAIL keeps what triggers did before it") {
  same(R"(
CREATE TABLE t(id INTEGER PRIMARY KEY, v UNIQUE); CREATE TABLE log(x);
CREATE TRIGGER g BEFORE INSERT ON t BEGIN INSERT INTO log VALUES(new.id); END;
INSERT INTO t VALUES(1, 'one');
INSERT OR FAIL INTO t VALUES(2, 'one');
SELECT * FROM log;
INSERT OR FAIL INTO t VALUES(3, 'three'), (4, 'one'), (5, 'five');
SELECT * FROM log; SELECT * FROM t;
UPDATE OR FAIL t SET v = 'three';
INSERT OR ABORT INTO t VALUES(6, 'one');
SELECT * FROM log; SELECT * FROM t;
)", Rowids::may_have_gaps);
}

TEST_CASE("columns that take all names of the rowid") {
  same(R"(
CREATE TABLE n(rowid TEXT, _rowid_ TEXT, oid TEXT);
INSERT INTO n VALUES('a', 'b', 'c');
INSERT INTO n VALUES('d', 'e', 'f'), ('g', 'h', 'i');
SELECT * FROM n;
UPDATE n SET oid = rowid || oid WHERE rowid > 'a';
DELETE FROM n WHERE _rowid_ = 'b' RETURNING *;
INSERT INTO n SELECT * FROM n;
UPDATE n SET rowid = 'x' FROM (SELECT 'dd' AS one UNION ALL SELECT 'dd') WHERE n.rowid = 'd';
SELECT * FROM n;
CREATE TABLE k(rowid INT UNIQUE, _rowid_ REFERENCES k(rowid), oid);
INSERT INTO k VALUES(1, NULL, 1), (2, 1, 2);
INSERT OR REPLACE INTO k VALUES(2, 2, 3);
INSERT INTO k VALUES(2, 2, 4) ON CONFLICT DO UPDATE SET oid = oid + 10;
SELECT * FROM k;
)");
}

TEST_CASE("as many columns as SQLite takes") {
  const auto columns = [](std::string_view each, int count) {
    std::string list;
    for (int i = 0; i < count; ++i) list += (i == 0 ? "" : ", ") + std::string{each} + (each == "c" ? std::to_string(i) : "");
    return list;
  };
  for (const int count : {1998, 1999, 2000}) {
    const std::string names = columns("c", count);
    for (const std::string key : {"", ", PRIMARY KEY(c1, c0)", ", PRIMARY KEY(c3)) WITHOUT ROWID; SELECT (1"}) {
      same("CREATE TABLE t(" + names + key + "); INSERT INTO t VALUES(" + columns("1", count) + "); INSERT INTO t(c0, c1, c3) VALUES(2, 3, 4), (5, 6, 7);" +
           "UPDATE t SET c9 = c0 + 1 WHERE c0 > 1; DELETE FROM t WHERE c1 = 6; SELECT * FROM t; SELECT c9 FROM t WHERE c3 = 4;"
           "CREATE INDEX i ON t(c9); SELECT c0 FROM t WHERE c9 = 3; DELETE FROM t ORDER BY c0 DESC LIMIT 1; SELECT c0 FROM t;");
    }
  }
}

TEST_CASE("a thousand terms") {
  const auto list = [](const std::string& term, const std::string& word) {
    std::string text;
    for (int i = 0; i < 990; ++i) {
      text += i == 0 ? "" : " " + word + " ";
      for (const char c : term) text += c == '#' ? std::to_string(i) : std::string{c};
    }
    return text;
  };
  std::string script = "CREATE TABLE g(a INT, b TEXT, PRIMARY KEY(a, b)); INSERT INTO g VALUES(3, 'v3'), (4, 'x'), (5, 'v5'), (2000, 'v');";
  for (const std::string& condition : {list("a = #", "OR"), list("b <> 'v#'", "AND"), list("a BETWEEN # AND 5000", "AND"), list("a = # AND b = 'v#'", "OR").substr(0, 6000) + " = 1"}) {
    script += "SELECT * FROM g WHERE " + condition + "; SELECT count(*) FROM g x JOIN g ON (" + condition + ") AND x.a = 3;" +
              "SELECT CASE WHEN " + condition + " THEN 1 ELSE 0 END FROM g; UPDATE g SET b = b || '!' WHERE " + condition + "; SELECT * FROM g;";
  }
  same(script);
  // As mappers ask for what belongs to many rows; SQLite itself takes 500 of these.
  Database database;
  const auto session = database.session();
  test::script(*session, "CREATE TABLE g(a INT, b TEXT, PRIMARY KEY(a, b)); INSERT INTO g VALUES(3, 'v3'), (4, 'x'), (5, 'v5');");
  CHECK(run(*session, "SELECT count(*) FROM g WHERE " + list("(a = # AND b = 'v#')", "OR")) == "2\n");
  CHECK(run(*session, "DELETE FROM g WHERE " + list("a = # AND b = 'v#'", "OR") + " RETURNING a") == "3\n5\n");
}

TEST_CASE("an UPDATE that sets the rowid moves the next one on") {
  same(R"(
CREATE TABLE t(a INTEGER PRIMARY KEY, b); CREATE TABLE s(a INTEGER PRIMARY KEY AUTOINCREMENT, b);
INSERT INTO t(b) VALUES(1), (2); INSERT INTO s(b) VALUES(1), (2);
UPDATE t SET a = 100 WHERE a = 1; UPDATE s SET a = 100 WHERE a = 1;
INSERT INTO t(b) VALUES(3); INSERT INTO s(b) VALUES(3);
SELECT * FROM t; SELECT * FROM s;
)");
}

TEST_CASE("what a deferred foreign key refuses stays open, savepoint and all") {
  same(R"(
CREATE TABLE p(id INTEGER PRIMARY KEY); CREATE TABLE c(p INT REFERENCES p DEFERRABLE INITIALLY DEFERRED);
SAVEPOINT s; INSERT INTO c VALUES(9); RELEASE s; ROLLBACK TO s; RELEASE s;
SELECT count(*) FROM c;
SAVEPOINT a; SAVEPOINT b; INSERT INTO c VALUES(9); RELEASE b; RELEASE a; INSERT INTO p VALUES(9); RELEASE a;
SELECT count(*) FROM c;
BEGIN; SAVEPOINT b; INSERT INTO c VALUES(8); COMMIT; ROLLBACK TO b; COMMIT;
SELECT count(*) FROM c;
)", Rowids::may_have_gaps);
}

TEST_CASE("actions of foreign keys take no conflict clause but ABORT") {
  for (const char* clause : {"IGNORE", "REPLACE", "FAIL", "ABORT"}) {
    same(std::string{R"(
CREATE TABLE p(id INTEGER PRIMARY KEY); INSERT INTO p VALUES(1), (2);
CREATE TABLE c(p INT DEFAULT 2 NOT NULL ON CONFLICT )"} + clause + R"( REFERENCES p ON DELETE SET NULL, q INT UNIQUE ON CONFLICT )" + clause + R"( REFERENCES p ON UPDATE CASCADE ON DELETE SET DEFAULT);
INSERT INTO c VALUES(1, 2), (1, 1);
DELETE FROM p WHERE id = 1;
UPDATE OR IGNORE p SET id = id + 5;
SELECT * FROM p; SELECT * FROM c; PRAGMA foreign_key_check; SELECT * FROM pragma_foreign_key_check;
)", Rowids::may_have_gaps);
  }
}

TEST_CASE("a load brings tables and rows in any order") {
  Database database;
  const auto session = database.session({.unique_check = sql::UniqueCheck::at_commit});
  const char* child = "CREATE TABLE child(a INT REFERENCES parent); INSERT INTO child VALUES(1);";
  CHECK(script(*session, std::string{"BEGIN;"} + child + "CREATE TABLE parent(id INTEGER PRIMARY KEY); INSERT INTO parent VALUES(1); COMMIT; PRAGMA foreign_key_check;").empty());
  CHECK(run(*session, "SELECT count(*) FROM child") == "1\n");
  CHECK(script(*session, "BEGIN; CREATE TABLE other(a REFERENCES nowhere); INSERT INTO other VALUES(1); COMMIT;") == "Error: no such table: main.nowhere\n");
}

TEST_CASE("many rows are changed in pieces, as if at once") {
  same(R"(
CREATE TABLE s(i INTEGER PRIMARY KEY, a INT, b TEXT); CREATE TABLE t(i INTEGER PRIMARY KEY, a INT, b TEXT, c INT UNIQUE, CHECK(a < 100000)); CREATE INDEX ta ON t(a);
INSERT INTO s SELECT value, value % 7, 'text ' || value FROM (WITH RECURSIVE n(value) AS (SELECT 1 UNION ALL SELECT value + 1 FROM n WHERE value < 9000) SELECT value FROM n);
INSERT INTO t(a, b, c) SELECT a, b, i FROM s;
INSERT INTO t(a, b, c) SELECT a, b, i + 10000 FROM t WHERE i > 100;
SELECT count(*), sum(i), sum(a), max(b), sum(c) FROM t;
UPDATE t SET a = a + 3 WHERE a < 6;
SELECT a, count(*) FROM t GROUP BY a;
UPDATE t SET b = b || '!', a = (SELECT max(a) FROM s WHERE s.i = t.i) WHERE i > 10;
SELECT count(*), sum(a), max(b), min(b) FROM t;
UPDATE t SET c = c + 1;
UPDATE t SET c = -c;
UPDATE t SET a = i * 10;
SELECT count(*), sum(a), sum(c) FROM t;
INSERT INTO t(i, a, c) SELECT i + 50000, 1, i FROM s UNION ALL SELECT 1, 1, 1;
INSERT INTO t(a, c) SELECT CASE i WHEN 8999 THEN 100001 ELSE 1 END, i FROM s ORDER BY i;
SELECT count(*) FROM t;
BEGIN; DELETE FROM t WHERE a % 2 = 0; SELECT count(*), sum(i) FROM t; ROLLBACK;
DELETE FROM t WHERE a IN (SELECT max(a) FROM t) OR i > 20 RETURNING i = 17000;
SELECT count(*), sum(i) FROM t;
)", Rowids::may_have_gaps);
}

TEST_CASE("rows are inserted while another table is scanned, as if after it") {
  same(R"(
CREATE TABLE s(i INTEGER PRIMARY KEY, a INT, b TEXT, c BLOB); CREATE INDEX sa ON s(a);
CREATE TABLE t(i INTEGER PRIMARY KEY, a INT NOT NULL, b TEXT UNIQUE, c BLOB); CREATE VIEW v AS SELECT * FROM t;
INSERT INTO s SELECT value, value % 7, 'text ' || value, CASE value % 3 WHEN 0 THEN x'' WHEN 1 THEN x'00ff' ELSE '' END FROM (WITH RECURSIVE n(value) AS (SELECT 1 UNION ALL SELECT value + 1 FROM n WHERE value < 9000) SELECT value FROM n);
INSERT INTO t SELECT * FROM s WHERE a IN (1, 2, 3, 4, 5) OR i = 7;
SELECT count(*), sum(i), max(b), quote(c) FROM t GROUP BY c;
INSERT INTO t SELECT i + 10000, a, b || '+', c FROM t;
INSERT INTO t SELECT i + 20000, a, b || 'v', c FROM v;
INSERT INTO t SELECT i + 40000, (SELECT count(*) FROM t), b || 'q', c FROM s;
SELECT count(*), sum(i), sum(a) FROM t;
DELETE FROM t;
INSERT INTO t SELECT i, CASE i WHEN 8999 THEN NULL ELSE a END, b, c FROM s;
INSERT INTO t SELECT i, a, CASE i WHEN 8999 THEN 'text 1' ELSE b END, c FROM s;
SELECT count(*) FROM t;
INSERT INTO t SELECT i, CASE WHEN i > 5000 THEN '12' ELSE a END, b, c FROM s;
SELECT count(*), sum(a), typeof(a) FROM t GROUP BY 3;
BEGIN; DELETE FROM t; UPDATE s SET a = 100 WHERE i % 1000 = 0; DELETE FROM s WHERE i % 999 = 0;
INSERT INTO t SELECT * FROM main.s ORDER BY i DESC;
CREATE TABLE n AS SELECT * FROM t; CREATE TABLE m AS SELECT i, b FROM n WHERE a > 0; COMMIT;
SELECT count(*), sum(i), sum(a) FROM n; SELECT count(*), sum(i), max(b) FROM m;
)", Rowids::may_have_gaps);
}

TEST_CASE("ALTER TABLE adds no column that refers to what is not there") {
  same(R"(
CREATE TABLE p(id INTEGER PRIMARY KEY); CREATE TABLE c(a); CREATE TABLE none(a);
INSERT INTO c VALUES(1);
ALTER TABLE c ADD COLUMN b REFERENCES p DEFAULT 3;
ALTER TABLE c ADD COLUMN d REFERENCES p DEFAULT NULL;
ALTER TABLE c ADD COLUMN e REFERENCES p;
ALTER TABLE none ADD b REFERENCES p DEFAULT 3;
INSERT INTO none(a) VALUES(1);
SELECT * FROM c;
PRAGMA foreign_keys = OFF;
ALTER TABLE c ADD COLUMN b REFERENCES p DEFAULT 3;
PRAGMA foreign_key_check;
BEGIN; INSERT INTO c(b) VALUES(77); SELECT * FROM pragma_foreign_key_check; SELECT rowid FROM pragma_foreign_key_check('c'); ROLLBACK;
)");
}

TEST_CASE("VACUUM does nothing, and query_only is kept") {
  same(R"(
CREATE TABLE t(a); VACUUM; VACUUM main; INSERT INTO t VALUES(1);
PRAGMA query_only = ON; PRAGMA query_only; INSERT INTO t VALUES(2); DELETE FROM t; SELECT * FROM t; CREATE TABLE u(a); DROP TABLE t;
PRAGMA query_only = OFF; INSERT INTO t VALUES(3); SELECT * FROM t;
PRAGMA user_version = 5; SELECT * FROM pragma_user_version; SELECT * FROM pragma_integrity_check; SELECT foreign_keys FROM pragma_foreign_keys;
)");
}

TEST_CASE("NOCASE minds nothing behind a NUL but its length") {
  same(R"(
CREATE TABLE t(a TEXT COLLATE NOCASE, b); CREATE INDEX i ON t(a);
INSERT INTO t VALUES('a' || char(0) || 'b', 1), ('A' || char(0) || 'c', 2), ('a', 3), ('a' || char(0) || 'cc', 4);
SELECT b FROM t WHERE a = 'a' || char(0) || 'x' ORDER BY b;
SELECT b FROM t WHERE a > 'a' || char(0) || 'x' ORDER BY b;
SELECT b FROM t NOT INDEXED WHERE a IN ('a' || char(0) || 'x', 'b') ORDER BY b;
SELECT count(*) FROM t WHERE a < 'a' || char(0) || 'xx';
SELECT b FROM t WHERE a = 'A';
)");
}

TEST_CASE("RETURNING and triggers tell a row from other rows of its table, whatever the query calls those") {
  same(R"(
CREATE TABLE r(id INTEGER PRIMARY KEY, a TEXT, b INT); CREATE TABLE o(id INTEGER PRIMARY KEY, b INT, a); INSERT INTO o VALUES(1, 5, 'o1'), (2, 6, 'o2');
INSERT INTO r(a, b) VALUES('x', '5'), ('y', 6) RETURNING (SELECT max(a) FROM r q WHERE q.b = r.b), (SELECT count(*) FROM r AS q WHERE q.b < r.b);
UPDATE r SET b = b + 1 RETURNING a, (SELECT max(b) FROM main.r WHERE r.a = 'x'), (SELECT max(b) FROM main.r AS z WHERE z.a = r.a);
UPDATE r SET b = b + 1 RETURNING a, (SELECT max(z.b) FROM o JOIN r z ON z.a <> r.a), (SELECT max(r.a) FROM o JOIN r ON r.a <> o.a);
DELETE FROM r WHERE id = 1 RETURNING (SELECT count(*) FROM r x WHERE x.id > r.id), (SELECT count(*) FROM o LEFT JOIN r x ON x.id = o.id WHERE x.id IS NOT r.id);
CREATE TRIGGER g AFTER UPDATE ON r BEGIN UPDATE o SET b = (SELECT max(z.b) FROM o z WHERE z.id <> o.id), a = (SELECT max(o.a) FROM main.o WHERE o.id = 1); END;
UPDATE r SET b = 1; SELECT * FROM o;
)");
}

TEST_CASE("a foreign key finds children of other types, and is told where its parent has no key") {
  same(R"(
CREATE TABLE p(a INTEGER PRIMARY KEY); CREATE TABLE c(a TEXT REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE);
INSERT INTO p VALUES(1), (2), (3); INSERT INTO c VALUES(1), ('2'), ('3.0'), ('3');
UPDATE p SET a = a + 5; SELECT a, typeof(a) FROM c ORDER BY a; DELETE FROM p WHERE a = 8; SELECT * FROM c ORDER BY a;
CREATE TABLE t(a TEXT PRIMARY KEY); CREATE TABLE u(a REFERENCES t); INSERT INTO t VALUES(1); INSERT INTO u VALUES(1), ('1'); PRAGMA foreign_key_check;
)");
  Database database;
  const auto session = database.session();
  script(*session, "CREATE TABLE q(k TEXT, n INT); CREATE UNIQUE INDEX qk ON q(k); CREATE TABLE r(k TEXT REFERENCES q(k)); INSERT INTO q VALUES('x', 1); INSERT INTO r VALUES('x'); DROP INDEX qk;");
  for (const char* statement : {"DELETE FROM q", "UPDATE q SET k = 'y'", "INSERT INTO r VALUES('x')"})
    CHECK(run(*session, statement) == "Error: foreign key mismatch - \"r\" referencing \"q\"\n");
  CHECK(script(*session, "UPDATE q SET n = 2; SELECT * FROM q; SELECT * FROM r;") == "x|2\nx\n");
}

TEST_CASE("a unique index keeps rows unique from the statement that makes it, within its transaction") {
  same(R"(
CREATE TABLE t(a INTEGER PRIMARY KEY, b, n DEFAULT 0); INSERT INTO t VALUES(1, 'a', 0), (2, 'b', 0);
BEGIN; CREATE UNIQUE INDEX tb ON t(b);
INSERT OR IGNORE INTO t VALUES(3, 'a', 1), (4, 'c', 1);
INSERT INTO t VALUES(5, 'b', 1) ON CONFLICT(b) DO UPDATE SET n = n + 10;
REPLACE INTO t VALUES(6, 'c', 7);
SELECT * FROM t; COMMIT; INSERT INTO t VALUES(9, 'c', 1); SELECT * FROM t WHERE b = 'c';
)");
  Database database;
  const auto session = database.session();
  script(*session, "CREATE TABLE t(a INTEGER PRIMARY KEY, b); INSERT INTO t VALUES(1, 'a'); BEGIN; CREATE UNIQUE INDEX tb ON t(b); INSERT INTO t VALUES(2, 'a');");
  CHECK(run(*session, "COMMIT") == "Error: UNIQUE constraint failed: t.b\n");
  REQUIRE(session->in_transaction());
  CHECK(script(*session, "DELETE FROM t WHERE a = 1; COMMIT; SELECT * FROM t WHERE b = 'a';") == "2|a\n");
  CHECK(run(*session, "INSERT INTO t VALUES(3, 'a')") == "Error: UNIQUE constraint failed: t.b\n");
}

TEST_CASE("random changes of one table") {
  Random random{20260};
  for (int round = 0; round < 6; ++round) {
    static constexpr const char* schemas[] = {
        "CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT UNIQUE, c INT);",
        "CREATE TABLE t(a INT PRIMARY KEY, b TEXT COLLATE NOCASE, c INT, UNIQUE(b, c));",
        "CREATE TABLE t(a INT, b TEXT, c INT, PRIMARY KEY(c, a)) WITHOUT ROWID; CREATE UNIQUE INDEX ub ON t(b) WHERE c > 3;",
    };
    std::string script = schemas[round % 3];
    script += "CREATE TABLE log(n INTEGER PRIMARY KEY, x); CREATE INDEX tc ON t(c);";
    if (round % 2 == 1) {
      script += "CREATE TRIGGER tu AFTER UPDATE ON t BEGIN INSERT INTO log(x) VALUES(old.a || '>' || new.a); END;";
      script += "CREATE TRIGGER td AFTER DELETE ON t BEGIN UPDATE log SET x = x || '*' WHERE length(x) % 3 = old.c % 3; END;";
    }
    static constexpr const char* verbs[] = {"INSERT", "INSERT OR REPLACE", "INSERT OR IGNORE", "INSERT OR FAIL"};
    const auto number = [&] { return std::to_string(random.below(12)); };
    const auto text = [&] { return std::string{"'"} + static_cast<char>((random.one_in(2) ? 'a' : 'A') + random.below(8)) + "'"; };
    bool open = false;
    for (int i = 0; i < 150; ++i) {
      switch (random.below(8)) {
        case 0:
          script += open ? (random.one_in(2) ? "COMMIT;" : "ROLLBACK;") : "BEGIN;";
          open = !open;
          break;
        case 1: script += "UPDATE t SET c = c + 1, b = " + text() + " WHERE a = " + number() + ";"; break;
        case 2: script += "UPDATE OR REPLACE t SET a = " + number() + " WHERE c < " + number() + ";"; break;
        case 3: script += "DELETE FROM t WHERE c = " + number() + " RETURNING a;"; break;
        case 4:
          script += "INSERT INTO t VALUES(" + number() + "," + text() + "," + number() +
                    ") ON CONFLICT DO UPDATE SET c = c + excluded.c RETURNING a, c;";
          break;
        default:
          script += std::string{verbs[random.below(4)]} + " INTO t VALUES(" + number() + "," + text() + "," + number() +
                    "),(" + number() + "," + text() + "," + number() + ");";
      }
      if (i % 5 == 0) script += "SELECT * FROM t ORDER BY a, b, c; SELECT x FROM log ORDER BY n;";
    }
    same(script, Rowids::may_have_gaps);
  }
}

TEST_CASE("a schema that is not there is an error everywhere, and main and temp mean what they do") {
  same(R"(
CREATE TABLE item(a INTEGER PRIMARY KEY, b);
CREATE TABLE other(a, item);
CREATE INDEX item_b ON item(b);
CREATE VIEW v AS SELECT * FROM item;
CREATE TRIGGER vi INSTEAD OF INSERT ON v BEGIN INSERT INTO item VALUES(new.a, new.b); END;
INSERT INTO item VALUES(1, 'x'), (2, 'y');
INSERT INTO other VALUES(1, 2);
SELECT count(*) FROM yesterday.item;
SELECT count(*) FROM "yesterday"."item";
SELECT count(*) FROM 'yesterday'.'item';
SELECT count(*) FROM main.item;
SELECT count(*) FROM MAIN.item, main.other;
SELECT count(*) FROM temp.item;
SELECT count(*) FROM item, yesterday.other;
SELECT count(*) FROM item JOIN yesterday.other ON item.a = other.a;
SELECT count(*) FROM (yesterday.item);
SELECT count(*) FROM (item JOIN yesterday.other USING (a));
SELECT count(*) FROM (SELECT * FROM yesterday.item);
SELECT (SELECT max(a) FROM yesterday.item);
SELECT * FROM other WHERE a IN yesterday.item;
SELECT * FROM other WHERE a NOT IN (SELECT a FROM yesterday.item);
SELECT * FROM other WHERE EXISTS (SELECT 1 FROM yesterday.item);
WITH w AS (SELECT * FROM yesterday.item) SELECT * FROM w;
SELECT a FROM item UNION SELECT a FROM yesterday.item;
SELECT a FROM item UNION ALL SELECT a FROM item, yesterday.other;
SELECT * FROM yesterday.v;
SELECT * FROM temp.v;
SELECT * FROM main.v;
SELECT count(*) FROM yesterday.item INDEXED BY item_b;
SELECT count(*) FROM yesterday.item NOT INDEXED;
SELECT count(*) FROM yesterday.sqlite_master;
SELECT name FROM main.sqlite_master;
SELECT name FROM 'sqlite_master';
SELECT name FROM main.'sqlite_schema' ORDER BY name;
SELECT name FROM temp.sqlite_master;
SELECT name FROM sqlite_temp_master;
SELECT yesterday.item.a FROM item;
SELECT main.item.a FROM item;
SELECT temp.item.a FROM item;
SELECT other.item, other.a FROM other, item WHERE other.a = item.a ORDER BY other.item, other.a;
SELECT other.a IS DISTINCT FROM other.item FROM other;
SELECT max(item.a, other.item) FROM item, other;
SELECT item.a FROM item GROUP BY item.a, item.b HAVING item.a > 0 ORDER BY item.a, item.b LIMIT 1;
INSERT INTO yesterday.item VALUES(3, 'z');
INSERT INTO item SELECT a + 10, b FROM yesterday.item;
INSERT INTO item VALUES((SELECT max(a) + 1 FROM yesterday.item), 'z');
INSERT INTO item VALUES(1, 'x') ON CONFLICT(a) DO UPDATE SET b = (SELECT max(b) FROM yesterday.item);
INSERT INTO yesterday.v VALUES(3, 'z');
REPLACE INTO temp.item VALUES(3, 'z');
UPDATE yesterday.item SET b = 'z';
UPDATE item SET b = other.item FROM yesterday.other WHERE other.a = item.a;
UPDATE item SET b = (SELECT max(item) FROM yesterday.other);
UPDATE item SET b = 'z' WHERE yesterday.item.a = 1;
UPDATE item SET b = 'w' WHERE main.item.a = 1 RETURNING b;
DELETE FROM yesterday.item;
DELETE FROM item WHERE a IN (SELECT a FROM yesterday.other);
DELETE FROM item WHERE a = 2 RETURNING yesterday.item.a;
SELECT * FROM item;
CREATE TABLE yesterday.copy(a);
CREATE TABLE copy AS SELECT * FROM yesterday.item;
CREATE VIEW yesterday.w AS SELECT * FROM item;
CREATE VIEW w AS SELECT * FROM yesterday.item;
CREATE INDEX yesterday.i ON item(b);
CREATE TRIGGER yesterday.t AFTER INSERT ON item BEGIN SELECT 1; END;
CREATE TRIGGER t AFTER INSERT ON item BEGIN INSERT INTO other SELECT a, 1 FROM yesterday.item; END;
ALTER TABLE yesterday.item ADD COLUMN c;
ALTER TABLE yesterday.item RENAME TO thing;
DROP TABLE yesterday.item;
DROP TABLE IF EXISTS yesterday.item;
DROP INDEX yesterday.item_b;
DROP VIEW yesterday.v;
DROP TRIGGER yesterday.vi;
ANALYZE yesterday.item;
REINDEX yesterday.item;
VACUUM yesterday;
PRAGMA yesterday.table_info(item);
PRAGMA yesterday.foreign_keys;
PRAGMA yesterday.user_version;
PRAGMA yesterday.integrity_check;
PRAGMA yesterday.foreign_key_check;
PRAGMA yesterday.nonsense;
PRAGMA main.table_info(item);
PRAGMA temp.table_info(item);
EXPLAIN SELECT * FROM yesterday.item;
CREATE TEMP TABLE item(c);
INSERT INTO item VALUES('temporary');
SELECT * FROM item;
SELECT * FROM temp.item;
SELECT * FROM main.item;
SELECT count(*) FROM yesterday.item;
PRAGMA main.table_info(item);
PRAGMA temp.table_info(item);
INSERT INTO main.item VALUES(9, 'main');
DELETE FROM temp.item;
SELECT * FROM main.item, temp.item;
SELECT * FROM main.item ORDER BY a;
)");
}
