// Runs CREATE ROLE, GRANT, SET ROLE and their like (SE9, SE10, SE19).
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/access_statement.hpp"
#include "sql/session/transaction_commands.hpp"

namespace ddb::sql {

class AccessCommands : private SessionContext {
 public:
  AccessCommands(const SessionContext& context, TransactionBlock& block, TransactionCommands& commands)
      : SessionContext{context}, block_{block}, commands_{commands} {}

  Executed run(const ParsedStatement& s, const AccessStatement& statement);
  /// As Session::give_database().
  Result<void> give_database(uint64_t role, const std::string& name);
  /// As Session::edit_defaults().
  Result<void> edit_defaults(const DefaultsEdit& edit);
  /// SE12: reports the statement's kind and object, and never its text, which may have passwords or values.
  void audit(std::string_view tag, const ParsedStatement& s, const Executed& done) const;

 private:
  using Database = std::shared_ptr<Catalog>;

  Result<void> set_role(const request::SetRole& wanted);
  SqlResult<void> change(const AccessRequest& parsed, AccessKind kind);
  Result<Database> open_database(const std::string& name);
  Result<std::vector<Database>> databases_of(const AccessRequest& parsed, AccessKind kind);
  std::shared_ptr<const Schema> schema_of(const Catalog& database) const;
  Result<AccessChange> bind(const AccessRequest& parsed, const Catalog& database, const Schema& schema,
                            const std::shared_ptr<const Access>& grants);
  Result<void> change_at_once(const AccessRequest& parsed, Catalog& database);
  SqlResult<void> change_in_transaction(const AccessRequest& parsed, const std::vector<Database>& databases);
  Result<void> add_to_draft(const AccessRequest& parsed, const Database& database);
  Result<void> prepare_to_lose_name(const Role& role, bool is_dropped, const Database& main);
  Result<void> leave_policies(uint64_t role);

  TransactionBlock& block_;
  TransactionCommands& commands_;
  AccessDraft& draft_ = privileges_.draft();
};

}  // namespace ddb::sql
