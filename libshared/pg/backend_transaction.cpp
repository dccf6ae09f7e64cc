// Transaction blocks, and the implicit transactions between them (TB1, TB3).
#include "pg/backend_inside.hpp"
#include "pg/definer.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

Status Backend::status() const {
  if (!block_) return Status::idle;
  return failed_ ? Status::failed : Status::transaction;
}

SqlResult<void> Backend::begin_implicit(const TransactionModes& modes) {
  if (block_ || implicit_) return {};
  if (auto readied = ready_session(); !readied) return readied;
  if (auto begun = session_->execute(begin_of(modes)); !begun) return std::unexpected(begun.error());
  implicit_ = true;
  settings_.begin();
  routines_at_begin_ = temporary_routines_;
  return isolate();  // a connection's first one is as its settings say
}

sql::SqlResult<sql::StatementResult> Backend::commit_session() {
  const auto lost = locks_.has_lost();
  if (!lost) return std::unexpected(sql::to_sql_error(lost.error()));
  if (*lost)
    return refuse("40001", "the transaction has lost its locks: the gateway was out of touch for too long", "Others may have them: run it again.");
  temporaries_sure_ = temporaries_sure_ && at_commit_.empty();
  for (const std::string& statement : std::exchange(at_commit_, {}))
    if (auto done = session_->execute(statement); !done) return done;
  session_->only_under(locks_.lease());  // the lease may end after has_lost()
  mind_changed_settings();
  auto committed = session_->execute("COMMIT");
  if (committed)
    for (std::string& warning : committed->warnings) notice(Severity::warning, "01000", std::move(warning));
  if (committed && !removed_partitions_.empty()) policies_.needing_all_rows([&] { return Definer{*this}.remove_late_rows(), true; });
  return committed;
}

SqlResult<void> Backend::end_implicit() {
  if (!std::exchange(implicit_, false)) return {};
  auto committed = commit_session();
  if (!committed) session_->rollback();
  forget_transaction(committed.has_value());
  if (!committed) return std::unexpected(committed.error());
  return {};
}

void Backend::drop_portals() {
  std::erase_if(portals_, [](const auto& item) { return !item.second.hold; });
}

void Backend::mind_changed_settings() {
  if (ran_version_ && *ran_version_ != settings_.version()) session_->note_effect();
}

void Backend::forget_transaction(bool committed) {
  ran_version_.reset();
  block_ = false;
  failed_ = false;
  implicit_ = false;
  drop_portals();
  temporaries_sure_ = temporaries_sure_ && committed;
  (void)locks_.end_transaction();
  at_commit_.clear();
  removed_partitions_.clear();
  send_notifications(committed);
  settings_.end(committed);
  if (!committed) temporary_routines_ = routines_at_begin_, with_.reset();
  if (relieved_at_begin_ && !committed) relieved_ = *std::move(relieved_at_begin_);
  relieved_at_begin_.reset();
  (void)isolate();  // no transaction is open: it cannot refuse
}

/// A statement has.
void Backend::failed() {
  if (block_) {
    failed_ = true;
    (void)(locks_.tables().has_savepoint() ? locks_.tables().fail() : locks_.end_transaction());  // others need not wait for the ROLLBACK
    if (session_) session_->unlock_since_savepoint();
  } else if (implicit_) {
    session_->rollback();
    forget_transaction(false);
  }
}

SqlResult<void> Backend::isolate() {
  if (settings_.isolation() == isolation_) return {};
  if (!session_->isolation(settings_.isolation())) return refuse("25001", "SET TRANSACTION ISOLATION LEVEL must be called before any query");
  isolation_ = settings_.isolation();
  return {};
}

SqlResult<void> Backend::apply(const TransactionModes& modes) {
  if (modes.deferrable) (void)settings_.set("transaction_deferrable", *modes.deferrable ? "on" : "off");
  if (modes.read_only) {
    if (auto set = settings_.set("transaction_read_only", *modes.read_only ? "on" : "off"); !set) return set;
  }
  if (modes.isolation.empty()) return {};
  if (auto set = settings_.set("transaction_isolation", modes.isolation); !set) return set;
  return isolate();
}

SqlResult<void> Backend::start_block(const TransactionModes& modes) {
  if (!implicit_) {
    if (auto begun = begin_implicit(modes); !begun) return begun;
  }
  implicit_ = false;
  block_ = true;
  return apply(modes);
}

Backend::Tag Backend::begin(const BeginCommand& command) {
  if (block_) {
    notice(Severity::warning, "25001", "there is already a transaction in progress");
  } else if (auto started = start_block(command.modes); !started) {
    return std::unexpected(started.error());
  }
  return command.tag;
}

Backend::Tag Backend::end(const EndCommand& command) {
  const bool commit = command.commit && !failed_;
  if (!block_) {
    notice(Severity::warning, "25P01", "there is no transaction in progress");
    if (!implicit_) return commit ? "COMMIT" : "ROLLBACK";
  }
  const bool chains = command.chain && block_;
  const auto same = chains ? TransactionModes{settings_.parsed().read_only, *settings_.get("transaction_isolation")} : TransactionModes{};
  auto committed = commit ? commit_session() : sql::SqlResult<sql::StatementResult>{};
  if (!commit || !committed) session_->rollback();  // a deferred constraint that fails ends the transaction
  forget_transaction(commit && committed);
  if (!committed) return std::unexpected(committed.error());
  if (chains) {
    if (auto started = start_block(same); !started) return std::unexpected(started.error());
  }
  return commit ? "COMMIT" : "ROLLBACK";
}

}  // namespace ddb::pg
