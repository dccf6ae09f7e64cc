// The format of a scan for changes (J1): its request in ReadRequest::select, and its result in ReadReply::rows.
//
// It is a read at read_ts like any other, so it is routed, waits for locks, and is answered by any replica where that time is closed.
// On the wire: append fields only.
#pragma once

#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/field_list.hpp"
#include "base/ids.hpp"

namespace ddb::proto {

/// The versions in (since, read_ts].
struct ChangesWanted {
  Timestamp since;

  static constexpr auto fields() { return FieldList<&ChangesWanted::since>{}; }
};

/// Begins with a byte that MessagePack never uses, so that nodes of earlier releases refuse it (usage) instead of answering rows (UP4).
Bytes select_changes(Timestamp since);
/// nullopt: `select` asks for something else.
std::optional<ChangesWanted> changes_wanted(BytesView select);
/// J4: `select` asks for the changes of a short time, which a leader finds in its memory.
bool asks_for_recent_changes(BytesView select, Timestamp read_ts);

struct KeyVersion {
  Timestamp ts;
  std::optional<Bytes> value;  // nullopt: erased

  bool operator==(const KeyVersion&) const = default;
  static constexpr auto fields() { return FieldList<&KeyVersion::ts, &KeyVersion::value>{}; }
};

/// The value of one row of the answer. A page that has found nothing before the end of its span has one without versions.
struct KeyChanges {
  std::vector<KeyVersion> versions;  // newest first
  std::optional<Bytes> before;       // the value before the last of them; nullopt: there was none
  bool cut = false;                  // there are more than one answer holds: read the key again, just below the last of them

  bool operator==(const KeyChanges&) const = default;
  static constexpr auto fields() { return FieldList<&KeyChanges::versions, &KeyChanges::before, &KeyChanges::cut>{}; }
};

}  // namespace ddb::proto
