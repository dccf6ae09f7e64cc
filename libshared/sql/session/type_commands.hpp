// PRAGMA type_check and type_repair, which find and convert stored values that PostgreSQL's clients would not have stored.
#pragma once

#include <functional>

#include "sql/session/delivery.hpp"
#include "sql/session/session_context.hpp"

namespace ddb::sql {

/// For one PRAGMA, whose value lists tables.
class TypeCommands : private SessionContext {
 public:
  /// Runs a statement as if the client had sent it.
  using Execute = std::function<Executed(const std::string& sql, Delivery&)>;

  TypeCommands(const SessionContext& context, Execute execute) : SessionContext{context}, execute_{std::move(execute)} {}

  /// Returns a row for each such value. It needs the right to read the tables.
  Executed check(const ParsedStatement& s, Delivery& delivery);
  /// Makes the tables typed and converts their values, all or nothing, without triggers. For superusers, outside a transaction.
  SqlResult<Outcome> repair(const ParsedStatement& s);

 private:
  using Tables = std::vector<const Table*>;

  SqlResult<Tables> tables_of(const PragmaHead& pragma) const;
  Executed run(const std::string& sql);
  SqlResult<OwnedRows> repair_all(const Tables& tables);
  SqlResult<int64_t> repair_one(const Table& table);
  SqlResult<std::map<std::string, uint64_t>> count_orphans(const Tables& tables);

  const Execute execute_;
  const std::shared_ptr<const Schema> schema_ = txn_.present_schema();
};

/// ALTER TABLE ... TYPE with a USING that has the rows converted; nullopt: the statement is of another kind, or needs none.
std::optional<std::string> with_converted_rows(const ParsedStatement& s, const Schema& schema);

}  // namespace ddb::sql
