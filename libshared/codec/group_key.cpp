#include "codec/group_key.hpp"

#include "codec/crc.hpp"
#include "env/span.hpp"

namespace ddb::codec {

namespace {

/// Takes the database of `first` out of an id, or puts it back.
uint64_t relative_id(uint64_t id, uint64_t first) { return id ^ (first >> 32 << 32); }

Bytes marked_id(uint64_t id, GroupMark mark) {
  Bytes key;
  append_prefix_id(key, id);
  key.push_back('\xf8');
  key.push_back(static_cast<char>(mark));
  return key;
}

/// Zero: the key lacks the mark.
uint64_t take_marked_id(BytesView& key, GroupMark mark) {
  const size_t size = marked_size(key, mark);
  BytesView head = key.substr(0, size);
  uint64_t id = 0;
  if (take_prefix_id(head, id) && id != 0) key.remove_prefix(size);
  return id;
}

/// `first` is the id that the key begins with, of the table or the group, and `other` is the other one.
void append_member_ids(Bytes& key, uint64_t first, uint64_t other, const GroupMember& member) {
  append_prefix_id(key, relative_id(member.index, first));
  append_prefix_id(key, relative_id(other, first));
  append_prefix_id(key, member.hash);
}

bool take_member_ids(BytesView& key, uint64_t first, uint64_t& other, GroupMember& member) {
  if (!take_prefix_id(key, member.index) || !take_prefix_id(key, other) || !take_prefix_id(key, member.hash)) return false;
  member.index = relative_id(member.index, first);
  other = relative_id(other, first);
  return true;
}

Bytes key_in_tenant(const GroupMember& member, BytesView tenant, BytesView rest = {}) {
  Bytes key = group_prefix(member.group);
  key += tenant;
  append_member_ids(key, member.group, member.table, member);
  key += rest;
  return key;
}

Bytes bucket_part(int64_t bucket) {
  Bytes part;
  append_key_part(part, bucket);
  return part;
}

int64_t bucket_of_parts(BytesView parts, uint64_t skipped) {
  // Every ascending part begins with a byte below 80.
  while (skipped > 0 && !parts.empty() && !skip_key_part(parts, static_cast<uint8_t>(parts.front()) >= 0x80).empty()) --skipped;
  // A checksum alone is linear, and would deal consecutive keys in a pattern.
  static_assert(spread_buckets == 1 << 4);
  return static_cast<int64_t>(uint64_t{crc32c(parts)} * 0xd6e8feb86659fd93 >> 60);
}

/// The part of a logical span that is stored under one tenant. `head`: the logical bytes that the tenant's prefix replaces.
env::KeySpan span_in_tenant(const env::KeySpan& logical, const GroupMember& member, BytesView tenant, BytesView head) {
  const Bytes prefix = key_in_tenant(member, tenant);
  return {prefix + logical.start.substr(head.size()),
          logical.end.starts_with(head) ? prefix + logical.end.substr(head.size()) : prefix_end(prefix)};
}

/// Where the member's keys begin in the tenant of a stored key. Empty: that has no tenant.
Bytes member_in_tenant(BytesView stored, uint64_t member) {
  Bytes prefix{tenant_prefix(stored)};
  if (!prefix.empty()) append_prefix_id(prefix, relative_id(member, take_group_prefix(stored)));
  return prefix;
}

}  // namespace

Bytes logical_prefix(const GroupMember& member) {
  Bytes key = marked_id(member.table, GroupMark::logical);
  append_member_ids(key, member.table, member.group, member);
  return key;
}

std::optional<GroupMember> take_logical_prefix(BytesView& key) {
  BytesView rest = key;
  GroupMember member{.table = take_marked_id(rest, GroupMark::logical)};
  if (member.table == 0 || !take_member_ids(rest, member.table, member.group, member)) return std::nullopt;
  key = rest;
  return member;
}

Bytes group_prefix(uint64_t group) { return marked_id(group, GroupMark::stored); }

uint64_t take_group_prefix(BytesView& key) { return take_marked_id(key, GroupMark::stored); }

std::optional<GroupMember> member_of(const env::KeySpan& logical) {
  if (!is_logical(logical.start)) return std::nullopt;
  BytesView parts = logical.start;
  const auto member = take_logical_prefix(parts);
  const BytesView prefix{logical.start.data(), parts.data()};
  return logical.end.starts_with(prefix) || logical.end == prefix_end(prefix) ? member : std::nullopt;
}

Bytes stored_key(BytesView logical) {
  const auto member = take_logical_prefix(logical);
  if (!member) return Bytes{logical};
  if (member->hash != 0) return key_in_tenant(*member, bucket_part(bucket_of_parts(logical, member->hash - 1)), logical);
  const BytesView tenant = skip_key_part(logical);
  // No part is a prefix of another, so bytes that are no whole tenant sort alike against all keys of a tenant.
  return tenant.empty() ? group_prefix(member->group).append(logical) : key_in_tenant(*member, tenant, logical);
}

Bytes logical_key(BytesView stored) {
  BytesView rest = stored;
  GroupMember member{.group = take_group_prefix(rest)};
  const BytesView tenant = member.group == 0 ? BytesView{} : skip_key_part(rest);
  if (tenant.empty() || !take_member_ids(rest, member.group, member.table, member)) return Bytes{stored};
  Bytes key = logical_prefix(member);
  if (member.hash == 0) key += tenant;
  key += rest;
  return key;
}

Bytes stored_bound(BytesView logical) {
  BytesView parts = logical;
  const auto member = take_logical_prefix(parts);
  BytesView rest = parts;
  if (member && member->hash == 0) skip_key_part(rest);
  return member && rest.empty() ? group_prefix(member->group).append(parts) : stored_key(logical);
}

Bytes logical_bound(BytesView stored, const GroupMember& member) {
  Bytes bound = logical_prefix(member);
  Bytes prefix = group_prefix(member.group);
  BytesView rest = stored.starts_with(prefix) ? stored.substr(prefix.size()) : BytesView{};
  if (const BytesView tenant = skip_key_part(rest); !tenant.empty()) {
    if (member.hash == 0) bound += tenant;
    prefix = key_in_tenant(member, tenant);
  }
  if (stored.starts_with(prefix)) return bound.append(stored.substr(prefix.size()));
  return stored < prefix ? bound : prefix_end(bound);
}

env::KeySpan stored_span(const env::KeySpan& logical) {
  const auto member = member_of(logical);
  if (!member) return logical;
  if (env::is_point(logical)) return env::point_span(stored_key(logical.start));
  const Bytes group = group_prefix(member->group), prefix = logical_prefix(*member);
  if (member->hash != 0) return {group, prefix_end(group), member->index};
  BytesView rest = BytesView{logical.start}.substr(prefix.size());
  const BytesView tenant = skip_key_part(rest);
  const BytesView head{logical.start.data(), rest.data()};
  if (!tenant.empty() && (logical.end.starts_with(head) || logical.end == prefix_end(head)))
    return span_in_tenant(logical, *member, tenant, head);
  return {stored_key(logical.start), logical.end.starts_with(prefix) ? stored_bound(logical.end) : prefix_end(group),
          member->index};
}

env::KeySpan stored_bucket(const env::KeySpan& logical, int bucket) {
  const auto member = member_of(logical);
  return member ? span_in_tenant(logical, *member, bucket_part(bucket), logical_prefix(*member)) : logical;
}

bool is_of_member(BytesView stored, uint64_t member) {
  if (member == 0) return true;
  const uint64_t group = take_group_prefix(stored);
  uint64_t index = 0;
  return group != 0 && !skip_key_part(stored).empty() && take_prefix_id(stored, index) && relative_id(index, group) == member;
}

Bytes skip_up_to_member(BytesView stored, uint64_t member) {
  const Bytes first = member_in_tenant(stored, member);
  if (first.empty()) return Bytes{stored} + '\0';
  return stored < first ? first : prefix_end(tenant_prefix(stored));
}

Bytes skip_down_to_member(BytesView stored, uint64_t member) {
  const Bytes first = member_in_tenant(stored, member);
  if (first.empty()) return Bytes{stored};
  return stored < first ? Bytes{tenant_prefix(stored)} : prefix_end(first);
}

}  // namespace ddb::codec
