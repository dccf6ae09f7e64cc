// All keys of a span at one time, or their changes between two.
#pragma once

#include <functional>
#include <optional>
#include <span>

#include "backup/connection.hpp"

namespace ddb::backup {

/// The keys of the tables with ids in [first, end), index entries included.
env::KeySpan span_of_tables(uint64_t first, uint64_t end);

/// In the order of keys, each once, whatever becomes of nodes and ranges meanwhile. An error of `visit` ends it. too_old: F3.
Result<void> scan_keys(Connection& connection, const env::KeySpan& span, Timestamp at,
                       const std::function<Result<void>(env::KeyValue& pair)>& visit);

/// At least one of the two values is there (J2).
struct Change {
  const Bytes& key;
  Timestamp ts;
  const std::optional<Bytes>& before;  // nullopt: the key is new
  const std::optional<Bytes>& after;   // nullopt: it is erased
};

/// J1: the same of the changes in (from, to]; those of one key newest first. refused: a node is of an earlier release (UP4).
Result<void> scan_changes(Connection& connection, const env::KeySpan& span, Timestamp from, Timestamp to,
                          const std::function<Result<void>(const Change& change)>& visit);
/// The same, but reads only within `changed`, which a ChangeFinder has found for at least this span and time.
Result<void> scan_changes(Connection& connection, const env::KeySpan& span, std::span<const env::KeySpan> changed, Timestamp from,
                          Timestamp to, const std::function<Result<void>(const Change& change)>& visit);

}  // namespace ddb::backup
