// Which transactions are taken on full disks (A11).
#pragma once

#include <span>

#include "codec/key.hpp"
#include "env/kv.hpp"

namespace ddb::txn {

/// What a transaction may write beside its deletions: for ON DELETE SET NULL, triggers, and its name.
constexpr size_t beside_deletions_bytes_max = 4 << 20;

/// A transaction makes room if it erases rows or keys of the system, and writes little else. An UPDATE does not count for the index entries that it erases. Keys of the system
/// alone are taken, too: DROP and TRUNCATE commit markers and counters there.
class RoomTally {
 public:
  void add(env::WriteKind kind, BytesView key, size_t value_bytes) {
    const bool erases = kind == env::WriteKind::erase;
    if (erases && deletes_) return;
    BytesView rest = key;
    uint64_t table = 0, index = 0;
    // One key that is written to a table tells enough: large loads spend no time on the others.
    const bool is_known = (erases || bytes_ == 0) && codec::take_key_prefix(rest, table, index);
    const bool of_system = is_known && table == codec::system_table;
    if (erases) deletes_ = of_system || (is_known && index == 0);
    else if (!of_system) bytes_ += key.size() + value_bytes;
  }
  bool makes_room() const { return bytes_ == 0 || (deletes_ && bytes_ <= beside_deletions_bytes_max); }

 private:
  bool deletes_ = false;
  size_t bytes_ = 0;  // written to tables
};

inline bool makes_room(std::span<const env::Write> writes) {
  RoomTally tally;
  for (const env::Write& write : writes) tally.add(write.kind, write.key, write.value.size());
  return tally.makes_room();
}

}  // namespace ddb::txn
