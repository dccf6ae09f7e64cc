// The key layout of table groups (GR4, GR6, GR12). No other module knows it.
//
//   logical   table  f8 00  index group hash    tenant  rest
//   stored    group  f8 01  tenant    index table hash  rest
//
// SQL works with logical keys: like those of key.hpp, they are a prefix and one part for each column. Ranges have stored keys. Each form
// follows from the other without a schema. `index` is the id of the rows or of an index; it names a member of the group. Ids after the
// first leave out the database that they share with it.
//
// `hash` is zero if the first part is the tenant. Otherwise the member is spread: its logical keys have no tenant, and the stored one is
// a bucket from 0 to 15, by the hash of all that follows the first `hash` - 1 parts.
//
// These forms and the hash function are on disk: never change. The conversions return other keys and spans unchanged.
#pragma once

#include <cstdint>
#include <optional>

#include "codec/tenant_prefix.hpp"
#include "env/kv.hpp"
#include "env/span.hpp"

namespace ddb::codec {

constexpr int spread_buckets = 16;

/// The rows, or one index, of a table in a group.
struct GroupMember {
  uint64_t group = 0;
  uint64_t table = 0;
  uint64_t index = 0;  // never zero
  uint64_t hash = 0;
};

Bytes logical_prefix(const GroupMember& member);
/// Cuts it off. Nullopt, and `key` stays: it has none.
std::optional<GroupMember> take_logical_prefix(BytesView& key);
/// What all stored keys of the group begin with.
Bytes group_prefix(uint64_t group);
/// Cuts it off and returns the group's id. Zero, and `key` stays: it has none.
uint64_t take_group_prefix(BytesView& key);

inline bool is_logical(BytesView key) { return marked_size(key, GroupMark::logical) != 0; }
inline bool is_stored_in_group(BytesView key) { return marked_size(key, GroupMark::stored) != 0; }
/// Nullopt: the span is not within one logical prefix.
std::optional<GroupMember> member_of(const env::KeySpan& logical);

Bytes stored_key(BytesView logical);
Bytes logical_key(BytesView stored);
/// Where to cut a range before a logical key, or before its first bytes. For a tenant alone, that is before all its tables.
Bytes stored_bound(BytesView logical);
/// The logical bound that has the same keys of `member` below it. `stored`: any bytes; of a spread member, within a stored_bucket().
Bytes logical_bound(BytesView stored, const GroupMember& member);

/// The same keys, with a `member` if they are of several tenants. For more than one key of a spread member: all its keys.
env::KeySpan stored_span(const env::KeySpan& logical);
/// The keys that a span of a spread member has in one bucket.
env::KeySpan stored_bucket(const env::KeySpan& logical, int bucket);

/// Whether the stored key is one that env::KeySpan::member selects; zero selects all.
bool is_of_member(BytesView stored, uint64_t member);
/// Whether the key is within the span's bounds, and of its member if it names one.
inline bool contains(const env::KeySpan& span, BytesView key) {
  return env::bounds(span).contains(key) && (span.member == 0 || is_of_member(key, span.member));
}
/// From a key that is not of the member: no key of the member is in [stored, result), or in [result, stored].
Bytes skip_up_to_member(BytesView stored, uint64_t member);
Bytes skip_down_to_member(BytesView stored, uint64_t member);

/// No table has this id. A leader answers a scan for it only if its cluster may store groups (GR9).
constexpr uint64_t probed_member = UINT64_MAX;

}  // namespace ddb::codec
