// Recognizes the keys of table groups, and finds their tenants without the schema. group_key.hpp has the format.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "codec/key.hpp"

namespace ddb::codec {

/// Follows the first id of a key, after the byte f8. No index id begins with these two bytes. On disk: never change.
enum class GroupMark : uint8_t { logical = 0, stored = 1 };

/// The size of the key's first id and this mark; zero if the key lacks the mark.
inline size_t marked_size(BytesView key, GroupMark mark) {
  const auto byte = [&](size_t i) { return static_cast<uint8_t>(key[i]); };
  const size_t id = key.empty() || byte(0) <= 0xf7 ? 1 : byte(0) - size_t{0xf6};
  return key.size() >= id + 2 && byte(id) == 0xf8 && byte(id + 1) == static_cast<uint8_t>(mark) ? id + 2 : 0;
}

/// What all stored keys of this key's tenant begin with, and no others. Empty: the key is in no group, or ends within its tenant.
inline BytesView tenant_prefix(BytesView stored) {
  const size_t head = marked_size(stored, GroupMark::stored);
  BytesView rest = stored.substr(head);
  const size_t tenant = head == 0 ? 0 : skip_key_part(rest).size();
  return stored.substr(0, tenant == 0 ? 0 : head + tenant);
}

}  // namespace ddb::codec
