// The journal of definitions: when each write to a schema, or to other metadata that backups save, took place (J17).
//
//   metadata key                  value
//   journal/<timestamp>           JournalEntry of a write, made in the same transaction of the metadata
//   journal/<timestamp>/<table>   JournalEntry of a commit that has emptied tables
#pragma once

#include <cstdint>
#include <vector>

#include "env/kv.hpp"
#include "env/meta.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::proto {

inline constexpr const char* journal_prefix = "journal/";

/// Stored, also in backups: append fields only.
struct JournalEntry {
  Timestamp at{};                   // given just before the write
  std::vector<env::MetaOp> ops{};   // on definitions
  std::vector<Revision> follows{};  // of the schema heads that the write has replaced
  std::vector<env::KeyValue>
      ended{};    // last values of counters that it erased or set back, and of tables and triggers that it erased
  Bytes draft{};  // the key of the draft that it ends, in its database; empty: none
  std::vector<uint64_t> emptied{};  // tables whose rows the commit at `at` has deleted, all at once

  bool operator==(const JournalEntry&) const = default;
  static constexpr auto fields() {
    return FieldList<&JournalEntry::at, &JournalEntry::ops, &JournalEntry::follows, &JournalEntry::ended, &JournalEntry::draft,
                     &JournalEntry::emptied>{};
  }
};

inline Bytes journal_key(Timestamp at) { return journal_prefix + meta_id(at.value); }

/// The lowest timestamp of entries that may be written after `moment`: a write can be a while on its way.
inline Timestamp journal_start(Timestamp moment) {
  constexpr uint64_t delay_ms_max = 60'000;
  return moment.millis() > delay_ms_max ? Timestamp::of(moment.millis() - delay_ms_max, 0) : Timestamp{};
}

}  // namespace ddb::proto
