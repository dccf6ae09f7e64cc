// The changes of a database's rows in the order of their commits, batch after batch (J7 to J10).
#pragma once

#include <string>
#include <vector>

#include "backup/connection.hpp"
#include "backup/hold.hpp"
#include "backup/lines.hpp"

namespace ddb::backup {

struct FeedOptions {
  std::string database{};             // empty: the main one
  std::vector<std::string> tables{};  // empty: all, and those that are yet to be made
  std::string cursor{};               // a file that says where to go on, if it is there; empty: none
  Timestamp from{};                   // else the changes after this; zero: after now
  bool snapshot = false;              // else all rows first
  Timestamp applied{};                // the consumer has the changes up to this; zero: as the cursor says
  bool sql = false;
  TypedJson typed{};      // of JSON lines; may be empty
  std::string command{};  // as Consumer's
  bool once = false;      // one batch
  Duration every = std::chrono::milliseconds{100};
  Duration hold = hold_usual;  // of the cursor (J5)
};

/// Returns after `once`, or with an error; waits while the cluster is away. Errors: not_found: no such table or database; too_old: the
/// changes are gone; refused: the cursor is another feed's, or history has changed (J10); busy: the cursor is in use; the consumer's.
Result<void> feed(Connection& connection, const FeedOptions& options);

}  // namespace ddb::backup
