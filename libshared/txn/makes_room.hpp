// Which transactions are taken on full disks (A11).
#pragma once

#include <span>

#include "codec/key.hpp"
#include "env/kv.hpp"

namespace ddb::txn {

/// What a transaction may write beside its deletions: for ON DELETE SET NULL, triggers, and its name.
constexpr size_t beside_deletions_bytes_max = 4 << 20;

/// It erases rows or keys of the system, and writes little else. An UPDATE does not count for the index entries that it erases. Keys of the system
/// alone are taken, too: DROP and TRUNCATE commit markers and counters there.
inline bool makes_room(std::span<const env::Write> writes) {
  bool deletes = false;
  size_t bytes = 0;  // written to tables
  for (const env::Write& write : writes) {
    const bool erases = write.kind == env::WriteKind::erase;
    if (erases && deletes) continue;
    BytesView key = write.key;
    uint64_t table = 0, index = 0;
    // One key that is written to a table tells enough: large loads spend no time on the others.
    const bool is_known = (erases || bytes == 0) && codec::take_key_prefix(key, table, index);
    const bool of_system = is_known && table == codec::system_table;
    if (erases) deletes = of_system || (is_known && index == 0);
    else if (!of_system) bytes += write.key.size() + write.value.size();
  }
  return bytes == 0 || (deletes && bytes <= beside_deletions_bytes_max);
}

}  // namespace ddb::txn
