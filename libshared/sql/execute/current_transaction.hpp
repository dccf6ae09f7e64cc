// The transaction that a session's statements run in, with its schema. TransactionControl begins and ends it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "sql/catalog/draft.hpp"
#include "sql/execute/settings.hpp"
#include "sql/execute/workspace.hpp"
#include "sql/read/route.hpp"

namespace ddb::sql {

/// Behaves as a pointer to the Transaction, which is null between two. Calls may suspend the caller.
class CurrentTransaction {
 public:
  CurrentTransaction(env::Kv& kv, Catalog& catalog, SessionSettings& settings, Workspace& work)
      : kv_{kv}, catalog_{catalog}, settings_{settings}, work_{work} {}

  explicit operator bool() const { return txn_ != nullptr; }
  Transaction* operator->() const { return txn_.get(); }
  Transaction& operator*() const { return *txn_; }

  /// Begins one on the installed schema, which `pin` holds. `one_statement`: it commits after its first statement.
  void open(SchemaPin pin, const env::Past& as_of, bool one_statement);
  /// Detaches it from the workspace, and discards it with its draft. It need not be open.
  void close(bool committed);
  bool is_one_statement() const { return one_statement_; }
  /// Lets it outlast the statement that it was begun for.
  void keep_open() { one_statement_ = false; }
  /// True if the last statement has ended it, as by ON CONFLICT ROLLBACK. It is rolled back when the outermost statement ends.
  bool is_lost() const { return is_lost_; }
  void set_lost(bool is_lost = true) { is_lost_ = is_lost; }

  /// The key space that new transactions use.
  env::Kv& kv() const { return named_ != nullptr ? *named_ : kv_; }
  /// Makes new transactions commit under a name (V6); nullptr: no longer.
  void commit_through(env::Kv* named) { named_ = named; }
  bool is_named() const { return named_ != nullptr; }
  /// As Transaction::only_under(), for this one and later ones.
  void only_under(LeaseId lease) {
    lease_ = lease;
    if (txn_) txn_->only_under(lease);
  }
  /// Reports all reads to `log`, which must outlive that; nullptr: no longer.
  void trace(RouteLog* log);
  RouteLog* route_log() const { return log_; }
  bool is_traced() const { return log_ != nullptr; }
  /// X3: the highest timestamp that the session has read or committed at; unknown_commit: ask the oracle.
  Timestamp seen() const { return txn_ ? std::max(seen_, txn_->seen()) : seen_; }
  void set_seen(Timestamp ts) { seen_ = ts; }

  /// The schema of the transaction, or the newest one if none is open.
  std::shared_ptr<const Schema> present_schema() const { return txn_ ? work_.schema() : catalog_.schema(settings_.migration); }
  /// As Catalog::with_shadow(), for present_schema().
  Result<void> with_shadow(const std::function<Result<void>(sqlite3*)>& use);
  /// SC6: moves to the newest schema, if the transaction has not read yet, or is at read committed (P13) and has used no table that
  /// has changed.
  Result<void> catch_up();
  /// Its uncommitted definitions; nullptr: it has none.
  Draft* draft() const { return draft_.get(); }
  Draft& open_draft();
  /// Takes the draft away, so that close() does not discard its objects.
  std::unique_ptr<Draft> release_draft() { return std::move(draft_); }
  /// True if the transaction has created the table, which nobody else can write before the commit.
  bool has_created(uint64_t table) const { return draft_ && draft_->owns(table); }
  void note_write() { has_written_since_draft_ |= draft_ != nullptr; }
  bool has_written_since_draft() const { return has_written_since_draft_; }

  /// Notes that it has deleted all rows of a table, which the catalog hears of after the commit.
  void note_emptied(uint64_t table);
  /// After ROLLBACK TO: forgets the emptied tables that have their rows again.
  void forget_refilled();

  /// Before a locking read: under snapshot isolation, what it reads from now on must not change before the commit.
  void raise_snapshot_isolation();
  /// The same at every level, for definitions that depend on rows and for LOCK TABLE.
  void validate_all_reads();
  /// At read committed, after ROLLBACK TO has undone all statements that called validate_all_reads().
  void end_validation_of_all();
  bool depends_on_reads() const { return depends_on_reads_; }
  /// P12: calls `check`, whose reads must still hold at the commit at every level of isolation.
  template <class Check>
  Result<void> validating(const Check& check) {
    if (settings_.isolation == env::Isolation::serializable || std::exchange(is_validating_, true)) return check();
    txn_->validate_reads(true);
    auto checked = check();
    txn_->validate_reads(validates_all_);
    is_validating_ = false;
    return checked;
  }
  /// FK6, for ForeignKeyChecks::postpone_by().
  bool postpones_check(uint64_t child, bool begins);

 private:
  env::Kv& kv_;
  Catalog& catalog_;
  SessionSettings& settings_;
  Workspace& work_;
  env::Kv* named_ = nullptr;
  LeaseId lease_{};
  RouteLog* log_ = nullptr;
  Timestamp seen_;  // by transactions that have ended

  std::unique_ptr<Transaction> txn_;
  std::unique_ptr<Draft> draft_;
  std::vector<uint64_t> emptied_;
  bool one_statement_ = false;
  bool is_lost_ = false;
  bool has_written_since_draft_ = false;
  bool depends_on_reads_ = false;
  bool validates_all_ = false;  // only set at read committed
  bool is_validating_ = false;
};

}  // namespace ddb::sql
