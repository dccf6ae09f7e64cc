// Lists the times that a chain of backups can restore, and the objects dropped or truncated in them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "backup/losses.hpp"
#include "backup/replay.hpp"
#include "backup/successors.hpp"

namespace ddb::backup {

/// Each moment in [from, to] can be restored.
struct RestorableSpan {
  Timestamp from;
  Timestamp to;
};

/// Follows the heads of backups, oldest first. Errors: bad_data and refused, as sql::SchemaStore::load().
class History {
 public:
  Result<void> add(const Head& head);
  /// After the last add(). Oldest first.
  const std::vector<RestorableSpan>& spans() const { return spans_; }
  Result<std::vector<Loss>> losses();

 private:
  /// As add_losses(), for losses_.
  void note_losses(const sql::Schema& was, const sql::Schema& is, const sql::Access& roles, const Loss& blank, bool with_rows);
  /// Call it before replay_ loses the database's schema.
  Result<void> note_closing(uint64_t database);
  Result<void> follow(const sql::JournalRecord& record);
  Result<void> compare_ends(const Head& head, const std::set<uint64_t>& databases);
  Result<void> note_emptied(const proto::JournalEntry& entry);
  /// As the main database has them now; never nullptr.
  Result<std::shared_ptr<const sql::Access>> roles();
  bool takes_away(const env::MetaOp& op) const;
  /// Empty if there is no such database. Valid until the next change.
  Result<const sql::Schema*> schema(uint64_t database);

  Replay replay_;
  std::map<uint64_t, sql::Schema> schemas_;  // of replay_, as far as they were needed
  std::map<uint64_t, Timestamp> closed_;     // when DROP DATABASE took its first step
  std::vector<RestorableSpan> spans_;
  std::vector<Loss> losses_;
  std::map<uint64_t, Successors> successors_;  // by the number of their database
  std::map<std::string, uint64_t> dropped_;    // the last of these numbers that went under each name
};

}  // namespace ddb::backup
