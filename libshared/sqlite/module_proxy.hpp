// Lets the session use a module's table: in views, in triggers, and in changes of other tables.
//
// The session's connection has a *proxy* in the place of the stand-in. It passes each call on to the table that the outer connection has
// connected (modules.hpp), and the module's own statements run within the session's statement. The module syncs after each row.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

struct sqlite3;

namespace ddb::sqlite {

class Connection;

/// Of one connection, under its mutex.
class ModuleProxies {
 public:
  /// As SessionOptions::provide_table.
  void provide(Connection& connection, sqlite3* inner, const std::string& name);
  /// A module cannot connect while the session plans, so a statement fails at a table that is not connected yet. This connects it.
  /// Called after each statement. True: it has failed for that reason, and is to be tried again.
  bool connect_wanted(Connection& connection, bool has_failed);
  bool wants_table() const { return !wanted_.empty(); }
  /// What sqlite3_vtab_on_conflict() is while a proxy changes a row; nullopt: none does.
  std::optional<int> on_conflict() const { return on_conflict_; }

 private:
  friend struct Proxy;

  std::set<std::string> checked_;              // in lower case: the outer connection has the definition that the session has
  std::map<std::string, std::string> errors_;  // why a table could not be connected, until a statement has said so
  std::string wanted_;
  std::optional<int> on_conflict_;
};

}  // namespace ddb::sqlite
