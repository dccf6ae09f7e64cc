// Small transactions under way together: what fails for good is never passed over.
#include "sql/change/pipelined_commits.hpp"

#include <doctest/doctest.h>

#include "sql/change/backfill.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;

TEST_CASE("an error of one is what all say from then on, and nothing more leaves") {
  test::MemoryKv kv;
  sql::PipelinedCommits pipeline;
  const auto write = [&](const Bytes& key) {
    return pipeline.add(*kv.begin({}), {{env::WriteKind::put, key, "v"}}, [key](const Result<Timestamp>& done) -> Result<void> {
      return done && key != "1" ? Result<void>{} : fail(Code::conflict, "in the way");
    });
  };
  Result<void> done;
  for (int i = 0; i < 9; ++i) done = write(std::to_string(i));
  CHECK_FALSE(done);
  CHECK(pipeline.failed());
  CHECK_FALSE(pipeline.land_all());
  CHECK(kv.all().size() < 5);
}

TEST_CASE("rows that could not be copied for conflicts are no reason to go on with the next") {
  const auto shadow = *sql::ShadowCatalog::open({});
  REQUIRE(shadow->execute("CREATE TABLE t(id INTEGER PRIMARY KEY)"));
  const sql::Schema& schema = shadow->schema();
  const sql::Table& table = *schema.find_table("t");
  sql::Table copy = table;
  copy.rows = 99;
  const Bytes from = sql::row_prefix(table), to = sql::row_prefix(copy);
  REQUIRE(from != to);
  const auto like = [&](const std::vector<env::KeyValue>& rows) -> Result<std::vector<sql::IndexEntry>> {
    std::vector<sql::IndexEntry> all;
    for (const auto& row : rows)
      all.push_back({.index = nullptr, .key = to + row.key.substr(from.size()), .value = row.value, .unique = true});
    return all;
  };
  for (const int conflicts : {0, 20, 99, 101, 150, 300}) {
    CAPTURE(conflicts);
    test::MemoryKv kv;
    std::vector<env::Write> rows;
    for (char i = 'a'; i <= 'z'; ++i) rows.push_back({env::WriteKind::put, from + i, "row"});
    REQUIRE((*kv.begin({}))->commit(rows));
    int left = conflicts;
    kv.on_request = [&](const char* request) -> Result<void> {
      if (std::string_view{request} != "commit" || left == 0) return {};
      --left;
      return fail(Code::conflict, "somebody else");
    };
    const auto done = sql::backfill_rows(kv, schema, table, copy, 2, {.guard = [] { return Result<void>{}; }}, like, true);
    CHECK((!done || kv.all(sql::span_of_prefix(to)).size() == rows.size()));
  }
}
