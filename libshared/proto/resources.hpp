// What a node uses of its machine, for ddb-status and the console. Append only.
#pragma once

#include <cstdint>

#include "base/field_list.hpp"

namespace ddb::proto {

/// Memory, processor and bytes of I/O are those of the whole process, which may have several stores.
struct Resources {
  uint64_t memory_bytes = 0;  // resident, without cached files
  uint64_t memory_limit = 0;  // zero: none
  uint64_t unflushed_bytes = 0;
  uint64_t flush_lag_ms = 0;  // how long the flush under way has run
  uint64_t window_ms = 0;     // the remaining fields are averages for a second of this time
  uint64_t processor_ms = 0;
  uint64_t disk_wait_ms = 0;  // of all that wait for reads, together
  uint64_t read_bytes = 0;
  uint64_t written_bytes = 0;

  bool operator==(const Resources&) const = default;
  static constexpr auto fields() {
    using T = Resources;
    return FieldList<&T::memory_bytes, &T::memory_limit, &T::unflushed_bytes, &T::flush_lag_ms, &T::window_ms, &T::processor_ms,
                     &T::disk_wait_ms, &T::read_bytes, &T::written_bytes>{};
  }
};

}  // namespace ddb::proto
