// A query for each of SQLite's bugs. t/5040 runs them with the newest library too.
#include "sql/rewrite/sqlite_bugs.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sql/numbering/sequence.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;

namespace {

struct BugCase {
  std::string_view bug;
  std::string query, rows;
  std::string before = {};  // @ stands for TEMP, or for nothing
  bool may_refuse = false;
};

constexpr std::string_view bug_tables = R"(
  CREATE @ TABLE pot (id INTEGER PRIMARY KEY NOT NULL, size INT, color TEXT);
  CREATE @ TABLE lid (id INTEGER PRIMARY KEY, pot INT, color TEXT COLLATE NOCASE);
  INSERT INTO pot VALUES (1, 10, 'red'), (2, 20, '05'), (3, NULL, 'Blue');
  INSERT INTO lid VALUES (7, 2, 'red'), (8, 2, 'blue'), (9, 4, NULL);)";

std::vector<BugCase> bug_cases() {
  const auto times_65 = [](std::string_view one, std::string_view between) {
    return fmt::to_string(fmt::join(std::vector(65, one), between));
  };
  return {
      {"a Bloom filter ignores the collation",
       "SELECT count(*) FROM pot, (SELECT DISTINCT color COLLATE RTRIM AS c FROM lid) WHERE c = 'red  '", "3"},
      {"count(*) of a compound ignores DISTINCT",
       "SELECT count(*) FROM (SELECT DISTINCT pot FROM lid UNION ALL SELECT id FROM pot)", "5"},
      {"an implied equality has another collation",
       "SELECT p.id FROM pot p CROSS JOIN lid l WHERE p.color = l.color AND l.color = 'RED'", "1"},
      {"an indexed expression is that of another row",
       "SELECT l.id * 2 FROM pot p RIGHT JOIN lid l ON l.pot = p.id ORDER BY l.id", "14 16 18",
       "CREATE INDEX twice ON lid (pot, id * 2)"},
      {"a recursion counts as sorted",
       "WITH RECURSIVE r(n) AS (SELECT 3 UNION ALL SELECT n - 1 FROM r WHERE n > 1 ORDER BY 1) SELECT n FROM r ORDER BY n",
       "1 2 3"},
      {"EXISTS as a join repeats rows",
       "SELECT id FROM pot WHERE EXISTS (SELECT 1 FROM lid WHERE lid.pot >= pot.id) LIMIT 9 OFFSET 1", "2 3"},
      {"a reduced RIGHT JOIN loses rows",
       "SELECT count(*) FROM (SELECT 0) JOIN (SELECT 1 AS yes FROM (SELECT 1 FROM pot LEFT JOIN lid ON 0)) AS q ON q.yes, pot "
       "RIGHT JOIN (SELECT 2 FROM (SELECT 3)) WHERE pot.size",
       "6"},
      {"an unused join cancels ORDER BY",
       "SELECT l.id FROM pot p LEFT JOIN lid u ON u.id = p.size JOIN lid l ON l.pot = p.id WHERE p.id = 2 ORDER BY l.id DESC",
       "8 7"},
      {"a LEFT JOIN clears a subquery",
       "SELECT quote(q.n) FROM pot LEFT JOIN (SELECT id, (SELECT max(size) FROM pot) AS n FROM lid) q ON q.id = pot.id % 2 * 7",
       "20 NULL 20"},
      {"a moving min() ignores its FILTER",
       "SELECT quote(min(id) FILTER (WHERE id > 1) OVER (ORDER BY id ROWS 1 PRECEDING)) FROM pot", "NULL 2 2"},
      {"DISTINCT with 64 sort keys loses a value",
       "SELECT DISTINCT " + times_65("7", ", ") + " ORDER BY " + times_65("'k'", ", "), times_65("7", "|")},
      {"an equal constant has another type",
       "SELECT mean FROM (SELECT avg(size) AS mean FROM pot) WHERE mean = 15 AND mean / 2 > 7", "15.0"},
      {"a pushed-down text counts as JSON", "SELECT j FROM (SELECT +json('[]') AS j) WHERE json_quote(j) = '\"[]\"'", "[]"},
      {"UNION ALL loses a WHERE",
       "SELECT * FROM (SELECT id FROM pot WHERE size = 10 UNION ALL SELECT l.id FROM pot RIGHT JOIN lid l ON l.pot = pot.id)",
       "1 7 8 9"},
      {"UNION ALL loses a WHERE",
       "SELECT * FROM (SELECT id FROM pot WHERE size = 10 UNION ALL SELECT l.id FROM pot RIGHT JOIN lid l ON l.pot = pot.id "
       "ORDER BY l.id) ORDER BY 1 DESC",
       "9 8 7 1"},
      {"a false ON empties a RIGHT JOIN",
       "SELECT lid.id FROM pot a JOIN pot b ON a.id = b.id AND 1 > 2 RIGHT JOIN lid ON lid.pot = a.id", "7 8 9"},
      {"a false ON empties a RIGHT JOIN",
       "SELECT (SELECT count(*) FROM pot a JOIN pot b ON o.id > 3 RIGHT JOIN lid ON lid.pot = a.id) FROM pot o", "3 3 3"},
      {"a function finds no partners", "SELECT quote(size) FROM pot RIGHT JOIN json_each('[2, 5]') ON json_each.value = pot.id",
       "20 NULL"},
      {"OFFSET keeps a DISTINCT value", "SELECT quote((SELECT DISTINCT pot FROM lid LIMIT 1 OFFSET 2))", "NULL"},
      {"IN takes one row of a subquery", "SELECT id FROM pot WHERE id IN ((SELECT id - 6 FROM lid))", "1 2 3"},
      {"NOT NULL holds for no row", "SELECT id IS NULL, max(size) FROM pot WHERE size > 99", "1|"},
      {"RETURNING borrows NOT NULL", "DELETE FROM pot WHERE id > 1 RETURNING size IS NULL", "0 1"},
      {"RETURNING borrows a type",
       "INSERT INTO kept VALUES (0.5, 4, '05') RETURNING n, code = '5', code = 'X' OR kept.code = '05'", "4|0|1",
       "CREATE @ TABLE kept (share REAL, n INT, code TEXT)"},
      {"WHERE sees its own change", "SELECT id FROM pot", "2 3",
       "DELETE FROM pot WHERE size = 10 OR id = (SELECT min(id) FROM pot)"},
      {"WHERE sees its own change", "SELECT id FROM pot", "3",
       "DELETE FROM pot WHERE size = 10 OR id = (SELECT min(id) + 1 FROM pot)"},
      {"WHERE sees its own change", "SELECT size FROM pot", "0 0 0",
       "UPDATE pot SET size = 0 WHERE color = 'red' OR id < (SELECT min(size) FROM pot)"},
      {"RETURNING borrows a type",
       "INSERT INTO kept VALUES ('a', 10, '2031-05-06') RETURNING n > '9', (SELECT n > 9 FROM kept k LIMIT 0) IS NULL, (SELECT n "
       "> 9), day > '2031-01-01'",
       "1|1|1|1", "CREATE @ TABLE kept (code TEXT, n INT, day DATE)"},
      {"RETURNING borrows a type",
       "INSERT INTO kept VALUES (1, 4) RETURNING CASE n WHEN '4' THEN 1 END, n BETWEEN '3' AND '5', n NOT BETWEEN '3' AND '5'",
       "1|1|0", "CREATE @ TABLE kept (id INT, n INT)"},
      {"RETURNING borrows a type",
       "INSERT INTO kept VALUES ('a', 4, 'b') RETURNING n COLLATE NOCASE BETWEEN '3' AND '5', rowid BETWEEN '0' AND '2', "
       "(n, 1) = ('4', 1), '4' IN (SELECT n), (SELECT n) = '4', +word = 'B', nullif(word, 'B') IS NULL",
       "1|1|1|1|1|1|1", "CREATE @ TABLE kept (code, n INT, word TEXT COLLATE NOCASE)"},
      {"RETURNING * borrows REAL", "INSERT INTO kept VALUES (1, 9007199254740993) RETURNING *", "1.0|9007199254740993",
       "CREATE @ TABLE kept (share REAL, n INT)"},
      {"a merged column has no type", "SELECT id FROM pot FULL JOIN lid USING (id) WHERE id = '7'", "7"},
      {"a second USING has no type",
       "SELECT count(*) FROM lid LEFT JOIN lid b USING (color) RIGHT JOIN pot USING (color) WHERE lid.id", "2", "", true},
      {"USING matches a missing row", "SELECT quote(pot.id) FROM (SELECT 1) LEFT JOIN box ON true LEFT JOIN pot USING (size)",
       "NULL", "CREATE @ TABLE box (size INT NOT NULL)"},
      {"a partial index proves a later ON",
       "SELECT count(b.id) FROM pot a RIGHT JOIN lid ON lid.pot > 5 LEFT JOIN pot b ON lid.pot > 5", "0",
       "CREATE INDEX large ON lid (pot) WHERE pot > 5"},
      {"an outer aggregate is read early",
       "SELECT (SELECT count(i) + (SELECT total) FROM (SELECT sum(p.size) AS total, l.id AS i FROM lid l)) FROM pot p", "33", "",
       true},
      {"a position has 32 bits", "SELECT substr('kettle', 2, 4294967297)", "ettle"},
      {"a position has 32 bits", "SELECT substr(color, 2, (id << 32) + 1), round(1.25, id << 32) FROM pot WHERE id = 1",
       "ed|1.25"},
      {"a position has 32 bits", "SELECT substr(color, id << 32, 2 - (id << 32)) FROM pot WHERE id = 1", "ed", "", true},
      {"a position has 32 bits",
       "SELECT quote('[5]' ->> (id << 32)), quote(json_extract('[5]', '$[#-4294967297]')), json_set('[5]', '$[' || (id << 32) || "
       "']', 6), "
       "json_extract('{\"[4294967296]\": 7}', '$.\"[4294967296]\"') FROM pot WHERE id = 1",
       "NULL|NULL|[5]|7"},
      {"a position has 32 bits",
       "INSERT INTO kept VALUES ('ab', 1), ('ac', 1), (substr('xyz', 1, 1 << 32), 1) "
       "ON CONFLICT (substr(s, 1, n)) WHERE round(1, n) DO NOTHING; SELECT s FROM kept",
       "ab xyz", "CREATE @ TABLE kept (s, n); CREATE UNIQUE INDEX head ON kept (substr(s, 1, n)) WHERE round(1, n)"},
      {"RETURNING shows a whole REAL as an integer",
       "INSERT INTO kept VALUES (1, 2), (2, 'x') RETURNING share, ifnull(share, 0), *", "2.0|2.0|1|2.0 x|x|2|x",
       "CREATE @ TABLE kept (n INT, share REAL)"},
      {"a compound converts to its first type",
       "SELECT quote(q.size) FROM lid CROSS JOIN (SELECT size, id FROM pot UNION SELECT color, id FROM pot) q WHERE lid.id = 7 "
       "AND q.id = '2' ORDER BY 1",
       "'05' 20"},
      {"a compound converts to its first type",
       "WITH q AS MATERIALIZED (SELECT * FROM shade UNION ALL VALUES (7)) SELECT quote(c) FROM q WHERE c = 'RED' OR c = 7",
       "'red' 7", "CREATE @ VIEW shade (c) AS SELECT color FROM lid"},
      {"a merged column has no type",
       "WITH p AS (SELECT * FROM pot) SELECT id FROM p FULL JOIN (SELECT id FROM lid) USING (id) WHERE id = '7'", "7"},
      {"a row loses its collations", "SELECT id FROM shade WHERE (SELECT 'RED', 1) >= (c, 1)", "7 8",
       "CREATE @ VIEW shade AS SELECT id, color AS c FROM lid"},
      {"a row loses its collations", "SELECT id FROM lid WHERE (SELECT 'RED', 1) >= (color, 1)", "7 8"},
      {"a row with NULL ignores those of a list", "SELECT quote((NULL, 'RED') IN (SELECT id, color FROM lid WHERE id = 7))",
       "NULL"},
      {"OR merges two collations", "SELECT l.id FROM lid l, pot p WHERE p.id = 3 AND (p.color > l.color OR l.color = p.color)",
       "8"},
      {"OR merges two collations", "SELECT count(*) FROM tag, (SELECT 'AB' AS y) WHERE (x >= y AND x) OR (y BETWEEN 1 AND x)",
       "1",
       "CREATE @ TABLE tag (x COLLATE NOCASE); CREATE INDEX by_x ON tag (x); INSERT INTO tag VALUES ('a');"
       "CREATE TEMP TABLE unrelated (a)"},
      {"RETURNING borrows a type",
       "INSERT INTO lid VALUES (1, 1, 'RED') RETURNING (SELECT count(*) FROM (pot JOIN (SELECT 1)) WHERE lid.color = pot.color)",
       "1"},
      {"RETURNING borrows a type",
       "INSERT INTO tag VALUES (1, 'RED') RETURNING (SELECT count(*) FROM (pot JOIN (SELECT 1)) WHERE shade = pot.color)", "1",
       "CREATE @ TABLE tag (n INTEGER PRIMARY KEY, shade TEXT COLLATE NOCASE)"},
      {"OR merges two collations", "DELETE FROM pair WHERE (x > y OR y = x) RETURNING id", "1",
       "CREATE @ TABLE pair (id INT, x TEXT, y TEXT COLLATE NOCASE); CREATE INDEX by_x ON pair (x);"
       "INSERT INTO pair VALUES (1, 'Blue', 'blue'), (2, 'Blue', 'red')"},
      {"OR merges two collations", "SELECT id FROM pair WHERE (SELECT 1 FROM lid WHERE id = 8 AND (x > color OR color = x))", "1",
       "CREATE @ TABLE pair (id INT, x TEXT); INSERT INTO pair VALUES (1, 'Blue'), (2, 'Amber')"},
      {"a subquery converts between 5 and 5.0",
       "WITH q AS MATERIALIZED (SELECT size FROM pot UNION ALL SELECT 15.0) SELECT size / 2 FROM q WHERE size < "
       "'20'",
       "5 7.5"},
      {"a subquery converts between 5 and 5.0", "SELECT quote(column1) FROM (VALUES (CAST(3 AS REAL)), (5))", "3.0 5"},
      {"a subquery converts between 5 and 5.0",
       "WITH q AS MATERIALIZED (SELECT CAST(5.0 AS NUMERIC) AS n) SELECT n / 2, n IN ('5', 'x') FROM q", "2.5|1"},
      {"a LEFT JOIN clears a subquery",
       "SELECT quote((SELECT 1 FROM lid LEFT JOIN (SELECT size AS v FROM lid) ON v = 99 WHERE v OR false)) FROM pot",
       "NULL NULL NULL"},
      {"an equal constant has another type",
       "SELECT count(p.id) FROM (SELECT 7.0 AS n) LEFT JOIN pot p ON p.id < n / 2 LEFT JOIN lid l ON n = 7 WHERE l.id = 9", "3"},
      {"IS takes a test for TRUE",
       "SELECT count(*) FROM (SELECT sum(size) OVER (PARTITION BY id) FROM pot) WHERE 5 IS NOT ('a' NOTNULL)", "3"},
      {"IN exchanges the values of a row", "SELECT (4, 'b') IN (SELECT place, hall FROM seat)", "1",
       "CREATE @ TABLE seat (hall TEXT, place INT, PRIMARY KEY (hall, place)); INSERT INTO seat VALUES ('b', 4)"},
      {"an empty list drops an aggregate", "SELECT max(size) IN (), (1, min(id)) NOT IN () FROM pot", "0|1"},
      {"an index compares rows by its own collation",
       "SELECT count(*) FROM pot CROSS JOIN tag WHERE pot.id = 1 AND (5, color) > (n, word)", "1",
       "CREATE @ TABLE tag (n, word TEXT PRIMARY KEY COLLATE NOCASE) WITHOUT ROWID; CREATE INDEX by_n ON tag (n);"
       "INSERT INTO tag VALUES (5, 'ROSE')"},
      {"likely() keeps an affinity", "SELECT count(*) FROM lid, digits WHERE 9 < likely(d)", "6",
       "CREATE INDEX by_digits ON pot (CAST(size AS TEXT)); CREATE @ VIEW digits AS SELECT CAST(size AS TEXT) AS d FROM pot"},
      {"excluded has a whole REAL as an integer", "SELECT quote(a) FROM kept", "3.0",
       "CREATE @ TABLE kept (a, b AS (a + 1), share REAL, n UNIQUE); INSERT INTO kept (n) VALUES (1);"
       "INSERT INTO kept (share, n) VALUES (3, 1) ON CONFLICT (n) DO UPDATE SET a = excluded.share"},
      {"a repeated ON CONFLICT damages an index", "SELECT size FROM pot WHERE size > 0 ORDER BY size", "15 20",
       "CREATE UNIQUE INDEX by_size ON pot (size);"
       "REPLACE INTO pot VALUES (1, 15, '') ON CONFLICT (size) DO UPDATE SET id = 8 ON CONFLICT (size) DO UPDATE SET id = 9"},
      {"WITH hides the target of a limited change", "SELECT id FROM pot", "3",
       "WITH pot AS (VALUES (5)) DELETE FROM pot ORDER BY id LIMIT 2"},
      {"RETURNING lacks the unchanged columns of a view", "UPDATE shown SET size = 5 WHERE id = 1 RETURNING *", "1|5|red",
       "CREATE @ VIEW shown AS SELECT * FROM pot;"
       "CREATE @ TRIGGER resize INSTEAD OF UPDATE ON shown BEGIN UPDATE pot SET size = new.size WHERE id = old.id; END"},
      {"a trigger of an upsert reads a freed value", "SELECT count(*) FROM pot", "3",
       "CREATE TABLE page (n INT UNIQUE, body TEXT); CREATE @ TABLE copy AS SELECT l.id AS n, printf('%.8000c', l.id) AS body "
       "FROM lid l CROSS JOIN pot; "
       "CREATE TRIGGER same BEFORE UPDATE ON page BEGIN SELECT raise(ABORT, 'differs') WHERE old.body <> new.body; END; "
       "INSERT INTO page SELECT n, body FROM copy WHERE true ON CONFLICT (n) DO UPDATE SET body = excluded.body"},
  };
}

/// Behind the rows of each stands the number of its calls.
std::vector<BugCase> effect_cases() {
  return {
      {"an unused result is not computed", "SELECT count(*) FROM (SELECT nextval('s') FROM pot LIMIT 2)", "2 2"},
      {"a pushed-down subquery runs twice", "SELECT id FROM (SELECT DISTINCT id FROM pot) WHERE id = (SELECT nextval('s'))",
       "1 1"},
      {"a joined subquery runs for each row",
       "SELECT count(DISTINCT n) FROM pot, (SELECT nextval('s') AS n FROM pot LIMIT -1 OFFSET 0)", "3 3"},
      {"a joined subquery runs for each row",
       "WITH RECURSIVE t (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t) SELECT nextval('s') FROM t CROSS JOIN pot LIMIT 2",
       "1 2 2"},
      {"EXISTS as a join runs for each row", "SELECT id FROM pot WHERE EXISTS (SELECT 1 FROM lid WHERE nextval('s'))", "1 2 3 1"},
      {"a subquery is computed last", "SELECT id FROM pot WHERE (SELECT pot.id) < 3 OR nextval('s') > 1", "1 2 1"},
      {"a subquery is computed last", "SELECT CASE WHEN (SELECT pot.id) > 2 AND(nextval('s')) THEN 1 ELSE 0 END FROM pot",
       "0 0 1 1"},
  };
}

/// The rows of the script, with spaces between them.
std::string rows_in_a_line(sql::Session& session, std::string script, std::string_view temp = "") {
  for (size_t at = script.find('@'); at != script.npos; at = script.find('@')) script.replace(at, 1, temp);
  std::string rows = test::script(session, script);
  std::ranges::replace(rows, '\n', ' ');
  return rows.substr(0, rows.size() - 1);
}

}  // namespace

TEST_CASE("SQLite's bugs: each has a case") {
  std::vector<BugCase> cases = bug_cases();
  std::ranges::move(effect_cases(), std::back_inserter(cases));
  for (const std::string_view bug : sql::known_sqlite_bugs())
    CHECK_MESSAGE(std::ranges::count(cases, bug, &BugCase::bug) > 0, std::string{bug});
}

TEST_CASE("SQLite's bugs reach no statement, view or trigger, of stored or temporary tables") {
  for (const BugCase& one : bug_cases()) {
    for (const std::string temp : {"", "TEMP"}) {
      INFO(temp, " ", one.query);
      test::Database db;
      const auto session = db.session();
      const auto rows = [&](const std::string& script) { return rows_in_a_line(*session, script, temp); };
      CHECK(rows(std::string{bug_tables} + one.before) == "");
      if (one.may_refuse && rows(one.query).contains("wrongly: use SQLite")) continue;
      CHECK(rows(one.query) == one.rows);
      if (sql::parse_statement(one.query).head.kind != sql::StatementKind::select) continue;
      CHECK(rows(fmt::format("CREATE @ TABLE fired (a); CREATE @ TABLE found AS SELECT * FROM ({0}) LIMIT 0;"
                             "CREATE @ TRIGGER t AFTER INSERT ON fired BEGIN INSERT INTO found {0}; END;"
                             "INSERT INTO fired VALUES (1); SELECT * FROM found; DROP TRIGGER t",
                             one.query)) == one.rows);
      CHECK(rows("CREATE @ VIEW v AS " + one.query + "; SELECT * FROM v") == one.rows);
    }
  }
}

TEST_CASE("SQLite's bugs: calls with effects run as often as with 3.40, in statements and views") {
  for (const BugCase& one : effect_cases()) {
    for (const std::string& query : {one.query, "CREATE VIEW v AS " + one.query + "; SELECT * FROM v"}) {
      INFO(query);
      test::Database db;
      const auto session = db.session();
      CHECK(rows_in_a_line(*session, std::string{bug_tables} + sql::Sequence{}.create_text("s")) == "");
      CHECK(rows_in_a_line(*session, query + "; SELECT nextval('s') - 1") == one.rows);
    }
  }
}

TEST_CASE("SQLite's bugs: a rewritten result keeps its name") {
  test::Database db;
  test::Rows rows;
  REQUIRE(db.session()->execute("SELECT (SELECT DISTINCT 1 LIMIT 1, 1)", {}, rows));
  CHECK(rows.names.at(0).name == "(SELECT DISTINCT 1 LIMIT 1, 1)");
}

TEST_CASE("SQLite's bugs: a change finds all rows of a list of pairs") {
  test::Database db;
  CHECK(rows_in_a_line(*db.session(),
                       "CREATE TABLE seat (id INTEGER PRIMARY KEY, hall INT, sold INT, UNIQUE (hall, id));"
                       "INSERT INTO seat VALUES (1, 5, 0), (2, 2, 0); CREATE TABLE sale AS SELECT * FROM seat;"
                       "UPDATE seat SET sold = 1 WHERE (id, hall) IN (SELECT id, hall FROM sale); SELECT sold FROM seat") ==
        "1 1");
}

TEST_CASE("SQLite's bugs: a CAST does not prove the condition of a partial index on texts") {
  test::Database db;
  CHECK(rows_in_a_line(*db.session(),
                       "CREATE TABLE t (k INT, code TEXT); CREATE INDEX seven ON t (k) WHERE code = 7;"
                       "INSERT INTO t VALUES (1, '7'), (1, '007');"
                       "SELECT code FROM t WHERE k = 1 AND code = CAST(7 AS INT);"
                       "CREATE VIEW v AS SELECT *, CAST(7 AS INT) AS n FROM t; SELECT code FROM v WHERE k = 1 AND code = n") ==
        "7 007 7 007");
}
