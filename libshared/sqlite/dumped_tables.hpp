// The full-text tables of a dump that a program runs, as `sqlite3 app.db <dump.sql` does.
//
// The dump writes each into sqlite_schema, and fills its parts. These statements are gathered (shell/dumped_text.hpp), and the table is made
// and filled before the next statement of another kind. That needs a transaction, as dumps have: its COMMIT is such a statement.
#pragma once

#include <memory>
#include <string_view>

#include "sql/parse/answer.hpp"
#include "sql/parse/head.hpp"

namespace ddb::shell {
class DumpedText;
}

namespace ddb::sqlite {

class Connection;

/// Of one connection, under its mutex.
class DumpedTables {
 public:
  DumpedTables();
  ~DumpedTables();
  DumpedTables(const DumpedTables&) = delete;
  DumpedTables& operator=(const DumpedTables&) = delete;

  /// The statement may belong to such a table, so it goes to take() when it runs.
  bool may_take(const Connection& connection, const sql::ParsedStatement& statement) const;
  /// False: it is an ordinary statement after all.
  sql::SqlResult<bool> take(Connection& connection, std::string_view sql);
  /// Before any other statement is prepared or run. After an error the transaction is rolled back, because it lacks a table.
  sql::SqlResult<void> load_before(Connection& connection, std::string_view sql);

 private:
  std::unique_ptr<shell::DumpedText> gathered_;  // nullptr: nothing was in this transaction
};

}  // namespace ddb::sqlite
