#include "sql/numbering/row_ids.hpp"

#include <doctest/doctest.h>

#include <set>
#include <utility>

#include "unit/sql/memory_kv.hpp"
#include "unit/sql/memory_meta.hpp"

using namespace ddb;
using sql::RowIds;

TEST_CASE("ids are dense from one gateway, unique among several") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  RowIds one{meta, kv, 1};
  RowIds two{meta, kv, 2};
  for (int64_t i = 1; i <= 100; ++i) CHECK(*one.next(7, false) == i);
  std::set<int64_t> seen;
  for (int i = 0; i < 5000; ++i) {
    CHECK(seen.insert(*one.next(7, false)).second);
    CHECK(seen.insert(*two.next(7, false)).second);
  }
  CHECK(*one.next(8, false) == 1);  // a sequence per table
}

TEST_CASE("blocks grow, so that few requests serve many ids") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  RowIds ids{meta, kv, 1};
  for (int i = 0; i < 100'000; ++i) REQUIRE(ids.next(1, false));
  CHECK(meta.requests() < 40);
}

TEST_CASE("after an explicit id the next one is above it, here and elsewhere") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  RowIds one{meta, kv, 1};
  CHECK(*one.next(1, false) == 1);
  REQUIRE(one.observe(1, 5, false));
  CHECK(*one.next(1, false) == 6);
  REQUIRE(one.observe(1, 3, false));
  REQUIRE(one.observe(1, -9, false));
  CHECK(*one.next(1, false) == 7);
  REQUIRE(one.observe(1, 1'000'000, false));
  CHECK(*one.next(1, false) == 1'000'001);
  RowIds two{meta, kv, 2};
  CHECK(*two.next(1, false) > 1'000'001);
}

TEST_CASE("a gateway knows when all ids of a table were given to it, so that a load need not look for others' rows") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  RowIds one{meta, kv, 1};
  RowIds two{meta, kv, 2};
  for (const uint64_t table : {1, 2, 3})
    for (const int64_t id : {5, 1'000'000, 7}) REQUIRE(one.observe(table, id, false));
  CHECK(*one.sole_observations(1) == 3);
  REQUIRE(one.next(2, false));
  CHECK(*one.sole_observations(2) == 0);
  REQUIRE(two.observe(3, 6, false));
  CHECK(*one.sole_observations(3) == 0);
  CHECK(*two.sole_observations(3) == 0);
  REQUIRE(one.observe(3, 9'000'000, false));
  CHECK(*one.sole_observations(3) == 0);
}

namespace {

/// Metadata at which somebody else of the same gateway is faster, every time.
class Overtaken final : public env::Meta {
 public:
  Result<env::MetaRange> range(BytesView key, BytesView end) override { return meta.range(key, end); }
  Result<env::MetaTxnResult> txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) override {
    if (!std::exchange(inside, true)) {
      CHECK(ids->observe(1, id += 1'000'000, false));
      inside = false;
    }
    return meta.txn(std::move(compares), std::move(ops));
  }
  Result<LeaseId> grant(uint64_t ttl_ms) override { return meta.grant(ttl_ms); }
  Result<void> keep_alive(LeaseId lease) override { return meta.keep_alive(lease); }
  Result<void> revoke(LeaseId lease) override { return meta.revoke(lease); }

  test::MemoryMeta meta;
  RowIds* ids = nullptr;
  int64_t id = 0;
  bool inside = false;
};

}  // namespace

TEST_CASE("many of one gateway that bring ids at the same time do not wear each other out") {
  Overtaken meta;
  test::MemoryKv kv;
  RowIds ids{meta, kv, 1};
  meta.ids = &ids;
  CHECK(ids.observe(1, 100, false));
  CHECK(meta.id == 1'000'000);
  CHECK(ids.observe(1, 2'000'000, false));
  CHECK(*ids.next(1, false) > 2'000'000);
}

TEST_CASE("ascending explicit ids cost a request per block") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  RowIds ids{meta, kv, 1};
  for (int64_t i = 1; i <= 100'000; ++i) REQUIRE(ids.observe(1, i, false));
  CHECK(meta.requests() < 40);
  CHECK(*ids.next(1, false) == 100'001);
}

TEST_CASE("the largest id does not exhaust the sequence") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  RowIds ids{meta, kv, 1};
  REQUIRE(ids.observe(1, INT64_MAX, false));
  std::set<int64_t> seen;
  for (int i = 0; i < 1000; ++i) {
    const auto id = ids.next(1, false);
    REQUIRE(id);
    CHECK(*id >= 1);
    CHECK(*id <= int64_t{1} << 62);
    CHECK(seen.insert(*id).second);
  }
  const auto full = ids.next(1, true);
  REQUIRE_FALSE(full);
  CHECK(full.error().code == Code::store_full);
  RowIds near{meta, kv, 3};
  REQUIRE(near.observe(2, INT64_MAX - 2, false));
  CHECK(*near.next(2, true) == INT64_MAX - 1);
  CHECK(*near.next(2, true) == INT64_MAX);
  CHECK_FALSE(near.next(2, true));
}

TEST_CASE("an unknown outcome of a lease wastes ids, no more") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  RowIds ids{meta, kv, 1};
  int calls = 0;
  meta.on_request = [&](const char* request) -> Result<void> {
    if (std::string_view{request} == "txn" && ++calls == 1) return fail(Code::unknown_outcome, "timed out");
    return {};
  };
  CHECK(*ids.next(1, false) == 1);
  CHECK(calls == 2);
}

TEST_CASE("gateways one after the other leave no gaps; what others have leased beyond stays a gap") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  for (int64_t i = 1; i <= 5; ++i) {
    RowIds one{meta, kv, 1};
    CHECK(*one.next(7, false) == i);
    CHECK(*one.last(7) == i);
    one.give_back();
    CHECK(*one.last(7) == i);
  }
  RowIds first{meta, kv, 1};
  RowIds second{meta, kv, 2};
  CHECK(*first.next(7, false) == 6);
  const int64_t beyond = *second.next(7, false);
  CHECK(*first.last(7) >= beyond);  // what it may have given
  first.give_back();
  second.give_back();
  CHECK(*RowIds{meta, kv, 3}.next(7, false) == beyond + 1);
}

TEST_CASE("a sequence that was never used is not shown; one that an explicit id moved is") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  RowIds ids{meta, kv, 1};
  CHECK(*ids.last(1) == std::nullopt);
  REQUIRE(ids.observe(1, 41, false));
  CHECK(*ids.last(1) == 41);
}

TEST_CASE("what is given back after the table has gone stays gone") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  RowIds ids{meta, kv, 1};
  CHECK(*ids.next(1, false) == 1);
  REQUIRE(meta.txn({}, {{.key = "rowid/1", .value = {}, .end = {}, .lease = {}}}));
  ids.give_back();
  CHECK(meta.range("rowid/1", {})->entries.empty());
}

TEST_CASE("numbers: threads draw from one block, and the last one gives it back") {
  ddb::test::MemoryMeta meta;
  ddb::test::MemoryKv kv;
  RowIds::Shared shared;
  RowIds one{meta, kv, 1}, two{meta, kv, 2};
  one.share(shared, 0);
  two.share(shared, 0);
  for (int64_t id = 1; id <= 100; ++id) CHECK(*(id % 2 == 1 ? one : two).next(7, false) == id);
  CHECK(one.holding(7).from == 101);  // SC20
  one.give_back();
  CHECK(*two.next(7, false) == 101);
  two.give_back();
  CHECK(*RowIds{meta, kv, 3}.next(7, false) == 102);
}

TEST_CASE("numbers: a restart voids the blocks of others, and asks them only if they may have some") {
  ddb::test::MemoryMeta meta;
  ddb::test::MemoryKv kv;
  int recalls = 0;
  RowIds other{meta, kv, 2};
  RowIds own{meta, kv, 1, {}, [&] { return ++recalls, other.doubt_blocks(), ddb::Result<void>{}; }};
  REQUIRE(own.restart(7, 500));
  CHECK(*other.next(7, true) == 500);
  CHECK(*other.next(8, true) == 1);
  CHECK(recalls == 0);
  REQUIRE(own.restart(7, 20));
  REQUIRE(own.restart(7, 10));
  CHECK(recalls == 1);
  CHECK(*other.next(7, true) == 10);
  CHECK(*other.next(8, true) == 2);
  REQUIRE(own.restart(7, 1));
  REQUIRE(other.observe(7, 5, true));
  CHECK(*own.next(7, true) > 5);
}

TEST_CASE("numbers: an advance voids the blocks of others, and never goes back") {
  ddb::test::MemoryMeta meta;
  ddb::test::MemoryKv kv;
  RowIds other{meta, kv, 2};
  RowIds own{meta, kv, 1, {}, [&] { return other.doubt_blocks(), ddb::Result<void>{}; }};
  CHECK(*other.next(7, true) == 1);
  REQUIRE(own.advance(7, 100));
  CHECK(*other.next(7, true) == 101);
  REQUIRE(own.advance(7, 5));
  CHECK(*other.next(7, true) > 101);
  REQUIRE(own.advance(8, 5));
  CHECK(*other.next(8, true) == 6);
}

TEST_CASE("numbers: an ordered course rises from turn to turn, also after long ones") {
  ddb::test::MemoryMeta meta;
  ddb::test::MemoryKv kv;
  RowIds gateways[] = {{meta, kv, 1}, {meta, kv, 2}};
  int64_t last = 0;
  for (int turn = 0; turn < 12; ++turn) {
    RowIds& ids = gateways[turn % 2];
    ids.begin_turn(7);
    for (int i = 0; i < (turn == 6 ? 300 : 1); ++i) {
      const int64_t number = **ids.next(7, ddb::sql::Course{.is_ordered = true});
      CHECK((turn == 7 ? number > last : number == last + 1));
      last = number;
    }
  }
}

TEST_CASE("WL10: turns that lease ahead draw without requests, and leave no gaps") {
  ddb::test::MemoryMeta meta;
  ddb::test::MemoryKv kv;
  RowIds one{meta, kv, 1}, two{meta, kv, 2};
  int64_t last = 0;
  for (uint64_t count = 1; count <= 20; ++count) {
    RowIds& ids = count % 2 == 0 ? one : two;
    ids.read_ahead(7);
    const uint64_t before = meta.requests();
    ids.begin_turn(RowIds::Surplus::given_back);
    ids.lease_ahead(7, 20);
    for (uint64_t i = 0; i < count; ++i) CHECK(*ids.next(7, false) == ++last);
    CHECK(meta.requests() == before + 1);
    CHECK(ids.take_demand().at(7) == count);
    CHECK(ids.has_surplus(7) == (count < 20));
    ids.give_back(7);
  }
  one.read_ahead(7);
  CHECK(*two.next(7, false) == ++last);
  two.give_back(7);
  one.begin_turn(RowIds::Surplus::given_back);
  CHECK(*one.next(7, false) == ++last);  // although what it has read is stale
}
