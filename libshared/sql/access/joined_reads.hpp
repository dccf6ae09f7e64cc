// The reads that SQLite's authorizer does not report: those of the columns that USING and NATURAL join by.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "sql/access/authorizer.hpp"
#include "sql/parse/head.hpp"

struct sqlite3;

namespace ddb::sql {

/// As the column of a Touch, it requires the right to the whole table.
constexpr std::string_view every_column = "*";

/// True if the statement has USING or NATURAL. One without a tree counts as one that has them.
bool joins_by_names(const ParsedStatement& s);

/// Borrows the schema and the connection. Not thread-safe.
class JoinedReads {
 public:
  /// `temporary`: the definitions of the session's temporary objects, which the connection has.
  JoinedReads(const Schema& schema, sqlite3* db, std::span<const std::string> temporary);

  /// Adds those of the statement, and of the temporary views that it reads. Stored views answer for their own.
  void add(const ParsedStatement& s, std::set<Touch>& all) const;
  /// The same for a temporary trigger that fires. Any other name adds nothing.
  void add_trigger(std::string_view name, std::set<Touch>& all) const;

 private:
  void add(const ParsedStatement& s, std::set<Touch>& all, std::set<std::string>& visited) const;
  void add_own(const ParsedStatement& s, std::set<Touch>& all) const;

  const Schema& schema_;
  sqlite3* const db_;
  std::set<std::string> tables_;                         // all three by their names in lower case
  std::map<std::string, std::string> views_, triggers_;  // with their definitions
};

}  // namespace ddb::sql
