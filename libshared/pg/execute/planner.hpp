// Makes statements of a client's texts, and finds out what they take and return.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/define/checked_change.hpp"
#include "pg/execute/prepared_statements.hpp"
#include "pg/session/transaction.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg {

/// Of one session. Not thread-safe; calls may suspend the caller.
class Planner {
 public:
  Planner(const SessionState& state, SqlConnection& connection, SchemaView& schemas, Transaction& transaction,
          PreparedStatements& prepared)
      : state_{state}, connection_{connection}, schemas_{schemas}, transaction_{transaction}, prepared_{prepared} {}

  /// With the settings of the session.
  Reading reading_of(const sql::Schema& schema, std::string_view text = {}, std::span<const uint32_t> parameter_types = {});
  /// Reads a statement that ddb has written itself, to which ddb.strict does not apply.
  SqlResult<std::shared_ptr<Statement>> read_own(std::string_view text);
  /// Reads the INSERT that fills a table from a client's query. ddb.strict applies, but the table's schema needs no USAGE.
  SqlResult<std::shared_ptr<Statement>> read_filling(std::string_view text, std::span<const uint32_t> parameter_types = {});
  /// Learns of a definition that another gateway has just committed, if the text may concern it.
  /// It includes follow_renames().
  SqlResult<void> look_for(std::string_view text);
  /// Has temporary views follow renamed columns, before the statement `text` is read. The session must be open.
  SqlResult<void> follow_renames(std::string_view text);
  /// `parameter_types`: as far as the client has declared them.
  SqlResult<std::shared_ptr<Statement>> read(std::string_view text, std::span<const uint32_t> parameter_types = {});
  /// Of a function, which gives the schema and its variables.
  SqlResult<std::shared_ptr<Statement>> read(Reading reading);
  /// A client's query or change for the present schema. 40001: it was described, and returns other columns now.
  SqlResult<std::shared_ptr<Statement>> read_again(const Statement& statement);
  /// The query of DECLARE or COPY. It begins at `offset` of the whole statement, where its errors have their place.
  SqlResult<std::shared_ptr<Statement>> inner_query(const std::string& query, size_t offset,
                                                    std::span<const uint32_t> parameter_types = {});
  /// Fills in its columns and parameter types.
  SqlResult<void> describe(Statement& statement);
  /// 25P02 (TB3), 25006 in a transaction that only reads, 0A000.
  SqlResult<void> may_run(const Statement& statement) const;

  /// Reads and describes a statement, and keeps it under its name.
  SqlResult<void> prepare(const std::string& name, std::vector<uint32_t> types, std::string_view sql);
  /// The one with this name, read again if the schema or search_path has changed. 26000.
  SqlResult<std::shared_ptr<Statement>> statement_to_run(const std::string& name);

  /// Before SQLite plans SQL: adds the table functions that it and the schema's views call (table_functions.hpp).
  SqlResult<void> add_functions_for(std::string_view sql);
  SqlResult<void> add_functions_for(const Statement& statement);
  SqlResult<void> add_functions(std::span<const std::string> names);
  /// As of the last add_functions_for(). 42809: the statement changes a materialized view.
  SqlResult<void> check_target(const Statement& change) const;
  /// Likewise. 55000, under ddb.strict: the statement reads a materialized view that has not been populated.
  SqlResult<void> check_sources(const Statement& statement);
  /// False if with_checks() would leave the change as it is. Does not parse the statement.
  bool needs_checks(const Statement& change);
  /// A change with the checks of define/checked_change.hpp; nullopt: it needs none.
  std::optional<CheckedChange> with_checks(const std::string& sql, const sql::ParsedStatement* parsed, bool may_upsert,
                                           const sql::ViewPaths* paths);

 private:
  std::shared_ptr<const sql::Schema> schema_for(std::string_view text);
  SqlResult<std::shared_ptr<Statement>> read_explained_execute(std::string_view text, size_t at);
  SqlResult<std::shared_ptr<Statement>> planned(std::string_view text, std::vector<uint32_t> types);
  SqlResult<sql::Session::Description> describe_sql(const std::string& sql, const sql::ViewPaths* paths = nullptr,
                                                    const sql::ParsedStatement* parsed = nullptr);

  const SessionState& state_;
  SqlConnection& connection_;
  SchemaView& schemas_;
  Transaction& transaction_;
  PreparedStatements& prepared_;
  std::shared_ptr<const sql::Schema> known_views_;  // whose functions are there
  bool materialized_ = false;                       // it has materialized views
};

}  // namespace ddb::pg
