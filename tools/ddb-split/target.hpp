// The rows of a table or the entries of an index, as a command line names them.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "session.hpp"

namespace ddb::split {

class Target {
 public:
  /// `name`: TABLE or TABLE.INDEX, in the selected database. Errors: not_found; refused: the index has no entries by its columns.
  static Result<Target> find(Session& session, const std::string& name);

  /// The prefix of all its keys; in a group, that of the group.
  Bytes prefix() const;
  /// The first key with these SQL literals in its first columns. Errors: of sql::key_of_literals().
  Result<Bytes> key(std::string_view literals) const { return sql::key_of_literals(keyed_, literals); }

 private:
  explicit Target(sql::Table keyed) : keyed_{std::move(keyed)} {}

  sql::Table keyed_;  // for an index: a table whose rows have the keys of its entries
};

}  // namespace ddb::split
