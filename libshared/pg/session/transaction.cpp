#include "pg/session/transaction.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "pg/define/refusals.hpp"
#include "sql/read/as_of.hpp"

namespace ddb::pg {

std::unexpected<SqlError> aborted() {
  return refuse("25P02", "current transaction is aborted, commands ignored until end of transaction block");
}

void Transaction::enter(Phase phase) {
  DDB_ASSERT(phase != Phase::implicit || phase_ == Phase::idle);
  DDB_ASSERT(phase != Phase::failed || in_block());  // an implicit transaction ends at its first error
  phase_ = phase;
  schemas_.set_failed(has_failed());
}

SqlResult<void> Transaction::ready_session() {
  if (auto opened = connection_.open(); !opened || connection_->is_running()) return opened;
  if (auto followed = connection_.follow_role(is_open()); !followed) return followed;
  if (is_open()) return mind_changed_settings(), SqlResult<void>{};
  if (auto formed = define::caught([&] { forms_.form_keys(); }); !formed) return formed;
  return connection_.follow_settings();
}

/// A transaction that only reads is as recent as the client has asked for.
std::string Transaction::begin_of(const TransactionModes& modes) const {
  if (!modes.read_only.value_or(state_.settings.parsed().read_only)) return "BEGIN";
  const std::string when = *state_.settings.get("ddb.as_of_system_time");
  return sql::recent_age(when) ? fmt::format("BEGIN AS OF SYSTEM TIME '{}'", when) : "BEGIN";
}

SqlResult<void> Transaction::begin_implicit(const TransactionModes& modes) {
  if (is_open()) return {};
  if (auto readied = ready_session(); !readied) return readied;
  if (auto begun = connection_->execute(begin_of(modes)); !begun) return std::unexpected(begun.error());
  enter(Phase::implicit);
  state_.settings.begin();
  schemas_.begin_transaction();
  return connection_.isolate();  // a connection's first one is as its settings say
}

sql::SqlResult<sql::StatementResult> Transaction::commit_session() {
  DDB_ASSERT(!has_failed());
  const auto lost = state_.locks.has_lost();
  if (!lost) return std::unexpected(sql::to_sql_error(lost.error()));
  if (*lost)
    return refuse("40001", "the transaction has lost its locks: the gateway was out of touch for too long",
                  "Others may have them: run it again.");
  for (const std::string& table : effects_.dropped_at_commit()) {
    schemas_.doubt_temporaries();
    if (auto done = connection_->execute("DROP TABLE IF EXISTS temp." + sql::quote_name(table)); !done) return done;
  }
  connection_->only_under(state_.locks.lease());  // the lease may end after has_lost()
  mind_changed_settings();
  auto committed = connection_->execute("COMMIT");
  if (!committed) return committed;
  for (std::string& warning : committed->warnings) notices_.notice(Severity::warning, "01000", std::move(warning));
  for (const auto& action : effects_.take_after_commit()) action();
  return committed;
}

void Transaction::before_setting(std::string_view name) {
  if (is_open() || early_settings_) return;
  if (state_.settings.strictness().forbids(sql::Leniency::kept_setting) || sql::equal_nocase(name, "role") ||
      name == "session_authorization")
    early_settings_ = state_.settings.mark();
  else keeps_setting_ = true;
}

void Transaction::end_early_settings(bool committed) {
  if (std::exchange(keeps_setting_, false) && !committed) state_.settings.strictness().note(sql::Leniency::kept_setting);
  if (!early_settings_) return;
  if (!committed) state_.settings.undo_to(early_settings_);
  early_settings_.reset();
}

SqlResult<void> Transaction::end_implicit() {
  if (!is_open()) end_early_settings(true);
  if (!is_implicit()) return {};
  enter(Phase::idle);
  auto committed = commit_session();
  if (!committed) connection_->rollback();
  forget_transaction(committed.has_value());
  if (!committed) return std::unexpected(committed.error());
  return {};
}

void Transaction::note_statement() {
  if (!ran_version_ && is_open()) ran_version_ = state_.settings.version();
}

/// K13: statements would be repeated with the settings and the role of now, so they are not if they have run with others.
void Transaction::mind_changed_settings() {
  if (ran_version_ && *ran_version_ != state_.settings.version()) connection_->note_effect();
}

void Transaction::forget_transaction(bool committed) {
  ran_version_.reset();
  enter(Phase::idle);
  on_end_();
  effects_.end_transaction(committed);
  end_early_settings(committed);
  if (!committed) schemas_.roll_back();
  (void)connection_.isolate();  // no transaction is open: it cannot refuse
}

void Transaction::abandon() {
  if (!is_open()) return;
  connection_->rollback();
  effects_.end_transaction(false);
}

void Transaction::fail() {
  if (in_block()) {
    enter(Phase::failed);
    effects_.unlock_since_savepoint();
    if (connection_.is_open()) connection_->unlock_since_savepoint();
  } else if (is_implicit()) {
    connection_->rollback();
    forget_transaction(false);
  } else if (early_settings_) {
    end_early_settings(false);
    (void)connection_.isolate();
  }
}

SqlResult<void> Transaction::apply(const TransactionModes& modes) {
  if (modes.deferrable) (void)state_.settings.set("transaction_deferrable", *modes.deferrable ? "on" : "off");
  if (modes.read_only) {
    if (auto set = state_.settings.set("transaction_read_only", *modes.read_only ? "on" : "off"); !set) return set;
  }
  if (modes.isolation.empty()) return {};
  if (auto set = state_.settings.set("transaction_isolation", modes.isolation); !set) return set;
  return connection_.isolate();
}

SqlResult<void> Transaction::import_snapshot(const std::string& id) {
  if (ran_version_) return refuse("25001", "SET TRANSACTION SNAPSHOT must be called before any query");
  if (state_.settings.isolation() == env::Isolation::read_committed)
    return refuse("0A000", "a snapshot-importing transaction must have isolation level SERIALIZABLE or REPEATABLE READ");
  if (id.empty() || !std::ranges::all_of(id, sql::is_digit))
    return refuse("22023", "invalid snapshot identifier: \"" + id + "\"");
  connection_->rollback();
  if (auto begun = connection_->execute("BEGIN AS OF SYSTEM TIME '" + id + "'"); !begun)
    return refuse("22023", "invalid snapshot identifier: \"" + id + "\"", begun.error().error.message);
  note_statement();
  return state_.settings.set("transaction_read_only", "on");
}

SqlResult<void> Transaction::start_block(const TransactionModes& modes) {
  if (auto begun = begin_implicit(modes); !begun) return begun;
  DDB_ASSERT(is_open());
  enter(Phase::block);
  return apply(modes);
}

Tag Transaction::begin(const BeginCommand& command) {
  if (in_block()) {
    notices_.notice(Severity::warning, "25001", "there is already a transaction in progress");
  } else if (auto started = start_block(command.modes); !started) {
    return std::unexpected(started.error());
  }
  return command.tag;
}

Tag Transaction::end(const EndCommand& command) {
  const bool commit = command.commit && !has_failed();
  if (!in_block()) {
    if (command.chain && !state_.settings.strictness().allows(sql::Leniency::chain_outside_block))
      return refuse("25P01", std::string{commit ? "COMMIT" : "ROLLBACK"} + " AND CHAIN can only be used in transaction blocks");
    notices_.notice(Severity::warning, "25P01", "there is no transaction in progress");
    if (!is_implicit()) return end_early_settings(commit), commit ? "COMMIT" : "ROLLBACK";
  }
  const bool chains = command.chain && in_block();
  const auto same = chains ? present_modes() : TransactionModes{};
  auto committed = commit ? commit_session() : sql::SqlResult<sql::StatementResult>{};
  if (!commit || !committed) connection_->rollback();  // a deferred constraint that fails ends the transaction
  forget_transaction(commit && committed);
  if (!committed) return std::unexpected(committed.error());
  if (chains) {
    if (auto started = start_block(same); !started) return std::unexpected(started.error());
  }
  return commit ? "COMMIT" : "ROLLBACK";
}

TransactionModes Transaction::present_modes() const {
  return {state_.settings.parsed().read_only, *state_.settings.get("transaction_isolation"),
          state_.settings.is_on("transaction_deferrable")};
}

SqlResult<void> Transaction::end_within_statement(const EndCommand& command) {
  DDB_ASSERT(!in_block());
  const auto same = command.chain ? present_modes() : TransactionModes{};
  if (!command.commit) fail();
  else if (auto ended = end_implicit(); !ended) return ended;
  partial_commits_ += command.commit ? 1 : 0;
  const auto begun = begin_implicit(same);
  return begun ? apply(same) : begun;
}

void Transaction::follow_savepoint(const Statement& statement) {
  const std::string name = sql::parse_statement(statement.sql()).head.transaction.savepoint;
  if (statement.kind == sql::StatementKind::savepoint) return effects_.savepoint(name);
  if (statement.kind == sql::StatementKind::release) return effects_.release(name);
  DDB_ASSERT(statement.kind == sql::StatementKind::rollback_to);
  effects_.roll_back_to(name);
  enter(Phase::block);
  schemas_.doubt_temporaries();
}

}  // namespace ddb::pg
