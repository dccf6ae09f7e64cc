// What a client has chosen for its session: when it opened it, and by PRAGMAs since.
#pragma once

#include <cstdint>
#include <string>

#include "sql/execute/session_options.hpp"
#include "sql/write/transaction.hpp"

namespace ddb::sql {

/// Other threads may only touch the atomics of `lock_limits`.
struct SessionSettings {
  explicit SessionSettings(const SessionOptions& given) : options{given}, foreign_keys{given.foreign_keys} {}

  /// True if the session may change nothing that other sessions see.
  bool is_read_only() const { return query_only || options.read_only; }
  bool is_read_committed() const { return isolation == env::Isolation::read_committed; }
  /// True if all foreign keys wait for the commit, whether they are deferrable or not.
  bool defers_all_foreign_keys() const { return defer_foreign_keys || options.unique_check == UniqueCheck::at_commit; }
  BatchMode batch_mode() const { return batches == BatchMode::automatic && options.batch_mode ? options.batch_mode() : batches; }
  /// PRAGMA foreign_keys, as set by this role.
  void set_foreign_keys(bool on, uint64_t role) {
    foreign_keys = asked_for_foreign_keys = on;
    keys_waived_by = on || options.is_adopted ? everybody : role;
  }
  /// Calls SessionOptions::triggers_run, if there is one.
  void announce(TriggerPass pass) const {
    if (options.triggers_run) options.triggers_run(pass);
  }

  SessionOptions options;
  /// Of transactions that have yet to read. A locking read raises snapshot isolation to serializable until its transaction ends.
  env::Isolation isolation = env::Isolation::serializable;
  LockLimits lock_limits;
  std::string migration;  // that the client was written for; empty: it does not say
  bool foreign_keys;
  bool asked_for_foreign_keys = false;       // the client has set it to ON
  uint64_t keys_waived_by = everybody;       // the role that has turned foreign keys off (SE17)
  uint64_t triggers_waived_by = everybody;   // the role that has turned triggers off
  BatchMode batches = BatchMode::automatic;  // PRAGMA batches
  bool query_only = false;
  bool ignores_checks = false;      // PRAGMA ignore_check_constraints: only those with exceptions, of the role's own tables
  bool defer_foreign_keys = false;  // until the transaction ends
};

/// Announces the beginning and the end of a change.
class TriggerPassScope {
 public:
  explicit TriggerPassScope(const SessionSettings& settings) : settings_{settings} { settings_.announce(TriggerPass::begins); }
  ~TriggerPassScope() { settings_.announce(TriggerPass::ends); }
  TriggerPassScope(const TriggerPassScope&) = delete;
  TriggerPassScope& operator=(const TriggerPassScope&) = delete;

 private:
  const SessionSettings& settings_;
};

}  // namespace ddb::sql
