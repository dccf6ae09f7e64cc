// Stored keys of table groups: their format, and the scans, validation and collection of one member.
#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "env/random.hpp"
#include "mvcc/gc.hpp"
#include "mvcc/lock.hpp"
#include "mvcc/reader.hpp"
#include "mvcc/recent_writes.hpp"
#include "unit/support/memory_state.hpp"

using namespace ddb;

namespace {

Bytes member_key(const codec::GroupMember& member, std::initializer_list<codec::ValueView> parts) {
  Bytes key = codec::logical_prefix(member);
  for (const codec::ValueView& part : parts) codec::append_key_part(key, part);
  return key;
}

env::KeySpan whole_member(const codec::GroupMember& member) {
  return codec::stored_span({codec::logical_prefix(member), prefix_end(codec::logical_prefix(member))});
}

void put_logical(test::MemoryState& state, const Bytes& key, uint64_t ts) {
  const Bytes stored = mvcc::version_key(mvcc::encode_key(codec::stored_key(key)), Timestamp{ts});
  state[env::Table::data].insert_or_assign(
      stored, mvcc::encode_version(stored, {.ts = Timestamp{ts}, .tombstone = false, .record = {}, .row = "r"}));
}

Bytes random_member_key(Random& random, const codec::GroupMember& member) {
  const codec::ValueView values[] = {{},
                                     int64_t{-129},
                                     int64_t{-1},
                                     -0.5,
                                     int64_t{0},
                                     int64_t{1},
                                     1.5,
                                     int64_t{127},
                                     int64_t{128},
                                     std::string_view{},
                                     std::string_view{"a"},
                                     std::string_view{"ab"},
                                     codec::BlobView{"\xff"}};
  const auto any = [&] { return values[random.below(std::size(values))]; };
  return random.one_in(4) ? member_key(member, {any()}) : member_key(member, {any(), any()});
}

/// Some first bytes of the key, at least `least`, or the end of all keys that begin with them.
Bytes bound_near(Random& random, Bytes key, size_t least) {
  key.resize(least + random.below(key.size() - least + 1));
  return random.one_in(2) ? key : prefix_end(key);
}

constexpr codec::GroupMember left_member{9, 1, 10}, middle_member{9, 2, 11}, right_member{9, 3, 12};

}  // namespace

TEST_CASE("GR6, GR12: stored keys and spans keep their bytes") {
  CHECK(to_hex(codec::stored_key(member_key(middle_member, {int64_t{7}, int64_t{1}}))) == "09f801190e0b02001902");
  constexpr uint64_t database = uint64_t{1} << 32;
  CHECK(to_hex(codec::stored_key(member_key({database + 9, database + 2, database + 300}, {int64_t{7}}))) ==
        "fc0100000009f801190ef9012c0200");
  std::string buckets;
  std::vector<int> counts(codec::spread_buckets);
  for (int64_t id = 1; id <= 16'000; ++id) {
    const Bytes row = codec::stored_key(member_key({9, 2, 11, 1}, {id})),
                entry = codec::stored_key(member_key({9, 2, 12, 2}, {0.5, id}));
    BytesView tenant = codec::tenant_prefix(row);
    REQUIRE(tenant == codec::tenant_prefix(entry));
    codec::take_group_prefix(tenant);
    const int64_t bucket = std::get<int64_t>(*codec::take_key_part(tenant));
    ++counts.at(bucket);
    if (id <= 8) buckets += std::to_string(bucket) + " ";
  }
  CHECK(buckets == "0 14 11 3 6 2 10 14 ");
  CHECK(std::ranges::max(counts) < 1100);

  CHECK(to_hex(codec::encode(env::KeySpan{"a", ""})) == "92c40161c400");
  const Bytes selecting = codec::encode(whole_member(middle_member));
  CHECK(codec::decode<env::KeySpan>(selecting) == whole_member(middle_member));
  CHECK_FALSE(codec::decode<std::pair<Bytes, Bytes>>(selecting));  // as an earlier release reads a span
}

TEST_CASE("GR6: a logical span has the same keys when it is stored, and wherever a range is cut") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    Random random{seed};
    const uint64_t base = (seed % 2 << 32) + (seed % 3 == 0 ? 244 : 0);
    const auto any_member = [&] { return codec::GroupMember{base + 9, base + 1, base + 10 + random.below(3)}; };
    test::MemoryState state;
    std::set<Bytes> keys;
    for (int i = 0; i < 80; ++i) put_logical(state, *keys.insert(random_member_key(random, any_member())).first, 1);
    for (int i = 0; i < 100; ++i) {
      const codec::GroupMember member = any_member();
      const Bytes prefix = codec::logical_prefix(member);
      const auto bound = [&] { return bound_near(random, random_member_key(random, member), prefix.size()); };
      const env::KeySpan span{bound(), bound()};
      if (env::is_empty(span)) continue;
      std::vector<Bytes> wanted, found;
      std::ranges::copy_if(keys, std::back_inserter(wanted), [&](const Bytes& key) { return codec::contains(span, key); });
      const bool reverse = random.one_in(2);
      for (std::optional rest = codec::stored_span(span); rest;) {
        rest->member = codec::stored_span(span).member;
        const auto page = mvcc::Reader{state}.scan(*rest, reverse, Timestamp{1}, {3, 1000, 5}).value();
        for (const env::KeyValue& row : page.rows) found.push_back(codec::logical_key(row.key));
        rest = page.rest;
      }
      if (reverse) std::ranges::reverse(found);
      REQUIRE(found == wanted);

      const Bytes cut = bound_near(random, codec::stored_key(random_member_key(random, any_member())), 1);
      for (const Bytes& key : wanted) REQUIRE((codec::stored_key(key) < cut) == (key < codec::logical_bound(cut, member)));
    }
  }
}

TEST_CASE("GR6, GR7: other members are skipped by scans, validation, locks and collection") {
  test::MemoryState state;
  mvcc::RecentWrites recent;
  recent.start(Timestamp{5});
  for (int64_t tenant = 0; tenant < 10; ++tenant) {
    put_logical(state, member_key(middle_member, {tenant}), 1);
    for (int64_t row = 0; row < 100; ++row) {
      const Bytes key = member_key(row % 2 == 0 ? left_member : right_member, {tenant, row});
      put_logical(state, key, 9);
      recent.note(codec::stored_key(key), Timestamp{9});
    }
  }
  const Bytes locked = mvcc::encode_key(codec::stored_key(member_key(left_member, {int64_t{3}})));
  state[env::Table::lock].insert_or_assign(
      locked, mvcc::encode_lock(locked, {{Timestamp{2}, Timestamp{3}}, "anchor", Timestamp{3}, {}, 0}, 6));

  const env::KeySpan middle = whole_member(middle_member), left = whole_member(left_member);
  mvcc::Reader reader{state};
  for (const bool reverse : {false, true}) {
    const auto page = reader.scan(middle, reverse, Timestamp{9}, {1000, 100'000, 10'000}).value();
    CHECK(page.rows.size() == 10);
    CHECK(page.examined == 30);
  }
  CHECK_FALSE(reader.newer_in(middle, Timestamp{5}).value());
  CHECK(reader.newer_in(left, Timestamp{5}).value());
  CHECK_FALSE(recent.newer_in(middle, Timestamp{5}));
  CHECK(recent.newer_in(left, Timestamp{5}));
  const mvcc::Tentatives none;
  mvcc::LockReader locks{state, true, none};
  CHECK(locks.in_the_way(middle, Timestamp{9}, {}, 5)->empty());
  CHECK(locks.in_the_way(left, Timestamp{9}, {}, 5)->size() == 1);
  CHECK(mvcc::find_garbage(state, middle, Timestamp{9}, {.versions_max = 10'000, .whole = true}).rows == 10);
}
