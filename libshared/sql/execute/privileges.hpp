// The role that a session's statements run as, and the checks of its privileges (SE9, SE10).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sql/access/access_draft.hpp"
#include "sql/access/authorizer.hpp"
#include "sql/execute/current_transaction.hpp"
#include "sql/execute/restore.hpp"
#include "sql/execute/statement.hpp"

namespace ddb::sql {

/// Calls may suspend the caller, and fail with the errors of env::Meta. Checks fail with 42501.
class Privileges {
 public:
  /// The running statement, which is checked again if a grant changes before it ends.
  struct Watched {
    std::string_view sql = {};  // empty: none
    uint64_t checked_at = 0;    // the version of the rights
    bool has_policies = false;
    const ViewPaths* paths = nullptr;  // valid as long as `sql`
  };

  /// Starts with the role of the session's options.
  Privileges(Catalog& catalog, SessionSettings& settings, Workspace& work, const CurrentTransaction& txn);

  /// `everybody` has all privileges.
  uint64_t role() const { return role_; }
  /// Changes the role, and discards the plans.
  void set_role(uint64_t role);
  /// Runs `body` as the owner of a table or view, and passes that role to it. 42501: the role is gone.
  SqlResult<void> as_owner(uint64_t object, const std::function<void(uint64_t)>& body);
  /// Runs the statements that carry out a definition. Owners then also have the rights that were revoked from them, on this table
  /// and on those that the transaction has created. as_owner() implies it for a table.
  void while_defining(uint64_t table, const std::function<void()>& body);
  /// Runs the statements that alter a table. They see all rows of the role's own tables, in spite of FORCE ROW LEVEL SECURITY.
  void without_force(const std::function<void()>& body);

  /// Returns the role's rights of this moment, whatever schema the transaction sees. If they have changed, it discards the plans.
  /// The pointer is valid for the session. refused: the role is gone.
  Result<const Rights*> rights();
  Result<Rights> rights_of(uint64_t role);
  /// The rights as rights() has last read them.
  const Rights& known_rights() const { return rights_; }
  /// Returns the catalog of the main database, which has the roles.
  Result<Catalog*> role_catalog();
  /// Returns the cluster's roles of this moment, with the transaction's changes.
  Result<std::shared_ptr<const Access>> roles() { return draft_.roles(); }

  /// What the open transaction has changed of roles and rights. Change it only by the calls below, which see to the plans.
  AccessDraft& draft() { return draft_; }
  /// As AccessDraft's.
  Result<void> add(std::shared_ptr<Catalog> database, AccessChange change);
  void undo_to(size_t mark);
  /// After a definition of the open transaction: adds AccessDraft::implied_by().
  Result<void> own_new_objects(const Schema& before, const Schema& after);
  /// Passes owners, grants and the roles of policies on to objects that the open transaction has made in place of others.
  Result<void> inherit(std::vector<Successor> all);

  /// By known_rights().
  bool may(Right right, uint64_t table) const { return role_ == everybody || rights_.may(right, table); }
  /// True if the role may see the column in every row, so that an error or a statistic may show its values.
  bool may_see_values(const Table& table, uint32_t column) const;
  /// Returns the tables, views and indexes on which the role has no privilege at all, in lower case; nullptr: it sees everything.
  std::shared_ptr<const std::set<std::string>> hidden();
  /// Adds the dropped tables that a read of the past may use: all for a superuser, and for others those that they owned, because
  /// grants on them can no longer be revoked.
  Result<std::shared_ptr<const Schema>> with_dropped_tables(const std::shared_ptr<const Schema>& schema, const env::Past& as_of);

  /// Checks a query or change by known_rights(). Another error than 42501: the authorizer cannot prepare it.
  SqlResult<void> check(const ParsedStatement& s, const ViewPaths* paths = nullptr);
  /// Reads the rights again if a plan for `everybody` may depend on them, as that of another role's view does.
  Result<void> follow_view_owners() { return role_ == everybody && minds_view_owners_ ? renew_view_owners() : Result<void>{}; }
  /// False while all plans of a superuser have needed no check.
  bool minds_view_owners() const { return minds_view_owners_; }
  /// `what`: the subject of the error's message.
  SqlResult<void> check_superuser(std::string_view what);
  /// SE17: checks that whoever has turned foreign keys or triggers off may do so for this change. The plan keeps the verdict.
  SqlResult<void> check_waivers(Plan& plan, std::string_view sql);
  /// Checks the UPDATE privilege that FOR UPDATE needs on a table, or on a view and its tables.
  SqlResult<void> check_row_locks(const std::string& relation, const Rights& rights, int depth = 0);
  /// The same for relations that the query of a view locks. Call rights() first.
  SqlResult<void> check_row_locks_of_view(uint64_t view, std::span<const std::string> relations, int depth = 0);
  Authorizer& authorizer();

  /// Begins to watch a statement that has passed check(). `sql` must stay valid until watched() is reset.
  void watch(std::string_view sql, bool has_policies) {
    if (role_ != everybody) watched_ = {sql, version_, has_policies, work_.planner().view_paths()};
  }
  Watched& watched() { return watched_; }
  /// Fails if the role has lost a privilege that the watched statement needs.
  Result<void> check_watched();

 private:
  void become(uint64_t role);
  void renew_rights();
  Result<void> renew_view_owners();
  Result<std::vector<const View*>> views_of_others(const ParsedStatement& s, const ViewPaths* paths);
  Result<void> check_sequence(const Table& sequence, SequenceFunctions::Use use);
  std::vector<std::string> temporary_definitions() const;

  Catalog& catalog_;
  SessionSettings& settings_;
  Workspace& work_;
  const CurrentTransaction& txn_;
  AccessDraft draft_{catalog_, [this] { return role_catalog(); }, settings_.options.is_strict};
  uint64_t role_ = everybody;
  uint64_t session_role_ = everybody;  // the same outside of as_owner()
  bool minds_view_owners_ = false;
  bool is_refreshing_ = false;       // within as_owner() of a materialized view
  std::optional<uint64_t> defined_;  // of while_defining()
  uint64_t unforced_ = everybody;    // the role of without_force()
  Rights rights_;
  uint64_t version_ = 0;  // counts the changes of roles and grants
  // What rights_ was computed from.
  std::shared_ptr<const Schema> rights_schema_;
  std::shared_ptr<const Access> roles_, grants_;
  std::shared_ptr<const std::set<std::string>> hidden_;
  std::unique_ptr<Authorizer> authorizer_;
  Watched watched_;
};

/// Gives an error the SQLSTATE of a missing privilege.
inline std::unexpected<SqlError> permission_error(Error error) {
  return refuse(std::move(error).with(SqlState::insufficient_privilege));
}

}  // namespace ddb::sql
