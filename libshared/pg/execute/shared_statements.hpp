// Replaces integer literals with parameters, so that statements of the simple protocol that differ only in them are parsed and planned once.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "pg/execute/planner.hpp"

namespace ddb::pg {

struct ParameterizedStatement {
  std::string text;              // with $1, $2 ...
  std::vector<int64_t> numbers;  // the parameters' values, of up to 9 digits each
};

/// Replaces only numbers that are compared, added or inserted. Returns nullopt if there are none, or if replacing them could
/// change the statement's meaning.
std::optional<ParameterizedStatement> lifted(std::string_view statement);

/// A cache of one session. Not thread-safe.
class SharedStatements {
 public:
  SharedStatements(SessionState& state, SchemaView& schemas, Planner& planner)
      : state_{state}, schemas_{schemas}, planner_{planner} {}

  /// The statement with parameters in place of its numbers, which are appended to `values`. nullptr: it is to be read by itself.
  std::shared_ptr<Statement> find(std::string_view text, std::vector<sql::Parameter>& values);

 private:
  std::shared_ptr<Statement> make(const ParameterizedStatement& one);

  SessionState& state_;
  SchemaView& schemas_;
  Planner& planner_;
  std::map<std::string, std::shared_ptr<Statement>> shared_;  // by their text; nullptr for those that cannot be shared
  std::unordered_set<size_t> came_;                           // hashes of texts that have come once
  std::shared_ptr<const sql::Schema> shared_schema_;          // that they were read with
  uint64_t shared_settings_ = 0;                              // the settings' version, likewise
};

}  // namespace ddb::pg
