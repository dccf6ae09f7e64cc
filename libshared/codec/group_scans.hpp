// Reads logical spans of table groups (codec/group_key.hpp) through a transaction that takes stored ones.
#pragma once

#include <utility>
#include <vector>

#include "env/kv.hpp"

namespace ddb::codec {

/// Calls and errors are those of env::KvTxn. Not thread-safe.
class GroupScans {
 public:
  /// `txn` must outlive it.
  explicit GroupScans(env::KvTxn& txn) : txn_{txn} {}

  /// The span must be within one member.
  Result<env::ScanPage> scan(const env::ScanRequest& request);
  void note_read(const env::KeySpan& span);
  /// Of a spread table it reads only single keys.
  Result<env::BatchPage> read_batch(const env::BatchRequest& request);

  /// The stored form of a span. For the rest of a recent page, it is exactly the one under which `txn` has read ahead.
  env::KeySpan resume(const env::KeySpan& span);

 private:
  static constexpr size_t rests_max = 8;

  env::KvTxn& txn_;
  std::vector<std::pair<env::KeySpan, env::KeySpan>> rests_;  // logical and stored, oldest first
};

}  // namespace ddb::codec
