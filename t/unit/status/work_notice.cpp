#include "sql/change/work_notice.hpp"

#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "unit/sql/memory_kv.hpp"
#include "unit/sql/memory_meta.hpp"

using namespace ddb;
using namespace std::chrono_literals;

TEST_CASE("an index build is published once it has lasted, with its rows, and withdrawn at its end") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  sql::Table table;
  table.id = 5;
  table.name = "person";
  Instant now{};
  const auto published = [&] { return meta.range(proto::work_prefix, prefix_end(proto::work_prefix))->entries; };
  {
    const auto went_on = sql::notice_rows(meta, kv, [&] { return now; }, "index by_name", table, 2);
    REQUIRE(went_on(100));
    CHECK(published().empty());
    now += 3s;
    REQUIRE(went_on(100));
    REQUIRE(published().size() == 1);
    CHECK(*codec::decode<proto::Work>(published().front().value) ==
          proto::Work{"index", "index by_name of person", "rows", 100, 0, 3});
  }
  CHECK(published().empty());
}
