// Dice statements on random schemas with rows: what the difference makes of the old rows is what sqlite3 makes of them at home.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <random>

#include "case.hpp"
#include "sql/row/query.hpp"
#include "sql/row/rows.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema_text/schema_rows.hpp"

using namespace migrate_case;
using sql::PrivateDb;
using sql::Query;

namespace {

class Dice {
 public:
  explicit Dice(uint64_t seed) : engine_{seed} {}
  size_t below(size_t n) { return engine_() % n; }
  bool chance(size_t percent) { return below(100) < percent; }
  template <class T>
  const T& of(const std::vector<T>& all) {
    return all[below(all.size())];
  }

 private:
  std::mt19937_64 engine_;
};

std::vector<std::string> column(sqlite3* db, const std::string& query) {
  std::vector<std::string> values;
  const auto rows = Query::prepare(db, query);
  REQUIRE_MESSAGE(rows, query << ": " << rows.error().message);
  while (rows->next().value_or(false)) values.push_back(rows->text(0));
  return values;
}

/// A database at home, and the statements that it took.
class Home {
 public:
  explicit Home(Dice& random) : random_{random} { (void)db.run("PRAGMA foreign_keys = OFF"); }

  PrivateDb db;
  std::string script;

  /// All of it, or nothing.
  bool run(const std::string& sql) {
    REQUIRE(db.run("SAVEPOINT s"));
    const bool done = db.run(sql).has_value();
    REQUIRE(db.run(done ? "RELEASE s" : "ROLLBACK TO s; RELEASE s"));
    if (done) script += sql + "\n";
    return done;
  }

  std::vector<std::string> tables() {
    return column(db.get(), "SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY rowid");
  }
  std::vector<std::string> columns(const std::string& table) {
    return column(db.get(), "SELECT name FROM pragma_table_info('" + table + "') WHERE name <> 'id'");
  }

  std::string literal() { return random_.of<std::string>({"NULL", "0", "7", "'x'", "'Ab '", "2.5", "'12'", "''"}); }
  std::string type() { return random_.of<std::string>({"TEXT", "INT", "REAL", "", "TEXT COLLATE NOCASE", "NUMERIC"}); }
  std::string fresh(const std::string& prefix) { return fmt::format("{}{}", prefix, ++names_); }

  std::string expression(const std::vector<std::string>& of, int depth = 2) {
    if (depth == 0 || of.empty() || random_.chance(20)) return of.empty() || random_.chance(30) ? literal() : random_.of(of);
    const auto inner = [&] { return expression(of, depth - 1); };
    switch (random_.below(9)) {
      case 0: return "lower(" + inner() + ")";
      case 1: return inner() + " || '-'";
      case 2: return "coalesce(" + inner() + ", " + inner() + ")";
      case 3: return "CASE WHEN " + inner() + " IS NULL THEN " + inner() + " ELSE " + inner() + " END";
      case 4: return "length(" + inner() + ")";
      case 5: return "(" + inner() + " + 1)";
      case 6: return "CAST(" + inner() + " AS TEXT)";
      case 7: return "iif(" + inner() + " = " + inner() + ", " + inner() + ", 'no')";
      default: return "substr(" + inner() + ", 1, 2)";
    }
  }

  void create() {
    const std::string table = fresh("t");
    std::string definition = random_.chance(70) ? "id INTEGER PRIMARY KEY" : "id INT";
    for (size_t i = 0, n = 1 + random_.below(4); i < n; ++i) {
      definition += ", " + fresh("c") + " " + type() + (random_.chance(20) ? " DEFAULT 'd'" : "");
    }
    const std::string create = "CREATE TABLE " + table + " (" + definition + ")";
    std::string insert = "INSERT INTO " + table + " VALUES ";
    const size_t width = static_cast<size_t>(std::ranges::count(definition, ',')) + 1;
    for (int row = 1; row < 7; ++row) {
      insert += fmt::format("{}({}", row == 1 ? "" : ", ", row);
      for (size_t i = 1; i < width; ++i) insert += ", " + literal();
      insert += ")";
    }
    run(create + "; " + insert + ";");
  }

  /// What a migration does, one thing at a time.
  void change(bool rebuilds) {
    const auto all = tables();
    if (all.empty()) return create();
    const std::string table = random_.of(all);
    const auto has = columns(table);
    const std::string one = has.empty() ? "nothing" : random_.of(has);
    const std::string alter = "ALTER TABLE " + table;
    switch (random_.below(rebuilds ? 14 : 8)) {
      case 0:
      case 1:
        run(alter + " ADD COLUMN " + fresh("c") + " " + type() + (random_.chance(50) ? " DEFAULT " + literal() : "") + ";");
        break;
      case 2: run(alter + " DROP COLUMN " + one + ";"); break;
      case 3: run(alter + " RENAME COLUMN " + one + " TO " + fresh("c") + ";"); break;
      case 4: run(alter + " RENAME TO " + fresh("t") + ";"); break;
      case 5:
      case 6:
      case 7: {
        std::string set = one + " = " + expression(has);
        if (has.size() > 1 && random_.chance(30) && has[0] != one) set += ", " + has[0] + " = " + expression(has);
        run("UPDATE " + table + " SET " + set + (random_.chance(30) ? " WHERE " + expression(has) + " IS NOT NULL" : "") + ";");
        break;
      }
      case 8: run("CREATE INDEX " + fresh("i") + " ON " + table + " (" + one + ");"); break;
      case 9: run("DROP TABLE " + table + ";"); break;
      case 10: create(); break;
      default: rebuild(table, has);
    }
  }

 private:
  void rebuild(const std::string& table, const std::vector<std::string>& has) {
    std::string definition = "id", names = "id", values = "id";
    definition += column(db.get(), "SELECT pk FROM pragma_table_info('" + table + "') WHERE name = 'id'").front() == "1"
                      ? " INTEGER PRIMARY KEY"
                      : " INT";
    for (const std::string& name : has) {
      if (random_.chance(15)) continue;
      definition += ", " + name + " " + type() +
                    (random_.chance(10)   ? " NOT NULL"
                     : random_.chance(10) ? " CHECK (" + name + " <> 'q')"
                                          : "");
      names += ", " + name;
      values += ", " + (random_.chance(70) ? name : expression(has));
    }
    if (random_.chance(30)) definition += ", " + fresh("c") + " " + type() + " DEFAULT " + literal();
    run("CREATE TABLE n (" + definition + "); INSERT INTO n (" + names + ") SELECT " + values + " FROM " + table +
        "; DROP TABLE " + table + "; ALTER TABLE n RENAME TO " + table + ";");
  }

  Dice& random_;
  int names_ = 0;
};

std::vector<std::string> contents(sqlite3* db, const sql::Table& table) {
  std::string all = "''";
  for (const auto& one : table.columns) all += " || ' ' || quote(" + sql::quote_name(one.name) + ")";
  return column(db, "SELECT " + all + " FROM " + sql::quote_name(table.name) + " ORDER BY 1");
}

/// The new side, out of the schema before, its rows, and the difference.
std::unique_ptr<PrivateDb> applied(sqlite3* old, const sql::Schema& before, const migrate::Difference& difference) {
  auto db = std::make_unique<PrivateDb>();
  for (const auto& row : schema_rows(difference.after))
    if (row.sql) REQUIRE(db->run(*row.sql));
  for (const std::string& seed : difference.seeds) REQUIRE(db->run(seed));
  for (const auto& [id, table] : difference.after.tables) {
    const auto was = before.tables.find(id);
    if (was == before.tables.end()) continue;
    std::map<uint32_t, std::string> made;
    for (const auto& change : difference.tables)
      if (change.table == id)
        for (const auto& one : change.up) made[one.column] = one.expression;
    std::string select, marks;
    for (const auto& one : table.columns) {
      const sql::Column* same = was->second.column(one.id);
      const auto literal = [&] {
        const auto value = sql::missing_value(one);
        const auto quoted = Query::prepare(db->get(), "SELECT quote(?1)");
        quoted->bind(1, to_view(value));
        REQUIRE(quoted->next());
        return quoted->text(0);
      };
      select += (select.empty() ? "" : ", ") + (made.contains(one.id) ? made[one.id]
                                                : same != nullptr     ? sql::quote_name(same->name)
                                                                      : literal());
      marks += marks.empty() ? "?" : ", ?";
    }
    const auto rows = Query::prepare(old, "SELECT " + select + " FROM " + sql::quote_name(was->second.name));
    REQUIRE_MESSAGE(rows, select << ": " << rows.error().message);
    const auto insert = Query::prepare(db->get(), "INSERT INTO " + sql::quote_name(table.name) + " VALUES (" + marks + ")");
    while (rows->next().value_or(false)) {
      std::vector<sql::ValueView> values;
      for (int i = 0; i < rows->columns(); ++i) values.push_back(rows->column(i));
      const auto done = insert->run(values);
      REQUIRE_MESSAGE(done, select << ": " << done.error().message);
    }
  }
  return db;
}

sql::Schema read(sqlite3* db) {
  auto schema = sql::read_schema(db, {});
  REQUIRE(schema);
  return *std::move(schema);
}

/// Everything but ids: a line for each table's column and index.
std::string shape(sqlite3* db) {
  std::string text;
  for (const std::string& line : column(db,
                                        "SELECT t.name || ' ' || c.name || ' ' || c.type || ' ' || c.\"notnull\" || ' ' || "
                                        "coalesce(c.dflt_value, '-') || ' ' || c.pk FROM sqlite_schema t, "
                                        "pragma_table_info(t.name) c WHERE t.type = 'table' ORDER BY t.name, c.cid"))
    text += line + "\n";
  for (const std::string& line : column(db, "SELECT tbl_name || '.' || name FROM sqlite_schema WHERE type = 'index' ORDER BY 1"))
    text += line + "\n";
  return text;
}

}  // namespace

TEST_CASE("difference: done to the old rows it gives what the files do in sqlite3") {
  int told = 0;
  for (uint64_t seed = 0; seed < 1500; ++seed) {
    Dice random{seed};
    Home home{random};
    for (size_t i = 0, n = 1 + random.below(3); i < n; ++i) home.create();
    const std::string setup = std::exchange(home.script, "");
    PrivateDb old;
    REQUIRE(old.run(setup));
    const sql::Schema before = read(old.get());
    for (size_t i = 0, n = 1 + random.below(5); i < n; ++i) home.change(true);

    const auto difference = migrate::difference(before, {migration(home.script)}, now);
    if (!difference) {
      const std::string& message = difference.error().message;
      const bool known =
          message.contains("which 1.sql") || message.contains("and nothing else about it") || message.contains("other keys");
      CHECK_MESSAGE(known, seed << ": " << setup << "\n" << home.script << message);
      continue;
    }
    ++told;
    CAPTURE(seed);
    CAPTURE(setup);
    CAPTURE(home.script);
    CAPTURE(lines(*difference));
    const auto anew = applied(old.get(), before, *difference);
    REQUIRE(shape(anew->get()) == shape(home.db.get()));
    for (const auto& [id, table] : difference->after.tables)
      REQUIRE(contents(anew->get(), table) == contents(home.db.get(), table));
  }
  CHECK(told > 800);
}

TEST_CASE("difference: the part down gives old clients what it gives in sqlite3") {
  int looked = 0;
  for (uint64_t seed = 0; seed < 800; ++seed) {
    Dice random{seed};
    Home home{random};
    home.create();
    const std::string setup = std::exchange(home.script, "");
    const sql::Schema before = read(home.db.get());
    for (size_t i = 0, n = 1 + random.below(3); i < n; ++i) home.change(true);
    const std::string up = std::exchange(home.script, "");
    const sql::Schema after = read(home.db.get());
    PrivateDb rows;
    REQUIRE(rows.run(setup + up));
    // Columns come back under their names, made of what there is.
    for (const auto& [id, table] : before.tables) {
      const sql::Table* is = after.tables.size() == 1 ? &after.tables.begin()->second : nullptr;
      if (is == nullptr) continue;
      const auto has = home.columns(is->name);
      for (const auto& one : table.columns) {
        if (is->find_column(one.name) != nullptr) continue;
        home.run("ALTER TABLE " + is->name + " ADD COLUMN " + one.name + " " + one.type + "; UPDATE " + is->name + " SET " +
                 one.name + " = " + home.expression(has) + ";");
      }
    }
    const std::string down = home.script;
    if (down.empty()) continue;
    const auto difference = migrate::difference(before, {migration(up, down)}, now);
    if (!difference) continue;
    for (const auto& change : difference->tables) {
      const sql::Table& was = before.tables.at(change.table);
      const sql::Table& is = difference->after.tables.at(change.table);
      for (const auto& one : change.down) {
        ++looked;
        const std::string name = was.column(one.column)->name;
        // As the old column keeps it.
        PrivateDb kept;
        REQUIRE(kept.run("CREATE TABLE k (v " + was.column(one.column)->type + ")"));
        const auto insert = Query::prepare(kept.get(), "INSERT INTO k VALUES (?)");
        const auto values = Query::prepare(rows.get(), "SELECT " + one.expression + " FROM " + is.name + " ORDER BY id");
        REQUIRE_MESSAGE(values, one.expression << ": " << values.error().message);
        while (values->next().value_or(false)) REQUIRE(insert->run(std::vector<sql::ValueView>{values->column(0)}));
        CHECK_MESSAGE(column(kept.get(), "SELECT quote(v) FROM k") ==
                          column(home.db.get(), "SELECT quote(" + name + ") FROM " + is.name + " ORDER BY id"),
                      seed << ": " << setup << "\n"
                           << up << "-- down\n"
                           << down << name << " = " << one.expression);
      }
    }
  }
  CHECK(looked > 150);
}
