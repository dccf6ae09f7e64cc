// Scans with programs, and the column cache behind them: CC1 to CC8.
#include <doctest/doctest.h>

#include "unit/range/data_group.hpp"
#include "unit/support/cold_state.hpp"
#include "unit/support/program_rows.hpp"

using namespace ddb;
using range::test::DataGroup;

namespace {

/// 640 rows at the even keys, in ten segments.
struct ColumnGroup : DataGroup {
  static constexpr uint64_t row_count = 640;

  explicit ColumnGroup(size_t bytes_max = 1 << 20) : DataGroup{with(bytes_max, this)} {
    std::vector<env::Write> writes;
    for (uint64_t i = 0; i < row_count; ++i) writes.push_back(change(2 * i));
    commit_now(std::move(writes));
  }
  static range::DataOptions with(size_t bytes_max, ColumnGroup* group) {
    range::DataOptions made;
    made.tentative = {.keys_min = 1, .attempts_max = 64};
    made.read.selected_max = 128;
    made.columns =
        std::make_shared<mvcc::ColumnCache>(mvcc::ColumnCache::Options{bytes_max, 64, [group] { return group->host().clock; }});
    return made;
  }

  static Bytes key_of(uint64_t number) { return "k" + std::to_string(10'000 + number); }
  env::Write change(uint64_t number) { return put(key_of(number), ddb::test::random_cells(random)); }
  mvcc::ColumnCache& cache() { return *options.columns; }

  proto::ReadRequest request_at(Timestamp at) const {
    return {.read_ts = at,
            .keys = {},
            .scan = span,
            .rows_max = 10'000,
            .bytes_max = 1 << 20,
            .select = ddb::test::select_columns(columns)};
  }
  /// Compares the program's answer with the rows. Returns what the scan has added to the cache's counts.
  mvcc::ColumnCache::Counts compare(Timestamp at = {}) {
    cache().counts() = {};
    proto::ReadRequest request = request_at(at ? at : next_timestamp()), plain = request;
    plain.select.clear();
    std::vector<env::KeyValue> pages;
    for (requests = 0; request.scan; ++requests) {
      request.scan->member = span.member;
      const auto reply = ask<proto::ReadReply>(request);
      pages.insert(pages.end(), reply.rows.begin(), reply.rows.end());
      request.scan = reply.rest;
    }
    REQUIRE((ddb::test::values_of_pages(pages) == ddb::test::values_of_rows(ask<proto::ReadReply>(plain).rows, columns)));
    host().replies.clear();
    return cache().counts();
  }

  proto::Attempt prepare_large(std::vector<env::Write> writes) {
    auto request = range::test::prepare(txn(std::move(writes)), "z");
    request.large = true;
    REQUIRE(ask<proto::PrepareReply>(request).tentative);
    return request.attempt;
  }
  void decide(const proto::Attempt& attempt, std::optional<Timestamp> at) {
    ask<proto::Done>(proto::ResolveRequest{attempt, at, {"k"}});
  }
  void apply(range::CommandBody command) {
    log.push_back(codec::encode(range::DataCommand{epoch().split, std::move(command), proto::program_level}));
    catch_up(leader);
  }
  /// Changes a row as a snapshot or another range would.
  void write_unseen(uint64_t number) {
    const Bytes key = mvcc::version_key(mvcc::encode_key(key_of(number)), next_timestamp()),
                row = ddb::test::random_cells(random);
    env::WriteBatch out;
    out.put(env::Table::data, key, mvcc::encode_version(key, {.ts = {}, .record = {}, .row = row}));
    host().rows.apply(out);
  }

  Random random{1};
  env::KeySpan span{"k", "l"};
  std::vector<codec::SelectColumn> columns{{0, {}, {}}};
  int requests = 0;  // of the last scan
};

}  // namespace

TEST_CASE_FIXTURE(ColumnGroup, "CC1: a scan reads only the written keys again, and keeps their order") {
  CHECK(compare().decoded_rows == row_count);
  commit_now({change(0), change(301), erase(key_of(500)), change(5000), put("m", "another table")});
  const auto counts = compare();
  CHECK(counts.patched_keys == 4);
  CHECK(counts.cached_rows == row_count + 1);
  CHECK(compare().patched_keys == 0);

  elect(1);
  give();
  commit_now({change(2)});
  elect(0);
  CHECK(compare().patched_keys == 1);
}

TEST_CASE_FIXTURE(ColumnGroup, "CC1: erased versions leave the cache") {
  SUBCASE("one by one") {}
  SUBCASE("as a span") { host().rows.erases_spans = true; }
  compare();
  range::EraseSpanCommand erasure{};
  erasure.span = {key_of(100), key_of(400)};
  erasure.dropped = next_timestamp();
  apply(range::ThresholdCommand{erasure.dropped});
  apply(erasure);
  const auto counts = compare();
  CHECK(counts.cached_rows + counts.decoded_rows == row_count - 150);
}

TEST_CASE_FIXTURE(ColumnGroup, "CC2: readers of the past do not see what later ones have cached") {
  std::vector<Timestamp> times;
  for (uint64_t i = 0; i < 8; ++i) {
    times.push_back(next_timestamp());
    commit_now({change(i)});
    compare();
  }
  CHECK(compare(times.back()).decoded_rows == 0);
  for (const Timestamp at : times) compare(at);
  CHECK(compare().decoded_rows == 0);
}

TEST_CASE_FIXTURE(ColumnGroup, "CC3: a version that one reader may not see is found by the next") {
  const Timestamp before = next_timestamp();
  commit_now({change(2), change(3), erase(key_of(4))});
  const auto committed = prepare_large({change(200), change(201), erase(key_of(202))});
  const auto aborted = prepare_large({change(400), change(401)});
  const Timestamp between = next_timestamp();
  SUBCASE("cached while they are pending") { compare(before); }
  SUBCASE("cached afterwards") {}
  decide(committed, next_timestamp());
  decide(aborted, std::nullopt);
  compare();
  compare(between);
  compare(before);
  CHECK(compare().decoded_rows <= 3);  // the new keys push as many beyond the last segment
}

TEST_CASE_FIXTURE(ColumnGroup, "CC4: rows that change outside of the replica's log are not served from its cache") {
  compare();
  SUBCASE("a snapshot") {
    write_unseen(1000);
    machine().loaded();
  }
  SUBCASE("a half that is split off, and comes back") {
    range::SplitCommand split{};
    split.left = split.right = host().range;
    split.left.span.end = split.right.span.start = key_of(700);
    split.right.id = RangeId{8};
    apply(split);
    write_unseen(702);
    host().range.span.end = "x";
  }
  compare();
}

TEST_CASE_FIXTURE(ColumnGroup, "CC5: an attempt that waits for the disk caches nothing") {
  SUBCASE("a new segment") {}
  SUBCASE("a patch") { compare(), commit_now({change(2)}); }
  ddb::test::ColdState cold{host().rows, [] { return true; }, [](auto) {}};
  cold.cool();
  host().cold = &cold;
  const uint64_t waiting = send(request_at(next_timestamp()));
  give();
  CHECK_FALSE(answered(waiting));
  host().cold = nullptr;
  compare();
}

TEST_CASE("CC6: a table of twice the cache's size keeps a part of it, until others need the room") {
  ColumnGroup whole;
  whole.compare();
  const size_t limit = whole.cache().bytes() / 2 + 100;
  ColumnGroup group{limit};
  uint64_t hits = 0;
  for (int i = 0; i < 10; ++i) hits += group.compare().cached_rows;
  CHECK(hits > 3 * ColumnGroup::row_count);
  CHECK(group.cache().bytes() <= limit);

  for (const uint64_t first : {0, 768}) {
    group.host().clock += std::chrono::minutes{2};
    group.span = {ColumnGroup::key_of(first), ColumnGroup::key_of(first + 512)};
    group.compare();
    CHECK(group.compare().decoded_rows == 0);
  }
  group.members[0].machine.reset();
  CHECK(group.cache().bytes() == 0);
}

TEST_CASE_FIXTURE(ColumnGroup, "CC7: any columns, spans and times equal the rows, under writes and collection") {
  std::vector<Timestamp> times{next_timestamp()};
  uint64_t hits = 0;
  for (int round = 1; round <= 400; ++round) {
    std::vector<env::Write> writes;
    const uint64_t gap = round % 50 == 0 ? 8 : 400;
    for (uint64_t key = random.below(gap); key < 1400; key += 1 + random.below(gap))
      writes.push_back(random.below(3) == 0 ? erase(key_of(key)) : change(key));
    if (round % 7 == 0) {
      const auto attempt = prepare_large(std::move(writes));
      compare(times.back());
      times.push_back(next_timestamp());
      decide(attempt, round % 2 == 0 ? std::optional{next_timestamp()} : std::nullopt);
    } else {
      commit_now(std::move(writes));
    }
    times.push_back(next_timestamp());
    if (times.size() > 6) times.erase(times.begin(), times.end() - 6);
    host().allowed.threshold = times.front();
    machine().tick();
    settle();
    columns = ddb::test::random_columns(random);
    span = round % 2 == 0 ? env::KeySpan{"k", "l"} : env::KeySpan{key_of(random.below(700)), key_of(700 + random.below(700))};
    hits += compare(round % 3 == 0 ? times[random.below(times.size())] : times.back()).cached_rows;
  }
  CHECK(hits > 100 * row_count);
}

TEST_CASE_FIXTURE(ColumnGroup, "CC8: a page ends after bounded work, and goes further in the cache") {
  compare();
  CHECK(requests == 5);
  compare();
  CHECK(requests == 1);
  auto request = request_at(next_timestamp());
  request.bytes_max = 1;
  CHECK(ask<proto::ReadReply>(request).rest.value().start == key_of(128));
}

TEST_CASE_FIXTURE(ColumnGroup, "column cache: only the second walk over the rows also decodes spare columns") {
  const auto decoded_for = [&](uint32_t cell) {
    columns = {{cell, {}, {}}};
    return compare().decoded_rows;
  };
  CHECK(decoded_for(1) == row_count);
  SUBCASE("after the first") { CHECK(decoded_for(0) == row_count); }
  SUBCASE("after the second") {
    CHECK(decoded_for(2) == row_count);
    CHECK(decoded_for(0) == 0);
  }
}

TEST_CASE("column cache: other replicas get parts of a scan only if it does not fit (X6)") {
  for (const size_t bytes : {0, 1 << 20}) {
    ColumnGroup group{bytes};
    auto request = group.request_at(group.next_timestamp());
    request.parts = 3;
    const auto reply = group.ask<proto::ReadReply>(request);
    CHECK(reply.index.has_value() == (bytes == 0));
    CHECK(reply.cuts.size() == (bytes == 0 ? 2 : 0));
  }
}

TEST_CASE_FIXTURE(ColumnGroup, "column cache: scans wait for locks, raise floors, and can be too old (R2, R3, R5)") {
  compare();
  const auto late = txn({change(1)});
  const Timestamp read = next_timestamp();
  compare(read);
  CHECK(ask<proto::CommitReply>(late).commit_ts > read);

  const auto attempt = prepare_large({change(3)});
  const uint64_t waiting = send(request_at(next_timestamp()));
  settle();
  CHECK_FALSE(answered(waiting));
  decide(attempt, attempt.c0);
  CHECK(ddb::test::values_of_pages(answer<proto::ReadReply>(waiting).rows).size() == row_count + 2);

  apply(range::ThresholdCommand{next_timestamp()});
  CHECK(ask<Error>(request_at(read)).code == Code::too_old);
}

TEST_CASE_FIXTURE(ColumnGroup, "column cache: the tables of a group have segments of their own (GR6)") {
  const auto row_of = [&](uint64_t table, int64_t number) {
    Bytes key = codec::logical_prefix({.group = 5, .table = table, .index = table + 10});
    codec::append_key_part(key, number / 10);
    codec::append_key_part(key, number);
    return put(codec::stored_key(key), ddb::test::random_cells(random));
  };
  const auto compare_table = [&](uint64_t table) {
    span = {codec::group_prefix(5), prefix_end(codec::group_prefix(5)), table + 10};
    return compare();
  };
  for (int64_t i = 0; i < 100; ++i) commit_now({row_of(6, i), row_of(7, i)});
  CHECK(compare_table(6).decoded_rows == 100);
  CHECK(compare_table(7).decoded_rows == 100);
  commit_now({row_of(7, 33)});
  CHECK(compare_table(6).patched_keys == 0);
  CHECK(compare_table(7).patched_keys == 1);
}

TEST_CASE_FIXTURE(ColumnGroup, "column cache: bad requests are refused, bad rows decline, and damage is an error") {
  auto request = request_at(next_timestamp());
  request.reverse = true;
  CHECK(ask<Error>(request).code == Code::usage);
  request.reverse = false;
  request.select.pop_back();
  CHECK(ask<Error>(request).code == Code::usage);

  compare();
  commit_now({put(key_of(1), "no row")});
  CHECK((ask<proto::ReadReply>(request_at(next_timestamp())).rows == std::vector{env::KeyValue{"a row cannot be decoded", ""}}));
  host().rows[env::Table::data].begin()->second.back() ^= 1;
  CHECK(ask<Error>(request_at(next_timestamp())).code == Code::bad_data);
}
