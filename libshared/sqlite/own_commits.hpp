// Which commits and definitions were a connection's own. PRAGMA data_version counts only those of others.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "gateway/data_version.hpp"
#include "sqlite/connection_seat.hpp"

namespace ddb::sqlite {

/// Needs the loop lock, except for count().
class OwnCommits {
 public:
  explicit OwnCommits(const ConnectionSeat& seat) : seat_{seat} {}

  /// How many of its transactions have changed rows or the schema.
  unsigned count() const { return count_; }
  /// As PRAGMA data_version. As in a file, a transaction that has read does not see later commits.
  Result<int64_t> data_version();

  void begin_statement() { has_committed_ = false; }
  void note_commit(Timestamp at);
  /// True if the running statement has committed rows.
  bool has_committed() const { return has_committed_; }

  /// Call it before each definition.
  void note_definition();
  /// True if the open transaction has run one.
  bool has_definitions() const { return before_definitions_ != nullptr; }
  void end_transaction();

 private:
  const ConnectionSeat& seat_;
  gateway::DataVersion data_version_;
  std::atomic<unsigned> count_ = 0;
  bool has_committed_ = false;
  /// The committed schema before the transaction's first definition; nullptr: it has none.
  std::shared_ptr<const sql::Schema> before_definitions_;
};

}  // namespace ddb::sqlite
