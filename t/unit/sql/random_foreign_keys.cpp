// Random foreign keys with every action, several beside each other and in one's own table: the rows that are left are stock SQLite's.
#include <doctest/doctest.h>

#include "database.hpp"
#include "env/random.hpp"
#include "unit/support/setting.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

class KeyGenerator {
 public:
  explicit KeyGenerator(uint64_t seed) : random_{seed} {}

  template <size_t N>
  std::string pick(const char* const (&options)[N]) {
    return options[random_.below(N)];
  }
  uint64_t below(uint64_t n) { return random_.below(n); }
  bool one_in(uint64_t n) { return random_.one_in(n); }

  std::string actions() {
    const auto action = [&] { return pick({"NO ACTION", "RESTRICT", "CASCADE", "CASCADE", "SET NULL", "SET DEFAULT"}); };
    return " ON DELETE " + action() + " ON UPDATE " + action() + (one_in(6) ? " DEFERRABLE INITIALLY DEFERRED" : "");
  }
  std::vector<std::string> schema() {
    std::vector<std::string> ddl{"CREATE TABLE p(id INTEGER PRIMARY KEY, k TEXT UNIQUE, up INT" +
                                 (one_in(2) ? " REFERENCES p" + actions() : "") + ")"};
    for (const char* name : {"c", "d"}) {
      const std::string not_null = one_in(5) ? " NOT NULL" + pick({"", " ON CONFLICT IGNORE", " ON CONFLICT REPLACE"}) : "";
      ddl.push_back("CREATE TABLE " + std::string{name} + "(x INTEGER PRIMARY KEY, a INT DEFAULT 1" + not_null +
                    " REFERENCES p(id)" + actions() + ", b " + pick({"TEXT", ""}) + " REFERENCES p(k)" + actions() + ")");
    }
    ddl.push_back("CREATE TABLE e(y INTEGER PRIMARY KEY, x INT REFERENCES c" + actions() + ", z INT REFERENCES d" + actions() +
                  ")");
    return ddl;
  }
  std::string number() { return one_in(8) ? "NULL" : std::to_string(below(7)); }
  std::string key() { return one_in(6) ? "NULL" : "'" + std::string(1, static_cast<char>('a' + below(5))) + "'"; }
  std::string row(const std::string& table) {
    const std::string id = std::to_string(below(7));
    return table == "p"   ? id + ", " + key() + ", " + number()
           : table == "e" ? id + ", " + number() + ", " + number()
                          : id + ", " + number() + ", " + key();
  }
  std::string statement() {
    const std::string table = pick({"p", "p", "p", "c", "d", "e"});
    const std::string id = table == "p" ? "id" : table == "e" ? "y" : "x";
    switch (below(7)) {
      case 0:
      case 1:
      case 2: {
        const std::string verb = pick({"INSERT", "INSERT", "INSERT OR REPLACE", "INSERT OR IGNORE"});
        // SQLite 3.40 does not look for the parent in a table's own rows then.
        if (table == "p" && verb.ends_with("REPLACE"))
          return verb + " INTO p(id, k) VALUES(" + std::to_string(below(7)) + ", " + key() + ")";
        return verb + " INTO " + table + " VALUES(" + row(table) + ")";
      }
      case 3:
        return "UPDATE " + table + " SET " + id + " = " + std::to_string(below(9)) + " WHERE " + id + " = " +
               std::to_string(below(7));
      case 4:
        return table == "p" ? "UPDATE p SET k = " + key() + " WHERE id = " + number()
                            : "UPDATE " + table + " SET x = x WHERE " + id + " > 2";
      case 5: return "DELETE FROM " + table + " WHERE " + id + pick({" = ", " = ", " > ", " < "}) + std::to_string(below(7));
      default:
        return pick(
            {"BEGIN", "COMMIT", "ROLLBACK", "PRAGMA defer_foreign_keys = ON", "SAVEPOINT s", "RELEASE s", "ROLLBACK TO s"});
    }
  }

 private:
  Random random_;
};

/// What failed, and not why: of several reasons each engine may name another.
std::string kind_of(const std::string& out) {
  return out.starts_with("Error") && out.contains("constraint failed") ? "constraint failed" : out;
}

void run_keys(uint64_t seed) {
  KeyGenerator g{seed};
  Database database;
  Stock stock;
  const auto session = database.session();
  std::string history;
  const auto same = [&](const std::string& text) {
    history += text + ";\n";
    const std::string ours = run(*session, text);
    const std::string theirs = stock.run(text);
    if (kind_of(ours) == kind_of(theirs)) return true;
    // SQLite 3.40 counts violations, and at times one too many: then it refuses a COMMIT for nothing.
    if (ours.empty() && (text == "COMMIT" || text == "RELEASE s") && stock.run("PRAGMA foreign_key_check").empty()) return false;
    FAIL_CHECK("seed " << seed << "\n" << history << "-- ddb:\n" << ours << "-- sqlite3:\n" << theirs);
    return false;
  };
  run(*session, "PRAGMA foreign_keys = ON");
  if (seed % 2 == 0) run(*session, "PRAGMA disabled_mechanisms = 'write_in_memory'");
  for (const std::string& ddl : g.schema()) REQUIRE(same(ddl));
  for (int i = 0; i < 80; ++i) {
    if (!same(g.statement())) return;
    for (const char* table : {"p", "c", "d", "e"})
      if (!same("SELECT * FROM " + std::string{table} + " ORDER BY 1")) return;
  }
}

}  // namespace

TEST_CASE("random foreign keys act as stock SQLite's do") {
  const uint64_t first = setting("DDB_SEED", 1);
  const uint64_t seeds = setting("DDB_KEY_SEEDS", 40);
  for (uint64_t seed = first; seed < first + seeds; ++seed) run_keys(seed);
}
