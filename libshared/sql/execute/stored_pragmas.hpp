// PRAGMA user_version and application_id, which are read and written in the transaction (../numbering/database_numbers.hpp).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "sql/execute/execution_context.hpp"

namespace ddb::sql {

class StoredPragmas : private ExecutionContext {
 public:
  explicit StoredPragmas(const ExecutionContext& context) : ExecutionContext{context} {}

  /// Reads one. `locks`: nobody else can set it until the transaction ends.
  Result<int64_t> get(std::string_view name, bool locks);
  /// Runs the PRAGMA, which reads or sets one.
  SqlResult<Outcome> run(const ParsedStatement& s, bool locks);
  /// After a commit, publishes those that the transaction has set.
  void end_transaction(bool committed);

 private:
  std::set<std::string> changed_;
};

}  // namespace ddb::sql
