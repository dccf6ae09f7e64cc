// The outcomes of named transactions (V6) in backups. Without them a client that repeats a payment after a restore would pay twice.
#pragma once

#include "backup/connection.hpp"
#include "backup/format.hpp"
#include "sql/row/sorter.hpp"

namespace ddb::backup {

env::KeySpan span_of_markers();

/// Collects the markers of a backup, and writes them once its rows are loaded. Memory: that of a Sorter.
class Markers {
 public:
  /// Takes the record if it is a marker of a client's transaction. In any order.
  Result<void> add(const Record& record);
  /// Writes the newest record of each. `alone`: the cluster's other markers go, such as those of a restore that was killed.
  Result<void> write(Connection& connection, bool alone);

 private:
  sql::Sorter sorter_;
};

}  // namespace ddb::backup
