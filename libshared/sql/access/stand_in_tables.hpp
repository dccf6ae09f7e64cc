// Empty tables in the authorizer's database that take the place of a relation in a text, so that its accesses can be told apart.
//
// The next statement mostly needs the same stand-ins, so they are not dropped after a check, but *retired*. A text that names a retired
// one must not find it, because the session resolves that name differently: it is dropped before SQLite sees such a text.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace ddb::sql {

class PrivateDb;

/// Of one database, whose relations keep their columns. After an error, that database must not be used again.
class StandInTables {
 public:
  /// Lets texts use `name` for a table with the columns of `relation`. Returns these.
  Result<std::vector<std::string>> add(PrivateDb& db, const std::string& name, const std::string& relation);
  /// Ends the use of all, until add() names them again.
  void retire();
  /// Call it for each name of a text that is about to be prepared, and then drop_named().
  void note_name(std::string_view name);
  Result<void> drop_named(PrivateDb& db);
  Result<void> drop_all(PrivateDb& db);
  /// True for a retired one too.
  bool has(std::string_view name) const;
  size_t size() const { return by_name_.size(); }

 private:
  struct StandIn {
    std::string relation;
    std::vector<std::string> columns;
    bool is_retired = false;
  };

  std::map<std::string, StandIn> by_name_;  // in lower case
  std::vector<std::string> to_drop_;        // still in the database, but no longer in by_name_
};

}  // namespace ddb::sql
