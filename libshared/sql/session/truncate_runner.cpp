#include "sql/session/truncate_runner.hpp"

#include "sql/access/scopes.hpp"

namespace ddb::sql {

Executed TruncateRunner::run(const ParsedStatement& s, const StatementOptions& options) {
  const size_t at = s.is(1, "TABLE") ? 2 : 1;
  if (!s.is_name(at) || at + 1 != s.tokens.size()) return refuse("TRUNCATE takes the name of one table", Code::usage);
  const std::string name = s.name(at);
  const auto rights = privileges_.rights();
  if (!rights) return std::unexpected(to_sql_error(rights.error()));
  const auto schema = txn_.present_schema();
  const Table* const table = work_.temporary().owns("", name) ? nullptr : schema->find_table(name);
  if (table == nullptr) return delete_rows(name, options, false);
  // These phases delete no row, and fire the triggers of the partition alone.
  const bool of_partition = schema->views.contains(options.partition) &&
                            (options.truncate_phase == TruncatePhase::before || options.truncate_phase == TruncatePhase::after);
  const uint64_t object = of_partition ? options.partition : table->id;
  if (auto may = may_truncate(**rights, *schema, object); !may) return std::unexpected(may.error());
  const bool is_superuser = (*rights)->everything();
  // The gate has to stay closed from before the wait until the commit, which takes a block.
  if (!block_.is_open() && !stack_.is_running() && settings_.options.awaits_writers && uses_gates())
    return commands_.atomically([&] { return run(s, options); }, TransactionBlock::Origin::begin);
  if (auto waited = await_writers(table->id); !waited) return std::unexpected(waited.error());
  return delete_rows(name, options, !is_superuser);
}

/// It must not share a plan with the client's own DELETE, which has other privileges and policies. A replay would run it as such a one.
Executed TruncateRunner::delete_rows(const std::string& table, const StatementOptions& options, bool by_privilege) {
  const TruncatePhase phase = options.truncate_phase;
  const bool deletes = phase == TruncatePhase::all || phase == TruncatePhase::rows;
  const std::string sql = "DELETE FROM " + quote_name(table) + (deletes ? "" : " WHERE 0");
  if (by_privilege) work_.forget_checked_plans(), block_.log().give_up();
  Delivery none;
  auto done = runner_.run({.sql = sql,
                           .options = {.skips_rules = true, .truncate_phase = phase, .partition = options.partition},
                           .truncated_table = table,
                           .has_truncate_privilege = by_privilege},
                          none);
  if (by_privilege) work_.forget_checked_plans();
  if (work_.triggers().any()) block_.log().give_up();
  return done;
}

/// Where writers take turns, one that waited at a gate would keep the TRUNCATE from its turn.
bool TruncateRunner::uses_gates() const { return !block_.as_of() && !settings_.is_read_only() && !turns_.is_required(); }

/// Only of tables that the role may truncate, or anybody could stop their writers.
Result<void> TruncateRunner::close_gates(std::set<uint64_t> tables) {
  if (!block_.is_open() || !uses_gates() || executor_.queries().is_suspended()) return {};
  if (auto begun = control_.begin(); !begun) return begun;
  std::erase_if(tables, [&](uint64_t table) { return !privileges_.may(Right::truncate, table); });
  if (tables.empty()) return {};
  const bool has_read = txn_->begun();
  if (!stack_.is_running()) {
    settings_.lock_limits.interrupted = false;
    txn_->next_statement(false);  // or a wait would have the last one's reads validated
  }
  if (auto closed = txn_->close_gates(tables); !closed) return closed;
  if (!has_read) txn_->read_anew();  // writers may commit until their gateways have heard of the gates
  return {};
}

Result<OpenWriters::Blockers> TruncateRunner::open_writers(const std::set<uint64_t>& tables) {
  if (auto closed = close_gates(tables); !closed) return std::unexpected(closed.error());
  const OpenWriters::Ticket none;
  auto blockers = catalog_.open_writers().of(tables, txn_ ? txn_->writer() : none);
  if (!blockers || !txn_ || block_.as_of() || executor_.queries().is_suspended() || settings_.is_read_committed())
    return blockers;
  const auto sessions = (*blockers)();
  if (!sessions) return std::unexpected(sessions.error());
  if (!sessions->empty()) txn_->read_anew();  // its snapshot would lack their rows
  return blockers;
}

SqlResult<void> TruncateRunner::await_writers(uint64_t table) {
  if (!settings_.options.awaits_writers || settings_.options.read_only || block_.as_of()) return {};
  LockLimits& limits = settings_.lock_limits;
  limits.interrupted = false;
  const auto blockers = open_writers({table});
  if (!blockers) return std::unexpected(to_sql_error(blockers.error()));
  limits.waiting = true;
  const auto waited =
      catalog_.open_writers().wait(*blockers, static_cast<uint32_t>(limits.session), limits.timeout, limits.interrupted);
  limits.waiting = false;
  if (!waited && waited.error().code == Code::deadlock) block_.close();
  return with_sqlstate(waited);
}

}  // namespace ddb::sql
