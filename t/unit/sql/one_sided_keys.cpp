// A foreign key that one schema of a migration alone has (SC10), on gateways that lag: once the migration is served no client of either
// leaves a row that refers to nothing, and nobody is refused for one before that.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>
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

enum class Kind {
  old_column,  // a column that is there gets a key
  new_column,  // one comes with a key
  lost,        // the key goes
  copied,      // a column is made of another, and has a key
};

const char* const plain = "CREATE TABLE book(id INTEGER PRIMARY KEY, ref INT, v TEXT)";
const char* const keyed = "CREATE TABLE book(id INTEGER PRIMARY KEY, ref INT REFERENCES author(id), v TEXT)";
const char* const without = "CREATE TABLE book(id INTEGER PRIMARY KEY, v TEXT)";

Result<sql::Schema> altered(const sql::Schema& before, const std::vector<std::string>& statements) {
  auto shadow = sql::ShadowCatalog::open(before);
  if (!shadow) return std::unexpected(shadow.error());
  for (const std::string& ddl : statements)
    if (auto done = (*shadow)->execute(ddl); !done) return done;
  return (*shadow)->schema();
}

Result<sql::MigrationTarget> migrate_book(Kind kind, const sql::Schema& before) {
  const uint64_t book = before.find_table("book")->id;
  if (kind == Kind::old_column || kind == Kind::lost) {
    sql::Schema after = before;
    after.tables.edit(book).sql = kind == Kind::lost ? plain : keyed;
    return sql::MigrationTarget{.schema = std::move(after)};
  }
  std::vector<std::string> ddl{"ALTER TABLE book ADD COLUMN writer INT REFERENCES author(id)",
                               "CREATE INDEX by_writer ON book(writer)"};
  if (kind == Kind::copied) ddl.emplace_back("ALTER TABLE book DROP COLUMN ref");
  auto after = altered(before, ddl);
  if (!after) return std::unexpected(after.error());
  if (kind == Kind::new_column) return sql::MigrationTarget{.schema = *std::move(after)};
  const uint32_t ref = before.tables.at(book).find_column("ref")->id, writer = after->tables.at(book).find_column("writer")->id;
  return sql::MigrationTarget{.schema = *std::move(after),
                              .passages = {{.table = book,
                                            .up = {{writer, "ref", {ref}}},
                                            .down = {{ref, "writer", {writer}}},
                                            .tighter = true,
                                            .looser = true,
                                            .copy = sql::IndexState::delete_only}}};
}

/// One gateway migrates. Whenever it waits, clients of two others write, and these hear of changes sooner or later.
class Library {
  test::Database database_;  // outlives its gateways

 public:
  Library(Kind kind, uint64_t seed) : random_{seed}, kind_{kind}, held_{kind == Kind::lost} {
    for (auto& gateway : gateways_) gateway = open(false);
    tool = open(true);
    for (const auto& gateway : gateways_) sessions_.push_back(*sql::Session::open(database_.kv, *gateway));
    const char* const book = kind == Kind::lost ? keyed : kind == Kind::new_column ? without : plain;
    for (const char* const ddl : {"CREATE TABLE author(id INTEGER PRIMARY KEY, name TEXT)", book})
      CHECK(run(*sessions_.front(), ddl).empty());
    CHECK(stock_.script(fmt::format("CREATE TABLE author(id INTEGER PRIMARY KEY, name TEXT); {};", keyed)).empty());
    catch_up();
    write(40);
    database_.kv.on_request = [this](const char*) -> Result<void> {
      if (random_.one_in(5)) write(1);
      return {};
    };
  }

  /// Until all rows fit.
  void start(const std::string& name) {
    const sql::MigrationOrder order{
        .name = name, .files = {name}, .next = [this](const sql::Schema& before) { return migrate_book(kind_, before); }};
    for (int attempt = 0;; ++attempt) {
      const auto opened = tool->open_migration(order);
      if (opened) break;
      REQUIRE(attempt < 20);
      CAPTURE(opened.error().message);
      CHECK(opened.error().message.find("FOREIGN KEY constraint failed: author has no row with id") != std::string::npos);
      ++unfit;
      careful_ = attempt > 2;
      writing_ = true;
      CHECK(run(*sessions_.front(), "DELETE FROM book WHERE ref NOT IN (SELECT id FROM author)").empty());
      CHECK(stock_.run("DELETE FROM book WHERE ref NOT IN (SELECT id FROM author)").empty());
      writing_ = false;
    }
    CHECK(stock_.run("PRAGMA foreign_key_check").empty());
    held_ = true;
    migration_ = name;
    const auto served = tool->serve_migration(name, {}, false);
    REQUIRE_MESSAGE(served, served.error().message);
  }
  void end(bool finishes) {
    if (!finishes && kind_ != Kind::lost) held_ = false;
    if (finishes && kind_ == Kind::lost) held_ = false;
    const auto ended = finishes ? tool->finish_migration(migration_, {}, true) : tool->abort_migration(migration_, {});
    REQUIRE_MESSAGE(ended, ended.error().message);
    if (!finishes && kind_ == Kind::new_column)
      CHECK(stock_.run("UPDATE book SET ref = NULL").empty());  // it went with the column
    migration_.clear();
  }

  void write(int statements) {
    if (std::exchange(writing_, true)) return;
    for (int i = 0; i < statements; ++i) write_one();
    writing_ = false;
  }

  void compare() {
    writing_ = true;
    for (auto& session : sessions_) {
      const bool is_new = choose(*session, true);
      const std::string column = name_of_ref(is_new);
      if (!column.empty())
        CHECK(run(*session, "SELECT id, " + column + " FROM book ORDER BY id") ==
              stock_.run("SELECT id, ref FROM book ORDER BY id"));
      CHECK(run(*session, "SELECT id FROM author ORDER BY id") == stock_.run("SELECT id FROM author ORDER BY id"));
      CHECK(run(*session, "PRAGMA integrity_check") == "ok\n");
      if (held_) CHECK(run(*session, "PRAGMA foreign_key_check").empty());
    }
    writing_ = false;
  }

  void catch_up() {
    database_.meta.advance(std::chrono::milliseconds{200});
    for (const auto& gateway : gateways_) REQUIRE(gateway->tick());
    REQUIRE(tool->tick());
  }

  std::unique_ptr<sql::Catalog> tool;
  int unfit = 0;
  int refused = 0;  // for a key

 private:
  std::unique_ptr<sql::Catalog> open(bool migrates) {
    sql::CatalogOptions options;
    options.backfill_rows = 3;
    options.now = [this] { return database_.meta.now(); };
    options.sleep = [this, migrates](Duration by) {
      database_.meta.advance(by);
      for (const auto& gateway : gateways_)
        if (gateway != nullptr && random_.one_in(3)) REQUIRE(gateway->tick());
      if (migrates) write(static_cast<int>(random_.below(8)));
    };
    return *sql::Catalog::open(database_.meta, database_.kv, options);
  }

  /// Whether the client has the new schema then; one that does not say has its gateway's.
  bool choose(sql::Session& session, bool wants_new) {
    CHECK(run(session, "PRAGMA migration = ''").empty());
    if (wants_new && !migration_.empty()) run(session, "PRAGMA migration = '" + migration_ + "'");
    return run(session, "SELECT writer FROM book LIMIT 0").empty();
  }
  std::string name_of_ref(bool is_new) const {
    if (kind_ == Kind::old_column || kind_ == Kind::lost) return "ref";
    return is_new ? "writer" : kind_ == Kind::copied ? "ref" : "";
  }

  void write_one() {
    sql::Session& session = *sessions_[random_.below(sessions_.size())];
    const std::string ref = name_of_ref(choose(session, random_.one_in(2)));
    const size_t kind = random_.below(8), book = random_.below(30), author = random_.below(8), other = random_.below(8);
    const auto text = [&](const std::string& column) {
      switch (kind) {
        case 0: return fmt::format("INSERT INTO author VALUES({}, 'a')", author);
        case 1: return fmt::format("DELETE FROM author WHERE id = {}", author);
        case 2: return fmt::format("DELETE FROM book WHERE id = {}", book);
        case 3: return fmt::format("UPDATE author SET id = {} WHERE id = {}", author, other);
        case 4: return fmt::format("UPDATE book SET {} = {} WHERE id = {}", column, author, book);
        case 5: return fmt::format("UPDATE book SET v = 'w' WHERE id = {}", book);
        default: return fmt::format("INSERT INTO book(id, {}) VALUES({}, {})", column, book, author);
      }
    };
    const bool lacks_it = ref.empty() && (kind == 4 || kind > 5);  // an old client's, of a column that is yet to come
    const std::string here = lacks_it ? fmt::format("INSERT INTO book(id) VALUES({})", book) : text(ref);
    const std::string there = lacks_it ? here : text("ref");
    CAPTURE(here);
    if (!held_ && careful_ && breaks_key(there)) return;
    const std::string said = run(session, here);
    CAPTURE(said);
    if (said.find("no column") != std::string::npos || said.find("no such column") != std::string::npos)
      return;  // its schema was closed
    const bool of_key = said.find("FOREIGN KEY") != std::string::npos;
    refused += of_key;
    // From when rows have to fit until that is known to all, some are held to it already: but only for what does not fit.
    if (!held_ && of_key) CHECK(breaks_key(there));
    else CHECK(said.empty() == stock_says(there, held_).empty());
  }

  /// Or what was there already did, or it breaks another constraint.
  bool breaks_key(const std::string& statement) {
    stock_.script("PRAGMA foreign_keys = OFF; SAVEPOINT s;");
    const bool fails = !stock_.run(statement).empty();
    const bool breaks = fails || !stock_.run("PRAGMA foreign_key_check").empty();
    stock_.script("ROLLBACK TO s; RELEASE s;");
    return breaks;
  }

  std::string stock_says(const std::string& statement, bool with_keys) {
    stock_.run(with_keys ? "PRAGMA foreign_keys = ON" : "PRAGMA foreign_keys = OFF");
    return stock_.run(statement);
  }

  test::Stock stock_;
  Random random_;
  const Kind kind_;
  bool held_;              // the key holds for all clients
  bool careful_ = false;   // nobody breaks it any more, whether he has to or not
  std::string migration_;  // that is served
  std::unique_ptr<sql::Catalog> gateways_[2];
  std::vector<std::unique_ptr<sql::Session>> sessions_;
  bool writing_ = false;
};

}  // namespace

TEST_CASE(
    "SC10: random statements on lagging gateways keep a foreign key that one schema alone has, and nobody is refused for less") {
  int unfit = 0, refused = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    const Kind kind = static_cast<Kind>(seed % 4);
    Library library{kind, seed};
    Random random{seed};
    for (int round = 0; round < 3; ++round) {
      library.start("m" + std::to_string(round));
      library.write(30);
      library.catch_up();
      library.compare();
      const bool finishes = random.one_in(2);
      library.end(finishes);
      library.write(10);
      library.catch_up();
      library.compare();
      if (finishes) break;
    }
    unfit += library.unfit;
    refused += library.refused;
    if (seed >= ddb::test::test_size(12, 40) && unfit > 5 && refused > 100) break;
  }
  CHECK(unfit > 5);
  CHECK(refused > 100);
}
