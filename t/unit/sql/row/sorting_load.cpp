// A load writes the entries of an index in one ascending pass, and its transaction reads them all the same.
#include "sql/row/sorting_load.hpp"

#include <fmt/format.h>

#include "env/random.hpp"
#include "env/span.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;

namespace {

struct RecordedLoad final : env::KvLoad {
  Result<void> write(std::vector<env::Write> writes) override {
    if (is_full) return fail(Code::store_full, "no space");
    for (const env::Write& write : writes) {
      if (write.kind == env::WriteKind::insert) REQUIRE(!stored.contains(write.key));
      if (write.kind == env::WriteKind::erase) stored.erase(write.key);
      else stored[write.key] = write.value;
      descents += write.key <= std::exchange(last, write.key) ? 1 : 0;
    }
    return {};
  }
  Result<void> finish() override { return {}; }

  std::map<Bytes, Bytes> stored;
  Bytes last;
  int descents = 0;
  bool is_full = false;
};

struct SortingFixture {
  static Bytes key(uint64_t index, uint64_t word) {
    Bytes out;
    codec::append_key_prefix(out, 7, index);
    const std::string text = fmt::format("w{:03}", word);
    codec::append_key_part(out, std::string_view{text});
    return out;
  }
  std::unique_ptr<RecordedLoad> made = std::make_unique<RecordedLoad>();
  RecordedLoad& target = *made;
  sql::SortingLoad load{std::move(made)};
};

}  // namespace

TEST_CASE_FIXTURE(SortingFixture, "sorting load: scattered entries arrive in one pass, and an error stays") {
  for (uint64_t batch = 0; batch < 50; ++batch)
    REQUIRE(load.write({{env::WriteKind::put, key(8, batch), {}}, {env::WriteKind::put, key(8, 900 + batch), {}}}));
  CHECK(load.holds({}));
  CHECK_FALSE(load.holds(env::point_span(key(0, 1))));
  REQUIRE(load.finish());
  CHECK(target.stored.size() == 100);
  CHECK(target.descents == 1);  // after the first batch

  REQUIRE(load.write({{env::WriteKind::erase, key(8, 1), {}}}));
  target.is_full = true;
  CHECK_FALSE(load.finish());
  target.is_full = false;
  CHECK_FALSE(load.finish());
}

TEST_CASE_FIXTURE(SortingFixture, "sorting load: seeded writes of the same keys keep their order") {
  Random random{1};
  RecordedLoad direct;
  for (int batch = 1; batch <= 2000; ++batch) {
    const Bytes written = key(random.below(3), batch % 3);
    auto kind = random.one_in(2) ? env::WriteKind::put : env::WriteKind::erase;
    if (!direct.stored.contains(written) && random.one_in(20)) kind = env::WriteKind::insert;
    const std::vector<env::Write> writes{{kind, written, std::to_string(batch)}};
    REQUIRE((direct.write(writes) && load.write(writes)));
    if (!load.holds(env::point_span(written))) REQUIRE(target.stored.contains(written) == direct.stored.contains(written));
    if (batch % 50 == 0) REQUIRE((load.finish() && target.stored == direct.stored));
  }
}

TEST_CASE("sorting load: a transaction searches the full-text table that it is loading") {
  test::Database database;
  const auto session = database.session();
  const auto run = [&](const std::string& sql) { return test::run(*session, sql); };
  const auto load = [&](int id) {  // large enough to be placed before the commit
    REQUIRE(run(fmt::format("REPLACE INTO d(rowid, a, b) VALUES ({0}, 'all w{0}', zeroblob(2200000))", id)).empty());
  };
  REQUIRE(run("BEGIN").empty());
  REQUIRE(run("CREATE VIRTUAL TABLE d USING fts5(a, b UNINDEXED)").empty());
  for (const int id : {1, 2, 3}) load(id);
  CHECK(run("SELECT rowid FROM d WHERE rowid = 3") == "3\n");
  CHECK(run("SELECT rowid FROM d('all')") == "1\n2\n3\n");
  load(4);
  REQUIRE(run("DELETE FROM d WHERE rowid IN (2, 4)").empty());
  load(5);
  REQUIRE(run("SAVEPOINT s").empty());
  REQUIRE(run("COMMIT").empty());
  CHECK(run("SELECT rowid FROM d('all')") == "1\n3\n5\n");
  CHECK(run("PRAGMA integrity_check") == "ok\n");
}
