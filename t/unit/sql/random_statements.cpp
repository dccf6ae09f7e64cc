// Random statements of every kind, over indexes of every kind, on a session and on stock SQLite: what they return, what they change
// and whether they fail agree. DDB_SEED=N begins there, DDB_STATEMENT_SEEDS=N goes on for longer.
#include <algorithm>
#include <iostream>

#include "database.hpp"
#include "doctest/doctest.h"
#include "env/random.hpp"
#include "unit/support/setting.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

/// A statement, and whether the order of its rows is said.
struct Statement {
  std::string text;
  bool ordered = false;
  bool index = false;  // CREATE INDEX that only makes things faster: stock SQLite 3.40 errs with some, and does without
};

class StatementGenerator {
 public:
  explicit StatementGenerator(uint64_t seed) : random_{seed} {}

  template <size_t N>
  std::string pick(const char* const (&options)[N]) {
    return options[random_.below(N)];
  }
  bool one_in(uint64_t n) { return random_.one_in(n); }
  uint64_t below(uint64_t n) { return random_.below(n); }

  std::string literal() {
    return pick({"NULL",  "0",     "1",     "2",      "3",   "5",  "-1",  "1.5", "5.0",          "2.0",  "'5'",
                 "'5.0'", "'abc'", "'ABC'", "'abc '", "'b'", "''", "'1'", "'2'", "'2024-06-30'", "x'35'"});
  }
  std::string type() {
    return pick(
        {"INTEGER", "INT", "TEXT", "TEXT", "TEXT COLLATE NOCASE", "TEXT COLLATE DECIMAL", "REAL", "NUMERIC", "DATE", "BLOB", ""});
  }
  std::string column() { return pick({"a", "b", "c", "d", "g"}); }
  std::string plain() { return pick({"b", "c", "d"}); }
  std::string of(const std::string& alias) { return alias + "." + column(); }
  std::string table() { return pick({"t", "u"}); }

  std::string create(const std::string& name) {
    const uint64_t kind = below(5);
    std::string body = kind == 0 ? "a INTEGER PRIMARY KEY" : kind == 1 ? "a " + type() + " PRIMARY KEY" : "a " + type();
    body += ", b " + type() + ", c " + type() + ", d " + type() + (one_in(5) ? " NOT NULL DEFAULT 'd'" : "");
    if (one_in(5)) body += ", UNIQUE(c, d)";
    if (one_in(6)) body += ", CHECK(b IS NOT 'forbidden')";
    if (kind == 2) return "CREATE TABLE " + name + "(" + body + ", PRIMARY KEY(a, b)) WITHOUT ROWID";
    return "CREATE TABLE " + name + "(" + body + ")";
  }
  /// Not REAL: where SQLite 3.40 sorts by such a column, it shows 2 for 2.0.
  std::string generated(const std::string& name) {
    return "ALTER TABLE " + name + " ADD COLUMN g " + pick({"INT", "TEXT", "TEXT COLLATE NOCASE", "NUMERIC", "BLOB", ""}) +
           " AS (" + pick({"b || 'g'", "coalesce(c, 'none')", "a + 1", "lower(d)", "iif(b IS NULL, c, d)", "b"}) + ")";
  }

  std::string expression(const std::string& alias) {
    return pick({"lower(", "coalesce(", "ifnull(", "abs(", "length("}) + of(alias) + ")";
  }
  /// What an index is on and what a condition compares are one kind of text, so that they meet.
  std::string indexed(const std::string& alias = "") {
    const std::string q = alias.empty() ? "" : alias + ".";
    const std::string column = q + this->column();
    switch (below(4)) {
      case 0: return "lower(" + column + ")";
      case 1: return "coalesce(" + column + ", 0)";
      case 2: return "ifnull(" + column + ", 'b')";
      default: return column + " || 'x'";
    }
  }
  std::string index_term(const std::string& alias = "") {
    const std::string column = (alias.empty() ? "" : alias + ".") + this->column();
    switch (below(5)) {
      case 0: return column + " IS NOT NULL";
      case 1: return column + " IS NULL";
      case 2: return column + " = " + pick({"5", "'abc'", "'b'", "2"});
      case 3: return column + " > " + pick({"1", "'abc'"});
      default: return column + " <> " + pick({"5", "'b'"});
    }
  }
  Statement index() {
    const std::string name = table();
    const bool unique = one_in(6);
    std::string sql =
        std::string{unique ? "CREATE UNIQUE" : "CREATE"} + " INDEX i" + std::to_string(++indexes_) + " ON " + name + "(";
    for (uint64_t n = 0; n <= below(2); ++n) {
      sql += (n > 0 ? ", " : "") + (one_in(3) ? indexed() : column()) + pick({"", "", "", " COLLATE NOCASE"}) +
             pick({"", "", " DESC"});
    }
    sql += ")";
    if (one_in(3)) sql += " WHERE " + index_term() + (one_in(4) ? " AND " + index_term() : "");
    return {sql, false, !unique};
  }

  std::string insert_rows(const std::string& name) {
    std::string sql = pick({"INSERT", "INSERT", "INSERT OR IGNORE", "INSERT OR REPLACE", "REPLACE", "INSERT OR FAIL"}) +
                      " INTO " + name + "(a, b, c, d) ";
    if (one_in(5))
      return sql + "SELECT " + pick({"coalesce(a, 0)", "coalesce(a, 0) + 20"}) + ", b, d, c FROM " + table() + " WHERE " +
             condition({"main"}, true) + " ORDER BY a, b, c, d LIMIT 3";
    sql += "VALUES ";
    for (uint64_t n = 0; n <= below(3); ++n)
      sql += (n > 0 ? ", (" : "(") + std::to_string(below(30)) + ", " + literal() + ", " + literal() + ", " + literal() + ")";
    if (sql.starts_with("INSERT INTO") && one_in(4))
      sql += pick({" ON CONFLICT DO NOTHING", " ON CONFLICT DO UPDATE SET b = excluded.c, d = 'upserted'"});
    if (one_in(4)) sql += " RETURNING " + returning(name);
    return sql;
  }
  /// Sub-queries that look at what the statement changes have no one answer, and SQLite 3.40 compares the row's columns as numbers.
  std::string returning(const std::string& name) {
    const std::string other = name == "t" ? "u" : "t";
    return pick({"*", "a, b, g", "a, typeof(b)"}) + (one_in(3) ? ", (SELECT count(*) FROM " + other + " AS o WHERE o." +
                                                                     column() + pick({" = ", " < ", " > "}) + literal() + ")"
                                                               : "");
  }

  std::string comparison() { return pick({" = ", " = ", " = ", " < ", " > ", " <= ", " >= ", " <> ", " IS ", " IS NOT "}); }
  std::string term(const std::vector<std::string>& from, bool bare) {
    const std::string& alias = from[below(from.size())];
    const std::string q = bare ? "" : alias;
    const std::string x = bare ? column() : of(alias);
    switch (below(12)) {
      case 0:
      case 1: return indexed(q) + pick({" = ", " = ", " > ", " <= "}) + literal();
      case 2:
      case 3: return index_term(q);
      case 4: return x + " IN (" + literal() + ", " + literal() + ")";
      case 5: return x + " BETWEEN " + literal() + " AND " + literal();
      case 6: return x + comparison() + (bare ? literal() : of(from[below(from.size())]));
      case 7: return x + pick({" = ", " < ", " > "}) + "(SELECT max(z." + column() + ") FROM " + table() + " AS z)";
      case 8: return "EXISTS (SELECT 1 FROM " + table() + " AS z WHERE z." + column() + pick({" = ", " < "}) + x + ")";
      case 9: return x + " IN (SELECT z." + column() + " FROM " + pick({"t", "u", "w"}) + " AS z)";
      default: return x + comparison() + literal();
    }
  }
  std::string condition(const std::vector<std::string>& from, bool bare = false) {
    std::string text = term(from, bare);
    for (uint64_t n = below(3); n > 0; --n) text += pick({" AND ", " AND ", " OR "}) + term(from, bare);
    return text;
  }

  Statement select() {
    switch (below(6)) {
      case 0: {
        const std::string kind = pick({" JOIN ", " LEFT JOIN ", " LEFT JOIN ", " RIGHT JOIN ", " FULL JOIN "});
        return {"SELECT x.a, x.g, y.a, y.g FROM " + table() + " AS x" + kind + table() + " AS y ON " + condition({"x", "y"}) +
                (one_in(2) ? " WHERE " + condition({"x", "y"}) : "")};
      }
      case 1:
        return {"SELECT count(*), count(a), max(b) IS NULL FROM t" + pick({" JOIN ", " LEFT JOIN ", " FULL JOIN "}) +
                "u USING (" + pick({"a", "b", "g", "a, c"}) + ")"};
      case 2: {
        const std::string kind = pick({" JOIN ", " LEFT JOIN "});
        return {"SELECT x.a, y.b, w.a, w.b FROM " + table() + " AS x" + kind + table() + " AS y ON " + condition({"x", "y"}) +
                pick({" JOIN ", " LEFT JOIN "}) + "w ON " + condition({"x", "w"})};
      }
      case 3:
        return {"SELECT a, b, (SELECT count(*) FROM " + table() + " AS y WHERE " + condition({"x", "y"}) + ") FROM " + table() +
                " AS x"};
      case 4: {
        const std::string name = table();
        return {"SELECT a, b, c, d, g FROM " + name + " WHERE " + condition({name}, true) + " ORDER BY " + column() +
                    pick({"", " DESC"}) + ", typeof(a), a, typeof(b), b, typeof(c), c, typeof(d), d",
                one_in(1)};
      }
      default: {
        const std::string name = table();
        return {"SELECT * FROM " + name + " WHERE " + condition({name}, true)};
      }
    }
  }

  std::string value(const std::string& name) {
    const std::string other = name == "t" ? "u" : "t";
    switch (below(6)) {
      case 0:
        return "(SELECT count(*) FROM " + other + " AS z WHERE z." + column() + pick({" = ", " < ", " > "}) + name + "." +
               column() + ")";
      case 1:
        return "(SELECT max(typeof(z.a) || z.a) FROM " + pick({"t", "u", "w"}) + " AS z WHERE z." + pick({"a", "b"}) +
               pick({" = ", " < "}) + name + "." + column() + ")";
      case 2: return column();
      default: return literal();
    }
  }
  std::string update() {
    const std::string name = table();
    std::string sql =
        "UPDATE " + pick({"", "", "", "OR IGNORE ", "OR REPLACE "}) + name + " SET " + plain() + " = " + value(name);
    if (one_in(4)) {
      const std::string other = name == "t" ? "u" : "t";
      return sql + " FROM (SELECT min(b) AS low, max(c) AS high FROM " + other + ") AS f WHERE " + name + "." + column() +
             pick({" = ", " < ", " <> "}) + "f." + pick({"low", "high"});
    }
    if (!one_in(6)) sql += " WHERE " + condition({name}, true);
    if (one_in(4)) sql += " RETURNING " + returning(name);
    return sql;
  }
  std::string erase() {
    const std::string name = table();
    return "DELETE FROM " + name + " WHERE " + condition({name}, true) + (one_in(4) ? " RETURNING a, b" : "");
  }
  std::string trigger() {
    const std::string name = table();
    const std::string event = pick({"INSERT", "UPDATE", "DELETE"});
    const std::string row = event == "DELETE" ? "old" : "new";
    const std::string body =
        pick({"INSERT INTO log VALUES('", "INSERT OR IGNORE INTO log VALUES('", "UPDATE log SET n = n + 1 WHERE what < "});
    return "CREATE TRIGGER g" + std::to_string(++triggers_) + " AFTER " + event + " ON " + name + " BEGIN " +
           (body.starts_with("UPDATE") ? body + row + "." + column()
                                       : body + event + "' || coalesce(" + row + "." + pick({"a", "b"}) + ", '-'), 1)") +
           "; END";
  }

  Statement next() {
    switch (below(16)) {
      case 0: return index();
      case 1: return {one_in(6) ? trigger() : "SELECT count(*) FROM log"};
      case 2:
      case 3: return {insert_rows(table())};
      case 4:
      case 5:
      case 6: return {update()};
      case 7: return {one_in(3) ? erase() : "SELECT 1"};
      case 8: return {pick({"BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT s", "ROLLBACK TO s", "RELEASE s"})};
      default: return select();
    }
  }

 private:
  Random random_;
  int indexes_ = 0;
  int triggers_ = 0;
};

std::string in_any_order(const std::string& rows) {
  std::vector<std::string> lines;
  for (size_t at = 0; at < rows.size();) {
    const size_t end = std::min(rows.find('\n', at), rows.size());
    lines.push_back(rows.substr(at, end - at));
    at = end + 1;
  }
  std::ranges::sort(lines);
  std::string text;
  for (const auto& line : lines) text += line + "\n";
  return text;
}

/// Of an error its kind: each engine may name another of several.
std::string outcome(const std::string& out, bool ordered) {
  const size_t at = out.find("Error: ");
  if (at == out.npos) return ordered ? out : in_any_order(out);
  const std::string_view error = std::string_view{out}.substr(at);
  for (const std::string_view kind : {"UNIQUE", "NOT NULL", "CHECK"})
    if (error.contains(std::string{kind} + " constraint failed")) return "constraint\n";
  return std::string{error.substr(0, error.find(':', 7))};
}

std::string regrouping(StatementGenerator& g, const std::string& table) {
  if (g.one_in(3)) return g.pick({"PRAGMA spread_tables = ", "PRAGMA spread_tables = ", "PRAGMA ungroup_tables = "}) + table;
  return "PRAGMA group_tables = '" + g.pick({"one", "one", "two"}) + "(" + table + "." + g.pick({"a", "b", "c"}) + ")'";
}

void run_statements(uint64_t seed, int statements, bool regroups = false) {
  StatementGenerator g{seed};
  Database database;
  Stock stock;
  stock.run("PRAGMA automatic_index = OFF");                        // SQLite 3.40 loses rows by them
  const auto session = database.session({.tells_decimals = true});  // by itself SQLite compares coalesce(decimal, 0) as a text
  std::string history;
  if (seed % 2 == 0 && seed <= 12) run(*session, "PRAGMA disabled_mechanisms = 'write_in_memory'");
  bool failed = false;
  const auto both = [&](const Statement& statement) {
    if (failed) return;
    std::string ours = run(*session, statement.text);
    std::string theirs = statement.index ? "" : stock.run(statement.text);
    // Where the table's first column is REAL, SQLite 3.40 returns all integers as such.
    for (std::string* rows : {&ours, &theirs})
      for (size_t at = 0; statement.text.contains(" RETURNING ") && (at = rows->find(".0", at)) != rows->npos;)
        rows->erase(at, 2);
    history += statement.text + ";\n";
    const bool same = statement.index ? true : outcome(ours, statement.ordered) == outcome(theirs, statement.ordered);
    if (same) return;
    failed = true;
    FAIL_CHECK("seed " << seed << "\n" << history << "-- ddb:\n" << ours << "-- sqlite3:\n" << theirs);
  };
  const auto look = [&] {
    for (const char* name : {"t", "u"})
      both({"SELECT a, b, c, d, g, typeof(a), typeof(b), typeof(c), typeof(d), typeof(g) FROM " + std::string{name}});
    both({"SELECT * FROM log"});
  };
  for (const char* name : {"t", "u"}) {
    both({g.create(name)});
    for (int i = 0; i < 8; ++i) both({g.insert_rows(name)});
    both({g.generated(name)});
  }
  both({"CREATE TABLE log(what TEXT PRIMARY KEY, n INT)"});
  both({"CREATE TEMP TABLE w(a " + g.type() + ", b " + g.type() + ", c, d, g)"});
  both({"INSERT INTO w VALUES(1, '5', 'abc', 2, 'b'), ('2024-06-30', 'b', 5, NULL, '2'), ('abc', 2, 1, 1, 1)"});
  for (int i = 0; i < 4; ++i) both(g.index());
  for (int i = 0; i < statements && !failed; ++i) {
    for (const char* name : {"t", "u"}) {
      if (!regroups || i % 16 != 0 || session->in_transaction()) break;
      const std::string pragma = regrouping(g, name), said = run(*session, pragma);
      history += pragma + ";\n";
      CHECK_MESSAGE((!said.contains("Error") || said.contains("differ in type")), history << said);
    }
    const Statement next = g.next();
    if (session->in_transaction() && next.text.starts_with("CREATE")) continue;  // t/unit/sql/session.cpp has these
    both(next);
    if (i % 8 == 7) look();
  }
  look();
  if (session->in_transaction()) both({"COMMIT"});
  look();
  if (!failed) CHECK_MESSAGE(run(*session, "PRAGMA integrity_check") == "ok\n", "seed " << seed << "\n" << history);
}

}  // namespace

TEST_CASE("random statements do as stock SQLite does") {
  const uint64_t first = setting("DDB_SEED", 1);
  const uint64_t seeds = setting("DDB_STATEMENT_SEEDS", 40);
  for (uint64_t seed = first; seed < first + seeds; ++seed) run_statements(seed, 60);
}

TEST_CASE("random statements do as stock SQLite does while tables join and leave groups (GR10)") {
  const uint64_t first = setting("DDB_SEED", 1);
  const uint64_t seeds = setting("DDB_STATEMENT_SEEDS", 40);
  for (uint64_t seed = first; seed < first + seeds; ++seed) run_statements(seed, 60, true);
}
