// PRAGMA rights, by which dumps carry owners and grants past SQLite, and PRAGMA stray_roles.
#pragma once

#include <set>
#include <string>

#include "sql/session/access_commands.hpp"

namespace ddb::sql {

class RightsPragmas : private SessionContext {
 public:
  RightsPragmas(const SessionContext& context, const TransactionBlock& block, AccessCommands& access,
                TransactionCommands& commands)
      : SessionContext{context}, block_{block}, access_{access}, commands_{commands} {}

  /// Returns each object that the role can see, with the statements that restore its owner and grants.
  SqlResult<Outcome> list(const ParsedStatement& s);
  /// Runs such statements. A missing role or privilege is only a warning, because a dump has to load all the same.
  Executed restore(const ParsedStatement& s);
  /// Lists or forgets the roles that are stored in another database than the main one.
  SqlResult<Outcome> stray_roles(const ParsedStatement& s);

 private:
  const TransactionBlock& block_;
  AccessCommands& access_;
  TransactionCommands& commands_;
  std::set<std::string> warned_;  // each warning is given once in a session
};

}  // namespace ddb::sql
