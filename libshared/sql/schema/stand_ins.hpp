// To rename a table or a column, or to drop a column, SQLite resolves every view and trigger. These may name functions, collations and tables that
// only sessions have, such as PostgreSQL's catalogs. For such a statement the shadow gets stand-ins for them, which are never run or read.
#pragma once

#include <map>
#include <set>
#include <string>

#include "sql/parse/schema.hpp"

struct sqlite3;

namespace ddb::sql {

/// They are there while it lives. No statement of the connection may be running when it begins or ends.
class StandIns {
 public:
  StandIns(sqlite3* db, const Schema& schema);
  ~StandIns();
  StandIns(const StandIns&) = delete;
  StandIns& operator=(const StandIns&) = delete;

 private:
  void read(std::string_view sql, const Schema& schema);

  void add_hidden_columns(const View& view);

  sqlite3* db_;
  std::string restore_;                    // SQL that undoes add_hidden_columns()
  std::map<std::string, bool> functions_;  // true: an aggregate
  std::set<std::string> collations_;
  std::map<std::string, std::set<std::string>> tables_;  // with the columns that are asked of them, or *
  std::set<std::string> columns_;                        // all that are asked of any table
};

}  // namespace ddb::sql
