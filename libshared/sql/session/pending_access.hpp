// The owners and grants that take effect when the open transaction commits.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sql/access/statement.hpp"
#include "sql/change/rebuild_table.hpp"
#include "sql/session/session_context.hpp"

namespace ddb::sql {

/// A GRANT, a CREATE ROLE or their like.
struct AccessChange {
  std::string text;
  AccessKind kind = AccessKind::grants;
  uint64_t role = everybody;               // that has run it
  std::shared_ptr<Catalog> database = {};  // that it names; nullptr: the session's own
  /// The tables, views and schemas that it may mean, as they were when it ran; nullptr: it names none.
  std::shared_ptr<const Schema> objects = {};
};

/// Returns the salt for a new password; empty: the system has no random numbers.
Bytes new_password_salt();

class PendingAccess : private SessionContext {
 public:
  explicit PendingAccess(const SessionContext& context) : SessionContext{context} {}

  void add(AccessChange change) { changes_.push_back(std::move(change)); }
  const std::vector<AccessChange>& changes() const { return changes_; }
  std::vector<AccessChange> take_changes() { return std::exchange(changes_, {}); }
  /// After a definition: notes the owner of a new table or view, or follows its rename. Both schemas are from before the statement:
  /// the transaction's, and the committed one.
  void note_definition(const ParsedStatement& s, const Schema& drafted, const std::shared_ptr<const Schema>& committed);
  /// An object without an owner would run its triggers and queries with all rights, so a new one keeps its creator under a new name.
  void note_rename(std::string_view from, std::string_view to);
  /// The rebuilt tables inherit owners and grants.
  void note_rebuild(const Schema& before, const Schema& after);
  /// Follows SAVEPOINT, RELEASE and ROLLBACK TO.
  void change_savepoints(StatementKind kind, const std::string& name);
  void clear();

  /// True if the commit has to call apply_to().
  bool has_work() const;
  /// Applies all that concerns this database, by the roles of the commit. An error sets `sqlstate`, or is a conflict.
  Result<void> apply_to(const Schema& after, Access& access, std::string& sqlstate) const;

 private:
  struct Creator {
    uint64_t role = everybody;
    size_t earlier_changes = 0;  // whose default privileges apply
  };

  Result<Schema> with_present_ids(const Schema& named, const Schema& after, std::set<uint64_t>& dropped) const;

  std::vector<AccessChange> changes_;
  Savepoints<size_t> savepoints_;            // the number of changes at each
  std::shared_ptr<const Schema> committed_;  // before the first CREATE
  std::map<std::string, Creator> creators_;  // by the names of tables and views, in lower case
  std::vector<Successor> rebuilt_;
};

}  // namespace ddb::sql
