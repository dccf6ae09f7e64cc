// The lock by which transactions that begin with BEGIN IMMEDIATE take turns, on all machines.
#pragma once

#include <atomic>
#include <memory>
#include <string_view>

#include "codec/key.hpp"
#include "env/kv.hpp"

namespace ddb::gateway {

/// In a fiber. Takes the lock of a database, whose name is empty for the main one, until the result is destroyed. The lock only
/// orders transactions: each is still validated at its commit. Errors: busy if it is not free within `wait`; of env::KvTxn.
inline Result<std::unique_ptr<env::KvTxn>> lock_database(env::Kv& kv, std::string_view database, Duration wait,
                                                         const std::atomic<bool>& interrupted) {
  constexpr uint64_t database_locks = 3;  // an index of the system table
  Bytes key;
  codec::append_key_prefix(key, codec::system_table, database_locks);
  codec::append_key_part(key, database);
  auto holder = kv.begin({.interrupted = &interrupted});
  if (!holder) return holder;
  (*holder)->lock_timeout(wait);
  if (auto locked = (*holder)->lock({&key, 1}, env::LockMode::update); !locked) return std::unexpected(locked.error());
  return holder;
}

}  // namespace ddb::gateway
