// Tracks a replica's closed timestamp, from leaders' promises and its applied index (F6, F7).
#pragma once

#include <vector>

#include "proto/raft.hpp"

namespace ddb::replica {

class ClosedTimestamps {
 public:
  /// F6: of promises that the log has yet to reach. The newest alone would not do: while rows are written it is always a little ahead.
  static constexpr size_t ahead_max = 4;

  /// A leader has promised this. The log is applied up to `applied`.
  void hear(const proto::Closed& promise, LogIndex applied);
  /// What is closed for whoever has applied the log up to `applied`; zero: nothing is known to be.
  Timestamp at(LogIndex applied) const;

 private:
  Timestamp reached_;
  std::vector<proto::Closed> ahead_;  // rising in both
};

}  // namespace ddb::replica
