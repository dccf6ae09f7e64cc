// What a write buffer shares with the files that it spills to.
#pragma once

#include <cstdint>
#include <functional>

#include "env/kv.hpp"

namespace ddb::sql {

/// One version of a key in a write buffer.
struct BufferedWrite {
  env::WriteKind kind = env::WriteKind::put;  // insert: believed absent from the snapshot, and the commit finds out
  bool unchecked = false;  // an insert, or the erase of one, relies on the key's absence, and nobody has looked yet
  Bytes value{};           // empty for erase
  Timestamp since{};       // as env::Write's
  uint64_t sequence = 0;   // rises with each change of the buffer, from 1
};

/// Receives one key after the other, and returns whether to go on. It must not change the buffer.
using WriteVisitor = std::function<bool(BytesView key, const BufferedWrite& write)>;

/// How a session's transaction uses memory.
struct SpillPolicy {
  size_t bytes_max = 16 << 20;  // of a write buffer in memory; less while the budget is used up
  /// Lets other sessions run during long work on files. An error ends that work.
  std::function<Result<void>()> yield = [] { return Result<void>{}; };
};

/// Calls SpillPolicy::yield after each millisecond or so of work.
class SpillPacer {
 public:
  explicit SpillPacer(const SpillPolicy& policy) : policy_{policy} {}

  /// Counts one write of so many bytes.
  Result<void> step(size_t bytes) {
    constexpr size_t cost_of_write = 200;
    constexpr size_t cost_of_turn = 1 << 20;
    cost_ += bytes + cost_of_write;
    if (cost_ < cost_of_turn) return {};
    cost_ = 0;
    return policy_.yield();
  }

 private:
  const SpillPolicy& policy_;
  size_t cost_ = 0;
};

}  // namespace ddb::sql
