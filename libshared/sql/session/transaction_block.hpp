// The explicit transaction as the client sees it, from BEGIN to its end. After a conflict it goes on in another CurrentTransaction.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sql/session/postponed_work.hpp"
#include "sql/session/read_time.hpp"
#include "sql/session/replay_log.hpp"

namespace ddb::sql {

class TransactionBlock : private SessionContext {
 public:
  enum class Origin : uint8_t {
    begin,
    savepoint,  // whose RELEASE commits
    internal,   // a function, or a statement that takes several steps; it is never replayed
  };

  TransactionBlock(const SessionContext& context, const ReadTime& time)
      : SessionContext{context}, time_{time}, unique_check_{settings_.options.unique_check} {}

  /// `as_of`: it only reads, at that time.
  void open(Origin origin, const env::Past& as_of = {});
  /// Rolls back what is not committed, and forgets all. It need not be open.
  void close();
  bool is_open() const { return origin_.has_value(); }
  bool is_opened_by(Origin origin) const { return origin_ == origin; }
  const env::Past& as_of() const { return as_of_; }
  /// As TransactionControl::begin(), at that time.
  SqlResult<void> begin_statement() { return with_sqlstate(control_.begin(as_of_)); }
  /// 25006: the session is read-only, or reads the past.
  SqlResult<void> check_writable() const;
  /// SAVEPOINT, RELEASE or ROLLBACK TO, after begin_statement().
  SqlResult<void> change_savepoints(StatementKind kind, const std::string& name);

  /// The level that the client has chosen.
  env::Isolation isolation() const { return isolation_; }
  /// Sets it for later transactions, and for the open one, which must not have read.
  void set_isolation(env::Isolation level) { isolation_ = settings_.isolation = level; }
  /// Sets it for later transactions.
  void set_unique_check(UniqueCheck when);

  ReplayLog& log() { return log_; }
  PostponedList& postponed() { return postponed_; }

 private:
  const ReadTime& time_;
  // The settings return to these at its end.
  env::Isolation isolation_ = env::Isolation::serializable;
  UniqueCheck unique_check_;

  std::optional<Origin> origin_;
  env::Past as_of_{};
  ReplayLog log_;
  PostponedList postponed_;
};

}  // namespace ddb::sql
