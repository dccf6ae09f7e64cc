// The time that a statement or transaction reads at: AS OF SYSTEM TIME, and its PRAGMA (X1 to X3).
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "sql/session/session_context.hpp"

namespace ddb::sql {

class ReadTime : private SessionContext {
 public:
  explicit ReadTime(const SessionContext& context) : SessionContext{context} {}

  /// Resolves what follows AS OF SYSTEM TIME. An empty text means the present.
  SqlResult<env::Past> resolve(const std::string& when) { return when.empty() ? env::Past{} : resolve_past(when); }
  /// PRAGMA as_of_system_time, which holds for queries outside of a transaction; empty: off.
  const std::string& setting() const { return setting_; }
  /// The same for transactions and changes, for which "recent" does not hold.
  const std::string& fixed_setting() const { return fixed_setting_; }
  /// Fails if it cannot be resolved now.
  SqlResult<void> set(const std::string& when);
  /// X3: returns the highest timestamp that the session has read or committed at.
  SqlResult<Timestamp> seen();

 private:
  SqlResult<env::Past> resolve_past(const std::string& when);
  SqlResult<env::Past> recent(uint64_t age_ms);

  std::string setting_, fixed_setting_;
  // The newest change of any table, which takes a while to find among very many.
  std::shared_ptr<const Schema> searched_;
  Timestamp last_change_;
};

}  // namespace ddb::sql
