// A table that has its rows twice while a migration is open (SC9), on gateways that lag: whatever is written on either side, at whichever
// step, both are what one table would be.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "env/random.hpp"
#include "sql/catalog/schema_change.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema/sides.hpp"
#include "unit/sql/database.hpp"
#include "unit/support/setting.hpp"

using namespace ddb;
using test::run;

namespace {

/// What happens to the table.
struct Change {
  const char* before;           // its columns
  const char* after = nullptr;  // the same; nullptr: n becomes m, which is 'm' and the number
  const char* options_before = "";
  const char* options_after = "";
};

sql::Table made(const std::string& ddl) {
  const auto shadow = *sql::ShadowCatalog::open({});
  REQUIRE(shadow->execute(ddl));
  return *shadow->schema().find_table("item");
}

/// The same columns in a table of another kind.
sql::MigrationOrder rebuild(const std::string& name, const Change& change) {
  const auto next = [change](const sql::Schema& before) -> Result<sql::MigrationTarget> {
    sql::Schema after = before;
    sql::Table& item = after.tables.edit(before.find_table("item")->id);
    sql::Table other = made(std::string{"CREATE TABLE item("} + change.after + ")" + change.options_after);
    other.id = item.id;
    if (other.primary_key_index != 0) other.primary_key_index = after.next_id++;
    item = std::move(other);
    return sql::MigrationTarget{
        .schema = after, .passages = {{.table = item.id, .tighter = true, .looser = true, .copy = sql::IndexState::delete_only}}};
  };
  return {.name = name, .files = {name}, .next = next};
}

sql::MigrationOrder order_of(const std::string& name, const Change& change) {
  if (change.after != nullptr) return rebuild(name, change);
  const auto next = [](const sql::Schema& before) -> Result<sql::MigrationTarget> {
    auto shadow = sql::ShadowCatalog::open(before);
    if (!shadow) return std::unexpected(shadow.error());
    for (const char* const ddl : {"ALTER TABLE item ADD COLUMN m TEXT", "CREATE INDEX by_m ON item(m)", "DROP INDEX by_n",
                                  "ALTER TABLE item DROP COLUMN n"})
      if (auto done = (*shadow)->execute(ddl); !done) return std::unexpected(done.error());
    const sql::Schema& after = (*shadow)->schema();
    const sql::Table& item = *before.find_table("item");
    const uint32_t n = item.find_column("n")->id, m = after.find_table("item")->find_column("m")->id;
    return sql::MigrationTarget{.schema = after,
                                .passages = {{.table = item.id,
                                              .up = {{m, "'m' || n", {n}}},
                                              .down = {{n, "CAST(substr(m, 2) AS INT)", {m}}},
                                              .tighter = true,
                                              .looser = true,
                                              .copy = sql::IndexState::delete_only}}};
  };
  return {.name = name, .files = {name}, .next = next};
}

/// One gateway migrates. Whenever it waits, clients of two others write, and these hear of changes sooner or later.
class BothSides {
  test::Database database_;  // outlives its gateways

 public:
  BothSides(uint64_t seed, const Change& change) : random_{seed}, renames_{change.after == nullptr} {
    for (auto& gateway : gateways_) gateway = open(false);
    tool = open(true);
    for (const auto& gateway : gateways_) sessions_.push_back(*sql::Session::open(database_.kv, *gateway));
    CHECK(both(std::string{"CREATE TABLE item("} + change.before + ")" + change.options_before, "").empty());
    if (renames_) CHECK(both("CREATE INDEX by_n ON item(n)", "").empty());
    CHECK(sessions_.back()->isolation(env::Isolation::snapshot));
    database_.kv.late = true;
    database_.kv.on_request = [this](const char*) -> Result<void> {  // also between what the fill reads and what it writes
      if (random_.one_in(5)) write(1);
      return {};
    };
    write(30);
  }

  void write(int statements) {
    if (std::exchange(writing_, true)) return;
    for (int i = 0; i < statements; ++i) write_one();
    writing_ = false;
  }

  void compare() {
    writing_ = true;  // nobody does meanwhile
    const std::string rows = stock_.run("SELECT id, n, v, u FROM item ORDER BY id");
    for (auto& session : sessions_) {
      for (const std::string& name : {std::string{}, migration}) {
        CHECK(run(*session, "PRAGMA migration = ''").empty());
        if (!name.empty() && !run(*session, "PRAGMA migration = '" + name + "'").empty()) continue;
        const bool is_new = renames_ && run(*session, "SELECT m FROM item LIMIT 0").empty();
        CAPTURE(is_new);
        CHECK(run(*session, is_new ? "SELECT id, substr(m, 2), v, u FROM item ORDER BY id"
                                   : "SELECT id, n, v, u FROM item ORDER BY id") == rows);
        CHECK(run(*session, "PRAGMA integrity_check") == "ok\n");
      }
    }
    writing_ = false;
  }

  void catch_up() {
    database_.meta.advance(std::chrono::milliseconds{200});
    for (const auto& gateway : gateways_) REQUIRE(gateway->tick());
    REQUIRE(tool->tick());
  }

  std::unique_ptr<sql::Catalog> tool;
  std::string migration;
  int refused = 0;  // for want of a schema
  int written = 0;

 private:
  std::unique_ptr<sql::Catalog> open(bool migrates) {
    sql::CatalogOptions options;
    options.backfill_rows = 3;
    options.now = [this] { return database_.meta.now(); };
    options.sleep = [this, migrates](Duration by) {
      database_.meta.advance(by);
      for (const auto& gateway : gateways_)
        if (gateway != nullptr && random_.one_in(3)) REQUIRE(gateway->tick());
      if (migrates) write(static_cast<int>(random_.below(12)));
    };
    return *sql::Catalog::open(database_.meta, database_.kv, options);
  }

  std::string both(const std::string& text, const std::string& old_text) {
    const std::string said = run(*sessions_.front(), text);
    CHECK(said.empty() == stock_.run(old_text.empty() ? text : old_text).empty());
    return said;
  }

  void write_one() {
    sql::Session& session = *sessions_[random_.below(sessions_.size())];
    const bool wants_new = random_.one_in(2);
    if (!run(session, "PRAGMA migration = ''").empty()) return;
    if (wants_new && !migration.empty() && !run(session, "PRAGMA migration = '" + migration + "'").empty()) {
      ++refused;
      return;
    }
    const int id = static_cast<int>(random_.below(20)), other = static_cast<int>(random_.below(20)),
              n = static_cast<int>(random_.below(9));
    const size_t kind = random_.below(7);
    const auto text = [&](bool is_new) {
      is_new = is_new && renames_;
      const std::string column = is_new ? "m" : "n", value = is_new ? fmt::format("'m{}'", n) : std::to_string(n);
      const std::string more = is_new ? "'m' || (substr(m, 2) + 1)" : "n + 1";
      switch (kind) {
        case 0:
        case 1: return fmt::format("INSERT INTO item(id, {}, v, u) VALUES({}, {}, 'v{}', {})", column, id, value, other, id * 7);
        case 2: return fmt::format("UPDATE item SET {} = {} WHERE id < {}", column, more, id);
        case 3: return fmt::format("UPDATE item SET v = 'w{}' WHERE {} = {}", other, column, value);
        case 4: return fmt::format("DELETE FROM item WHERE id = {}", id);
        case 5: return fmt::format("INSERT OR REPLACE INTO item(id, {}, u) VALUES({}, {}, {})", column, id, value, id * 7);
        default: return fmt::format("UPDATE item SET id = {}, u = {} WHERE id = {}", other, other * 7, id);
      }
    };
    std::string said = run(session, text(wants_new));
    bool is_new = wants_new;
    if (said.find("no such column") != std::string::npos || said.find("has no column") != std::string::npos)
      said = run(session, text(is_new = !wants_new));  // a client that does not say has its gateway's schema
    CAPTURE(text(is_new));
    CAPTURE(said);
    if (said.find("has closed the schema") != std::string::npos) return;
    const std::string stock = stock_.run(text(false));
    CHECK(said.empty() == stock.empty());
    ++written;
  }

  test::Stock stock_;
  Random random_;
  const bool renames_;
  std::unique_ptr<sql::Catalog> gateways_[2];
  std::vector<std::unique_ptr<sql::Session>> sessions_;
  bool writing_ = false;
};

}  // namespace

TEST_CASE("SC9: random statements on lagging gateways, through both schemas and up and down all steps, agree with one table") {
  const Change renames{.before = "id INTEGER PRIMARY KEY, n INT, v TEXT, u INT UNIQUE"};
  const char* const number = "id INTEGER PRIMARY KEY, n INT, v TEXT, u INT UNIQUE";
  const char* const text = "id INT NOT NULL PRIMARY KEY, n INT, v TEXT, u INT UNIQUE";
  const Change changes[] = {renames,
                            renames,
                            {number, number, "", " WITHOUT ROWID"},
                            {number, number, " WITHOUT ROWID", ""},
                            {text, text, "", " WITHOUT ROWID"},
                            {text, text, " WITHOUT ROWID", ""},
                            {number, text},
                            {text, number}};
  for (uint64_t seed = 1; seed <= ddb::test::test_size(24, 80); ++seed) {
    CAPTURE(seed);
    const Change& change = changes[seed % std::size(changes)];
    BothSides world{seed, change};
    Random random{seed};
    for (int round = 0; round < 4; ++round) {
      const std::string name = world.migration = "m" + std::to_string(round);
      CAPTURE(name);
      const auto opened = world.tool->open_migration(order_of(name, change));
      REQUIRE_MESSAGE(opened, opened.error().message);
      const bool served = random.below(4) != 0;
      if (served) {
        const auto serves = world.tool->serve_migration(name, {}, random.one_in(2));
        REQUIRE_MESSAGE(serves, serves.error().message);
        world.write(20);
        world.catch_up();
        world.compare();
      }
      const bool finishes = served && random.one_in(2);
      const auto done = finishes ? world.tool->finish_migration(name, {}, true) : world.tool->abort_migration(name, {});
      REQUIRE_MESSAGE(done, done.error().message);
      world.migration = "";
      world.write(5);
      world.catch_up();
      world.compare();
      if (finishes) break;
    }
    CHECK(world.written > 50);
  }
}
