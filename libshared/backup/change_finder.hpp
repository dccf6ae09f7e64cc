// Asks the stores which spans have changed, so that a scan need not ask each range (J38, J40).
#pragma once

#include <memory>
#include <vector>

#include "backup/connection.hpp"

namespace ddb::backup {

/// Whether the span of stored keys has so many ranges that a request to each takes longer than closing a timestamp.
bool has_many_ranges(Connection& connection, const env::KeySpan& span);

/// Keep it from one round to the next: it remembers the spans of each store.
class ChangeFinder {
 public:
  explicit ChangeFinder(Connection& connection);

  /// The parts of a span of stored keys that may have versions in (from, to]: ascending and disjoint. With many ranges it waits until `to`
  /// is closed. It cannot fail: the result includes all that no store answers for.
  std::vector<env::KeySpan> find(const env::KeySpan& span, Timestamp from, Timestamp to);

 private:
  struct State;

  void ask(NodeId node);
  /// False: the program is stopping.
  bool await_answers();

  Connection& connection_;
  const std::shared_ptr<State> state_;  // shared with the requests under way
};

}  // namespace ddb::backup
