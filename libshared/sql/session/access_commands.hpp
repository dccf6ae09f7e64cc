// Runs CREATE ROLE, GRANT, SET ROLE and their like (SE9, SE10).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sql/session/transaction_block.hpp"

namespace ddb::sql {

class AccessCommands : private SessionContext {
 public:
  AccessCommands(const SessionContext& context, TransactionBlock& block) : SessionContext{context}, block_{block} {}

  /// In a transaction block most take effect with the commit, but their errors come now.
  Executed run(const ParsedStatement& s, const AccessStatement& statement);
  /// After a commit: runs those that change another database, such as the main one with the roles. Returns the errors' messages.
  std::vector<std::string> run_in_other_databases(const std::vector<AccessChange>& changes);
  /// After a CREATE outside of a block: gives the table or view to the role, unless `before` has it already.
  SqlResult<void> own_new_object(const Schema& before, const std::string& name);
  /// Sets SessionOptions::roles, if another database has the roles.
  SqlResult<void> find_roles();
  /// SE12: reports the statement's kind and object, and never its text, which may have passwords or values.
  void audit(std::string_view tag, const ParsedStatement& s, const Executed& done) const;

 private:
  SqlResult<void> change(const ParsedStatement& s, AccessKind kind);
  SqlResult<void> set_role(const ParsedStatement& s);
  SqlResult<bool> grant_on_other_databases(const ParsedStatement& s);
  SqlResult<void> change_other_database(const AccessChange& change, bool only_checks);
  SqlResult<bool> postpone(const ParsedStatement& s, AccessKind kind);
  SqlResult<void> change_now(const AccessChange& change);
  void add_pending(AccessChange change);
  /// nullptr: this database has the roles.
  Catalog* role_catalog() const { return settings_.options.roles; }

  TransactionBlock& block_;
};

}  // namespace ddb::sql
