// Scans over ranges: which pieces are read when, and what becomes of them.
#include "client/scans.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>

#include "env/random.hpp"

using namespace ddb;
using namespace ddb::client;
using env::KeySpan;
using env::ScanPage;
using env::ScanRequest;

namespace {

const Error wrong_range{Code::wrong_range, "the range has been split", {}, {}};
const Error silent{Code::unavailable, "no answer in time", {}, {}};

/// Plays the ranges, each of which holds the keys that begin with its first letter: "a" to "f".
struct World {
  World() {
    for (char letter = 'a'; letter <= 'f'; ++letter) learn(letter - 'a' + 1, letter == 'a' ? "" : Bytes(1, letter), letter == 'f' ? "" : Bytes(1, letter + 1));
  }

  void learn(int id, Bytes start, Bytes end, uint64_t split = 1) {
    proto::RangeInfo info;
    info.descriptor.id = RangeId{static_cast<uint64_t>(id)};
    info.descriptor.span = {std::move(start), std::move(end)};
    info.descriptor.epoch = {1, split};
    map.learn(info);
  }

  void scan(ScanRequest request) {
    page.reset();
    scans.scan(std::move(request), [this](Result<ScanPage> got) { page = std::move(got); });
  }
  /// Goes on with the rest of the last page.
  void next(uint32_t ahead) { scan({.span = *page->value().rest, .rows_max = 2, .ahead = ahead}); }

  /// Where the reads under way begin, in the order in which they were asked for.
  std::vector<Bytes> asked() const {
    std::vector<Bytes> starts;
    for (const auto& [id, read] : reads) starts.push_back(read.request.scan->start);
    return starts;
  }
  void answer(BytesView start, Result<proto::ReadReply> reply) {
    const auto read = std::ranges::find_if(reads, [&](const auto& entry) { return entry.second.request.scan->start == start; });
    REQUIRE(read != reads.end());
    auto answered = std::move(read->second.answered);
    reads.erase(read);
    answered(std::move(reply));
  }
  void rows(BytesView start, std::vector<Bytes> keys, std::optional<KeySpan> rest = {}) {
    proto::ReadReply reply;
    for (Bytes& key : keys) reply.rows.push_back({std::move(key), "value"});
    reply.rest = std::move(rest);
    answer(start, std::move(reply));
  }
  std::vector<Bytes> got() const {
    std::vector<Bytes> keys;
    REQUIRE(page);
    REQUIRE(*page);
    for (const auto& row : (*page)->rows) keys.push_back(row.key);
    return keys;
  }

  using Keys = std::vector<Bytes>;
  struct Read {
    proto::ReadRequest request;
    Scans::Answered answered;
  };
  txn::RangeMap map;
  std::map<uint64_t, Read> reads;  // under way
  uint64_t last = 0;
  Scans scans{map, {.start = [this](const Bytes&, proto::ReadRequest request, Scans::Answered answered) {
                      reads.emplace(++last, Read{std::move(request), std::move(answered)});
                      return last;
                    },
                    .drop = [this](uint64_t id) { CHECK(reads.erase(id) == 1); }}};
  std::optional<Result<ScanPage>> page;
};

}  // namespace

TEST_CASE_FIXTURE(World, "who does not want to read ahead pays for one page at a time") {
  scan({.span = {"", ""}, .rows_max = 2});
  CHECK(asked() == Keys{""});
  rows("", {"a1", "a2"}, KeySpan{"a3", "b"});
  CHECK(got() == Keys{"a1", "a2"});
  CHECK((*page)->rest == KeySpan{"a3", ""});
  CHECK(reads.empty());
  next(0);
  CHECK(asked() == Keys{"a3"});
  rows("a3", {});
  CHECK(asked() == Keys{"b"});  // an empty rest is no page
  rows("b", {"b1"});
  CHECK(got() == Keys{"b1"});
  CHECK(reads.empty());
}

TEST_CASE_FIXTURE(World, "ranges are read in parallel, and given in their order") {
  scan({.span = {"", "d1"}, .rows_max = 2, .ahead = 2});
  CHECK(asked() == Keys{"", "b", "c"});
  rows("c", {"c1"});
  rows("b", {"b1"});
  CHECK(!page);
  CHECK(asked() == Keys{""});  // what waits for the caller takes room
  rows("", {"a1"});
  CHECK(got() == Keys{"a1"});
  CHECK(asked() == Keys{"d"});
  CHECK(reads.begin()->second.request.scan == KeySpan{"d", "d1"});
  next(2);
  CHECK(got() == Keys{"b1"});  // at once
  next(2);
  CHECK(got() == Keys{"c1"});
  CHECK((*page)->rest == KeySpan{"d", "d1"});
  next(2);
  CHECK(!page);
  rows("d", {"d0"});
  CHECK(got() == Keys{"d0"});
  CHECK(!(*page)->rest);
}

TEST_CASE_FIXTURE(World, "the next page of a range goes before ranges behind it, and never is more kept than said") {
  scan({.span = {"", ""}, .rows_max = 2, .ahead = 1});
  CHECK(asked() == Keys{"", "b"});
  rows("b", {"b1", "b2"}, KeySpan{"b3", "c"});
  rows("", {"a1", "a2"}, KeySpan{"a3", "b"});
  CHECK(got() == Keys{"a1", "a2"});
  CHECK(asked() == Keys{"a3"});
  next(1);
  rows("a3", {"a3"});
  CHECK(got() == Keys{"a3"});
  CHECK(asked() == Keys{"b3"});
  next(1);
  CHECK(got() == Keys{"b1", "b2"});
  CHECK(asked() == Keys{"b3", "c"});
}

TEST_CASE_FIXTURE(World, "a scan goes on if what it has read ahead exceeds a window that became narrower") {
  scan({.span = {"", ""}, .rows_max = 2, .ahead = 3});
  for (const Bytes start : {"b", "c", "d"}) rows(start, {start + "1"});
  rows("", {"a1"}, KeySpan{"a2", "b"});
  SUBCASE("after a page") {
    next(1);
    rows("a2", {"a2"}, KeySpan{"a3", "b"});
    next(1);
  }
  SUBCASE("after a piece without rows") {
    next(0);
    rows("a2", {}, KeySpan{"a3", "b"});
  }
  SUBCASE("after a split") {
    next(0);
    learn(1, "", "a3", 2);
    learn(9, "a3", "b", 2);
    answer("a2", std::unexpected(wrong_range));
    rows("a2", {});
  }
  REQUIRE(asked() == Keys{"a3"});
  rows("a3", {"a3"});
  CHECK(got() == Keys{"a3"});
}

TEST_CASE_FIXTURE(World, "downwards as well") {
  scan({.span = {"b", ""}, .reverse = true, .rows_max = 2, .ahead = 1});
  CHECK(asked() == Keys{"f", "e"});
  rows("e", {"e1"});
  rows("f", {"f9", "f8"}, KeySpan{"f", "f8"});
  CHECK((*page)->rest == KeySpan{"b", "f8"});
  scan({.span = {"b", "f8"}, .reverse = true, .rows_max = 2, .ahead = 1});
  rows("f", {});
  CHECK(got() == Keys{"e1"});
  CHECK((*page)->rest == KeySpan{"b", "e"});
  CHECK(asked() == Keys{"d", "c"});
}

TEST_CASE_FIXTURE(World, "a rest that nobody goes on with: what is under way is dropped, what came is forgotten") {
  scan({.span = {"", ""}, .rows_max = 2, .ahead = 3});
  rows("b", {"b1"});
  rows("", {"a1"});
  REQUIRE((*page)->rest == KeySpan{"b", ""});
  CHECK(asked() == Keys{"c", "d", "e"});
  SUBCASE("left") {
    scans.leave({"c", ""});
    CHECK(reads.size() == 3);  // another one
    scans.leave({"b", ""});
  }
  SUBCASE("left with the transaction") { scans.leave_all(); }
  SUBCASE("somebody goes on with little of it") {
    next(0);
    CHECK(got() == Keys{"b1"});
    CHECK(reads.empty());
    return;
  }
  CHECK(reads.empty());
  scan({.span = {"b", ""}, .rows_max = 2});
  CHECK(asked() == Keys{"b"});
}

TEST_CASE_FIXTURE(World, "of many scans that were left without a word, the oldest go") {
  for (size_t i = 0; i <= Scans::kept_max; ++i) {
    const Bytes start = "a" + std::to_string(i);
    scan({.span = {start, ""}, .rows_max = 2, .ahead = 1});
    rows(start, {start});
    CHECK(reads.size() == 2 * std::min(i + 1, Scans::kept_max));
    scans.leave({"nothing", ""});
  }
}

TEST_CASE_FIXTURE(World, "a range that is found split is read in its parts") {
  scan({.span = {"", "c"}, .rows_max = 2, .ahead = 1});
  learn(1, "", "a5", 2);
  learn(9, "a5", "b", 2);
  answer("", std::unexpected(wrong_range));
  CHECK(asked() == Keys{"b", ""});  // two at a time, as before
  rows("", {"a1"});
  CHECK(got() == Keys{"a1"});
  CHECK((*page)->rest == KeySpan{"a5", "c"});
  CHECK(asked() == Keys{"b", "a5"});
}

TEST_CASE_FIXTURE(World, "an error is told to who wants the page, not ahead of time") {
  scan({.span = {"", ""}, .rows_max = 2, .ahead = 1});
  answer("b", std::unexpected(silent));
  CHECK(!page);
  CHECK(asked() == Keys{""});
  SUBCASE("the next one gets an answer") {
    rows("", {"a1"});
    CHECK(got() == Keys{"a1"});
    CHECK(asked() == Keys{"b", "c"});
    answer("b", std::unexpected(silent));
    next(1);
    rows("b", {"b1"});
    CHECK(got() == Keys{"b1"});
  }
  SUBCASE("or it does not") {
    answer("", std::unexpected(silent));
    REQUIRE(page);
    CHECK(page->error().code == Code::unavailable);
    CHECK(reads.empty());
  }
}

TEST_CASE_FIXTURE(World, "X6: only a scan that gets few of the rows is read in parts") {
  const auto second_page = [&](ScanRequest request, std::vector<Bytes> keys) {
    scans.leave_all();
    request.span = {"a", "b"};
    request.rows_max = 4;
    scan(request);
    CHECK(reads.begin()->second.request.parts == 0);
    rows("a", std::move(keys), KeySpan{"a5", "b"});
    return reads.begin()->second.request.parts;
  };
  CHECK(second_page({.span = {}, .ahead = 8, .select = "some"}, {"a1"}) == Scans::parts_max);
  CHECK(second_page({.span = {}, .ahead = 1, .select = "some"}, {"a1"}) == 1);
  CHECK(second_page({.span = {}, .ahead = 8, .select = "some"}, {"a1", "a2", "a3"}) == 0);
  CHECK(second_page({.span = {}, .ahead = 8}, {"a1"}) == 0);
}

TEST_CASE("X6: parts that are answered in any order give each row once, in order, and in bounded memory") {
  for (uint64_t seed = 1; seed <= 400; ++seed) {
    CAPTURE(seed);
    Random random{seed};
    World world;
    std::map<Bytes, bool> keys;  // and whether the scan wants them
    World::Keys expected, found;
    const uint64_t one_in = 1 + random.below(12);
    while (keys.size() < 300) keys[Bytes(1, random.below(8) == 0 ? 'b' : 'a') + std::to_string(random.next())] = random.below(one_in) == 0;
    for (const auto& [key, wanted] : keys) {
      if (wanted) expected.push_back(key);
    }
    size_t most_at_once = 0;
    const auto answer_one = [&] {
      most_at_once = std::max(most_at_once, world.reads.size());
      const proto::ReadRequest request = std::next(world.reads.begin(), static_cast<std::ptrdiff_t>(random.below(world.reads.size())))->second.request;
      proto::ReadReply reply;
      auto row = keys.lower_bound(request.scan->start);
      const auto end = keys.lower_bound(request.scan->end);
      for (int seen = 0; row != end && seen < 8; ++row, ++seen) {
        if (row->second) reply.rows.push_back({row->first, "value"});
      }
      if (row != end) reply.rest = KeySpan{row->first, request.scan->end};
      const auto step = std::distance(row, end) / std::max<std::ptrdiff_t>(request.parts, 1);
      for (uint32_t part = 1; part < request.parts && step > 0; ++part) reply.cuts.push_back(std::next(row, part * step)->first);
      world.answer(request.scan->start, std::move(reply));
    };
    const auto ahead = static_cast<uint32_t>(random.below(8));
    const bool narrows = seed > 200;
    for (std::optional<KeySpan> rest = KeySpan{"a", "c"}; rest; rest = world.page->value().rest) {
      const auto window = narrows ? static_cast<uint32_t>(random.below(ahead + 1)) : ahead;
      world.scan({.span = *rest, .rows_max = 8, .ahead = window, .select = "some"});
      while (!world.page || (!world.reads.empty() && random.below(2) == 0)) {
        REQUIRE(!world.reads.empty());
        answer_one();
      }
      CHECK(world.got().size() <= 8);
      std::ranges::copy(world.got(), std::back_inserter(found));
    }
    CHECK(found == expected);
    CHECK(most_at_once <= ahead + 1);
    if (!narrows && ahead >= Scans::parts_max && one_in > 4) CHECK(most_at_once >= 3);
  }
}
