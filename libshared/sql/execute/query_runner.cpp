#include "sql/execute/query_runner.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <utility>

#include "sql/execute/batch_runner.hpp"
#include "sql/execute/fragment_runner.hpp"
#include "sql/read/route.hpp"

namespace ddb::sql {

namespace {

/// Holds the first rows of a query back, so that it can still be retried after a conflict.
class HeldBack final : public RowSink {
 public:
  /// `on_overflow`: called before the first row is passed on.
  HeldBack(RowSink& to, size_t rows_max, std::function<Result<void>()> on_overflow)
      : to_{to}, rows_max_{rows_max}, on_overflow_{std::move(on_overflow)} {}

  Result<void> columns(std::span<const ColumnInfo> columns) override {
    return std::exchange(has_columns_, true) ? Result<void>{} : to_.columns(columns);
  }
  Result<void> row(std::span<const ValueView> values) override {
    if (!has_overflowed_ && rows_.size() < rows_max_) {
      std::vector<Value>& held = rows_.emplace_back();
      for (const ValueView& value : values) held.push_back(codec::to_owned(value));
      return {};
    }
    if (auto may = std::exchange(has_overflowed_, true) ? Result<void>{} : on_overflow_(); !may) return may;
    for (const std::vector<Value>& held : take()) {
      std::vector<ValueView> views;
      for (const Value& value : held) views.push_back(codec::to_view(value));
      if (auto taken = to_.row(views); !taken) return taken;
    }
    return to_.row(values);
  }
  OwnedRows take() { return std::exchange(rows_, {}); }

 private:
  RowSink& to_;
  const size_t rows_max_;
  const std::function<Result<void>()> on_overflow_;
  OwnedRows rows_;
  bool has_columns_ = false;
  bool has_overflowed_ = false;
};

}  // namespace

SqlResult<Outcome> QueryRunner::run(const BoundPlan& bound, env::LockMode locks, RowSink& sink) {
  const bool has_calls = bound.plan->calls || work_.triggers().is_part(stack_.is_nested());
  if (has_calls) return run_with_calls(bound, locks, sink);
  return !bound.plan->by_key && txn_->reuses_snapshot() ? run_held_back(bound, locks, sink) : run_plain(bound, locks, sink);
}

/// P16: any read may find that an earlier one is outdated.
SqlResult<Outcome> QueryRunner::run_held_back(const BoundPlan& bound, env::LockMode locks, RowSink& sink) {
  constexpr size_t rows_max = 32;
  HeldBack held{sink, rows_max, [this] {
                  const auto fixed = txn_->fix_snapshot();
                  return fixed ? Result<void>{} : std::unexpected(fixed.error());
                }};
  auto outcome = run_plain(bound, locks, held);
  if (outcome) outcome->rows = held.take();
  return outcome;
}

/// It is never suspended, because functions need a running statement. If it fails, it undoes what they have written.
SqlResult<Outcome> QueryRunner::run_with_calls(const BoundPlan& whole, env::LockMode locks, RowSink& sink) {
  if (const auto pausing = cursor_ ? cursor_->rows.lock() : nullptr) pausing->take_all();
  StackFrame& frame = stack_.frame();
  const Restore checks{frame.check_unique, true};
  const auto schema = txn_.present_schema();  // a function may replace it
  const WriteBuffer::Mark mark = txn_->buffer().mark();
  HeldBack held{sink, whole.plan->has_marked_calls ? 100'000U : 100U,
                [&frame] { return frame.marked->may_stop = false, Result<void>{}; }};
  SqlResult<Outcome> outcome;
  auto stepped = calls_.step_with_calls({whole.plan, whole.values}, [&](const BoundPlan& bound) -> SqlResult<void> {
    const WriteBuffer::Past::View view{frame.with != nullptr ? &*frame.with->snapshot : nullptr};
    held.take();
    outcome = run_plain(bound, locks, held);
    return outcome ? SqlResult<void>{} : std::unexpected(outcome.error());
  });
  if (stepped && work_.triggers().is_part(stack_.is_nested())) {  // of a WITH, whose changes have left their AFTER triggers
    work_.triggers().begin_part(stack_.is_nested());
    stepped = timing_.end_triggers();
  }
  if (!stepped) outcome = std::unexpected(stepped.error());
  if (outcome) outcome->rows = held.take();
  else txn_->buffer().undo_to(mark);
  if (!txn_->has_savepoints() && !stack_.is_nested()) txn_->buffer().forget_marks();
  return outcome;
}

SqlResult<Outcome> QueryRunner::run_plain(const BoundPlan& bound, env::LockMode locks, RowSink& sink) {
  Plan& plan = *bound.plan;
  if (plan.variants == nullptr) return run_by_rows(bound, locks, sink);
  const uint64_t& examined = settings_.lock_limits.counts.rows_examined;
  const uint64_t before = examined;
  const auto remainder = BatchRunner{*this, bound, locks}.run(may_suspend());
  if (!remainder) return std::unexpected(remainder.error());
  auto outcome = run_by_rows(*remainder ? **remainder : bound, locks, sink);
  if (outcome && !is_suspended()) plan.examined_max = std::max(plan.examined_max.value_or(0), examined - before);
  return outcome;
}

SqlResult<Outcome> QueryRunner::run_by_rows(const BoundPlan& bound, env::LockMode locks, RowSink& sink) {
  const Plan& plan = *bound.plan;
  const auto totals = read_totals(bound);
  if (!totals) return std::unexpected(totals.error());
  if (*totals == nullptr && plan.may_have_fragments() && catalog_.workers() != nullptr) {
    const auto merge = FragmentRunner{*this, bound, locks}.run();
    // SQLite forgets an interrupt that came during a wait.
    if (auto goes_on = merge ? progress_.check_interrupt() : std::unexpected(merge.error()); !goes_on)
      return std::unexpected(goes_on.error());
    if (*merge) return run_by_rows(**merge, locks, sink);
  }
  const auto outcome_with = [&, rowid = counters_.values().last_insert_rowid](uint64_t rows) {
    return SqlResult<Outcome>{Outcome{{plan.kind, plan.tag, rows, 0, rowid}}};
  };
  if (auto taken = plan.columns.empty() ? Result<void>{} : sink.columns(plan.columns); !taken)
    return std::unexpected(to_sql_error(taken.error()));
  // Only the cursors of read tables can lock, read the past, report their route and be suspended.
  const bool by_key = plan.by_key && locks == env::LockMode::none && !txn_->only_reads() && !txn_.is_traced() &&
                      (!cursor_ || txn_.is_one_statement());
  if (const auto key = by_key ? plan.by_key->key(bound.values) : std::nullopt) {
    const auto found = read_by_key(*plan.by_key, *key, sink);
    return found ? outcome_with(*found) : std::unexpected(found.error());
  }
  const Query& query = *totals != nullptr ? **totals : plan.main;
  stepper_.bind(query, bound);
  const auto pausing = cursor_ && *totals == nullptr && !plan.calls ? cursor_->rows.lock() : nullptr;
  std::unique_ptr<const Query, void (*)(const Query*)> guard{&query, [](const Query* stepped) { stepped->reset(); }};
  if (plan.first) work_.tables().read_first(first_read(bound));
  uint64_t count = 0;
  const auto ended = stream(query, sink, count, pausing.get());
  if (plan.first) work_.tables().read_first(std::nullopt);
  if (!ended) return std::unexpected(ended.error());
  if (!*ended) (void)guard.release(), suspend(bound.plan);
  else if (plan.totals) plan.totals->forget();
  return outcome_with(count);
}

OwnedRows QueryRunner::explain_parts(const Request& request) {
  const ParsedStatement s = parse_statement(request.sql);
  const size_t query = s.head.explained;
  if (!s.head.explains_plan || s.tokens.size() <= query) return {};
  const auto bound = preparer_.bind({s.text.substr(s.tokens[query].offset), request.parameters});
  if (!bound) return {};
  RouteLog log;
  const env::LockMode locks = request.options.locks;
  if (!BatchRunner{*this, *bound, locks}.explain(log)) FragmentRunner{*this, *bound, locks}.explain(log);
  if (bound->plan->totals && work_.uses(Mechanism::fragment_costs) && !log.fragments.empty()) {
    log.fragments.clear();
    log.unsplit = "the nodes add it up, unless they meet floats or too many groups";
  }
  return added_plan_rows(log);
}

SqlResult<uint64_t> QueryRunner::read_by_key(ByKey& plan, const Bytes& key, RowSink& sink) {
  Reader& reader = txn_->reader();
  const auto value = txn_.is_one_statement() && !stack_.is_nested() ? reader.get_now(key) : reader.get_cells(key, plan.cells());
  if (!value) return errors_.of_store(value.error());
  if (auto goes_on = progress_.check_interrupt(); !goes_on) return std::unexpected(goes_on.error());
  if (!*value) return 0;
  const auto row = plan.selected(key, **value);
  if (auto taken = row ? sink.row(*row) : std::unexpected(row.error()); !taken)
    return std::unexpected(to_sql_error(taken.error()));
  return 1;
}

/// Returns true at the end of the rows, and false if `pausing` is full.
SqlResult<bool> QueryRunner::stream(const Query& query, RowSink& sink, uint64_t& count, PausingRows* pausing) {
  std::vector<ValueView> row(static_cast<size_t>(query.columns()));
  // P22: once its client has rows, a lone query must not see what that client does next.
  const auto fix_lone_snapshot = [this] {
    return txn_.is_one_statement() && !stack_.is_nested() && txn_->reader().read_ts() ? txn_->fix_snapshot() : Timestamp{};
  };
  constexpr size_t buffered_bytes = 32 << 10;  // no protocol sends rows before it has more
  for (size_t passed = 0;;) {
    const int rc = progress_.step(query);
    if (rc == SQLITE_DONE) return true;
    if (rc != SQLITE_ROW) return errors_.of_step();
    size_t bytes = 0;
    for (size_t i = 0; i < row.size(); ++i) bytes += owned_bytes(row[i] = query.column(static_cast<int>(i)));
    if (auto fits = work_.memory().check(bytes); !fits) return std::unexpected(to_sql_error(fits.error()));
    if (std::exchange(passed, passed + bytes) < buffered_bytes && passed >= buffered_bytes)
      if (auto fixed = fix_lone_snapshot(); !fixed) return errors_.of_store(fixed.error());
    if (auto taken = sink.row(row); !taken) return std::unexpected(to_sql_error(taken.error()));
    ++count;
    if (pausing == nullptr || !pausing->full()) continue;
    if (auto fixed = fix_lone_snapshot(); !fixed) return errors_.of_store(fixed.error());
    return false;
  }
}

std::optional<FirstRead> QueryRunner::first_read(const BoundPlan& bound) {
  const auto& [rows, constants] = *bound.plan->first;
  const ResetGuard guard{constants};
  stepper_.bind(constants, bound);
  auto selection = constants.step() == SQLITE_ROW ? rows.selection(constants) : std::nullopt;
  return selection ? std::optional{FirstRead{rows.table, *std::move(selection)}} : std::nullopt;
}

SqlResult<const Query*> QueryRunner::read_totals(const BoundPlan& bound) {
  TotalsQuery* const totals =
      bound.plan->skips_totals || !work_.uses(Mechanism::fragment_costs) ? nullptr : bound.plan->totals.get();
  if (totals == nullptr) return nullptr;
  auto read = totals->start([&](const Query& query) { stepper_.bind(query, bound); });
  if (!read) return nullptr;
  stepper_.bind(totals->probe(), bound);
  work_.tables().read_totals(&*read);
  const auto probed = stepper_.finish(totals->probe());
  work_.tables().read_totals(nullptr);
  if (!probed) return std::unexpected(probed.error());
  const auto taken = totals->take(*std::move(read));
  if (!taken) return std::unexpected(to_sql_error(taken.error()));
  return *taken ? &totals->merge() : nullptr;
}

std::span<const Parameter> QueryRunner::open_cursor(const std::shared_ptr<PausingRows>& rows,
                                                    std::span<const Parameter> parameters) {
  return cursor_.emplace(rows, std::vector<Parameter>{parameters.begin(), parameters.end()}).parameters;
}

void QueryRunner::suspend(const std::shared_ptr<Plan>& plan) {
  cursor_->plan = plan;
  cursor_->watched = privileges_.watched();
  cursor_->watched_sql = std::exchange(cursor_->watched.sql, {});
  progress_.ignore_interrupts(true);
}

void QueryRunner::close_cursor(const SqlError* error) {
  if (!is_suspended()) return cursor_.reset();
  progress_.ignore_interrupts(false);
  cursor_->plan->main.reset();
  work_.tables().end_statement();
  const auto rows = cursor_->rows.lock();
  cursor_.reset();
  if (rows) rows->end(error);
}

SqlResult<void> QueryRunner::resume(bool all) {
  const auto rows = cursor_->rows.lock();
  if (!rows) return close_cursor(), SqlResult<void>{};
  if (all) rows->take_all();
  const auto slices = progress_.time_slices();
  progress_.ignore_interrupts(false);
  privileges_.watched() = cursor_->watched;
  privileges_.watched().sql = cursor_->watched_sql;
  const auto ended = [&, plan = cursor_->plan]() -> SqlResult<bool> {
    if (const auto may = privileges_.check_watched(); !may) return std::unexpected(to_sql_error(may.error()));
    const Restore running{stack_.statement().sql, sqlite3_sql(plan->main.get())};  // a program's functions may run queries
    const Restore is_running{plan->is_running, true};
    uint64_t count = 0;
    return stream(plan->main, *rows, count, rows.get());
  }();
  privileges_.watched() = {};
  if (ended && !*ended) progress_.ignore_interrupts(true);
  else close_cursor(ended ? nullptr : &ended.error());
  return ended ? SqlResult<void>{} : std::unexpected(ended.error());
}

}  // namespace ddb::sql
