// Maps keys to databases. Each database has 2^32 ids for its tables and indexes, so its rows are one span.
#pragma once

#include <string_view>

#include "codec/key.hpp"

namespace ddb::codec {

constexpr unsigned database_id_bits = 32;

/// The number of the database that contains the key. Zero: the main one, or the key has no prefix.
inline uint64_t database_of_key(BytesView key) {
  uint64_t first = 0;  // the id of a table or a group
  return take_prefix_id(key, first) ? first >> database_id_bits : 0;
}

/// A key below all rows of this database, and above those of the previous one.
inline Bytes database_start(uint64_t database) {
  Bytes key;
  append_key_prefix(key, database << database_id_bits, 0);
  return key;
}

constexpr uint64_t database_locks = 3;  // an index of the system table

/// The key that the writers of a database lock. Nobody writes it.
inline Bytes database_lock_key(std::string_view name) {
  Bytes key;
  append_key_prefix(key, system_table, database_locks);
  append_key_part(key, name);
  return key;
}

inline bool is_database_lock(BytesView key) {
  uint64_t table = 0, index = 0;
  return take_prefix_id(key, table) && table == system_table && take_prefix_id(key, index) && index == database_locks;
}

}  // namespace ddb::codec
