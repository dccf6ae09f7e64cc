// Statements that a client sends again and again are read once: unnamed ones of the extended protocol, and those of the simple protocol
// that differ only in integer literals, which are replaced with parameters.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "pg/execute/planner.hpp"
#include "pg/parse/lifting.hpp"

namespace ddb::pg {

struct SharedStatementsUses {
  SessionState& state_;
  SchemaView& schemas_;
  const Transaction& transaction_;
  Planner& planner_;
  PreparedStatements& prepared_;
};

/// A cache of one session. Not thread-safe.
class SharedStatements : private SharedStatementsUses {
 public:
  explicit SharedStatements(const SharedStatementsUses& uses) : SharedStatementsUses{uses} {}

  /// The statement with parameters in place of its numbers, which are appended to `values`. nullptr: it is to be read by itself.
  std::shared_ptr<Statement> find(std::string_view text, std::vector<sql::Parameter>& values);
  /// As Planner::prepare() with the empty name.
  SqlResult<void> prepare_unnamed(const std::vector<uint32_t>& types, std::string_view text);
  /// Returns what prepare_unnamed() has kept for this text, which may be outdated; nullptr: nothing.
  std::shared_ptr<Statement> peek_unnamed(const std::vector<uint32_t>& types, std::string_view text) const;

 private:
  /// Forgets all statements if the schema or a setting has changed.
  SqlResult<void> catch_up(std::string_view text);
  /// Whether it has come before. Then there is room for it.
  bool repeats(const std::string& key);
  std::shared_ptr<Statement> make(const ParameterizedStatement& one);

  std::map<std::string, std::shared_ptr<Statement>>
      shared_;                       // by their text, and types if declared; nullptr for those that cannot be shared
  std::unordered_set<size_t> came_;  // hashes of texts that have come once
  std::shared_ptr<const sql::Schema> shared_schema_;  // that they were read with
  uint64_t shared_settings_ = 0;                      // the settings' version, likewise
};

}  // namespace ddb::pg
