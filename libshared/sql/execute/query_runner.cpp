#include "sql/execute/query_runner.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <utility>

#include "sql/execute/batch_runner.hpp"
#include "sql/execute/fragment_runner.hpp"
#include "sql/execute/way_chooser.hpp"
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

Result<void> tell_columns(const Plan& plan, RowSink& sink) {
  return plan.columns.empty() ? Result<void>{} : sink.columns(plan.columns);
}

}  // namespace

SqlResult<Outcome> QueryRunner::run(const BoundPlan& bound, env::LockMode locks, RowSink& sink) {
  const bool has_calls = bound.plan->calls || work_.triggers().is_part(stack_.is_nested());
  if (has_calls) return run_with_calls(bound, locks, sink);
  return bound.plan->by_key() == nullptr && txn_->reuses_snapshot() ? run_held_back(bound, locks, sink)
                                                                    : run_plain(bound, locks, sink);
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
  HeldBack held{sink, whole.plan->calls && whole.plan->calls->has_marked_calls ? 100'000U : 100U,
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
  auto* const select = plan.as<SelectPlan>();
  const int64_t rowid = counters_.values().last_insert_rowid;
  const uint64_t& examined = settings_.lock_limits.counts.rows_examined;
  const uint64_t before = examined;
  // Only the cursors of read tables can lock, read the past, report their route and be suspended.
  const bool by_key = select != nullptr && select->by_key && locks == env::LockMode::none && !txn_->only_reads() &&
                      !txn_.is_traced() && (!cursor_ || txn_.is_one_statement()) &&
                      !(stack_.is_nested() && work_.tables().is_repeated());
  const auto key = by_key ? select->by_key->key(bound.values) : std::nullopt;
  auto rows = key ? read_by_key(plan, *key, sink) : run_any_way(bound, locks, sink);
  if (!rows) return std::unexpected(std::move(rows.error()));
  if (plan.variants && select != nullptr && !is_suspended())
    select->examined_max = std::max(select->examined_max.value_or(0), examined - before);
  return Outcome{{plan.kind, plan.tag, *rows, 0, rowid}};
}

/// Tries the ways in turn, until one does not decline. Returns the number of rows.
SqlResult<uint64_t> QueryRunner::run_any_way(const BoundPlan& bound, env::LockMode locks, RowSink& sink) {
  WayChooser chooser{*this, bound, locks, may_suspend() ? WayChooser::Purpose::cursor : WayChooser::Purpose::run,
                     txn_.route_log()};
  for (;;) {
    const Way way = chooser.next();
    // SQLite forgets an interrupt that came during a wait for statistics.
    if (auto goes_on = progress_.check_interrupt(); !goes_on) return std::unexpected(goes_on.error());
    if (const auto* const rows = std::get_if<ByRows>(&way)) return stream_rows(bound, rows->first, sink);
    if (const auto* const sums = std::get_if<ByTotals>(&way)) {
      const auto taken = read_totals(bound, *sums->totals);
      if (!taken) return std::unexpected(taken.error());
      if (*taken) return stream_totals(bound, *sums->totals, sink);
      continue;
    }
    const auto* const batches = std::get_if<InBatches>(&way);
    const auto merge = batches != nullptr ? BatchRunner{*this, bound}.run(batches->report)
                                          : FragmentRunner{*this, bound, std::get<InFragments>(way)}.run();
    if (!merge) return std::unexpected(merge.error());
    if (*merge) return stream_rows(**merge, nullptr, sink);
  }
}

SqlResult<uint64_t> QueryRunner::stream_totals(const BoundPlan& bound, TotalsQuery& totals, RowSink& sink) {
  if (auto told = tell_columns(*bound.plan, sink); !told) return std::unexpected(to_sql_error(told.error()));
  const ResetGuard guard{totals.merge()};
  stepper_.bind(totals.merge(), bound);
  uint64_t count = 0;
  if (const auto ended = stream(totals.merge(), sink, count, nullptr); !ended) return std::unexpected(ended.error());
  totals.forget();
  return count;
}

/// Steps Plan::main to its end, or until a cursor's rows are full. `first` may be nullptr.
SqlResult<uint64_t> QueryRunner::stream_rows(const BoundPlan& bound, const FirstQuery* first, RowSink& sink) {
  const Plan& plan = *bound.plan;
  if (auto told = tell_columns(plan, sink); !told) return std::unexpected(to_sql_error(told.error()));
  stepper_.bind(plan.main, bound);
  const auto pausing = cursor_ && !plan.calls ? cursor_->rows.lock() : nullptr;
  std::unique_ptr<const Query, void (*)(const Query*)> guard{&plan.main, [](const Query* stepped) { stepped->reset(); }};
  if (first != nullptr) work_.tables().read_first(first_read(bound, *first));
  uint64_t count = 0;
  const auto ended = stream(plan.main, sink, count, pausing.get());
  if (first != nullptr) work_.tables().read_first(std::nullopt);
  if (!ended) return std::unexpected(ended.error());
  if (!*ended) (void)guard.release(), suspend(bound.plan);
  return count;
}

OwnedRows QueryRunner::explain_parts(const Request& request) {
  const ParsedStatement s = parse_statement(request.sql);
  const size_t query = s.head.explained;
  if (!s.head.explains_plan || s.tokens.size() <= query) return {};
  const auto bound = preparer_.bind({s.text.substr(s.tokens[query].offset), request.parameters});
  if (!bound) return {};
  RouteLog log;
  WayChooser chooser{*this, *bound, request.options.locks, WayChooser::Purpose::explain, &log};
  Way way = chooser.next();
  const bool adds_up = std::holds_alternative<ByTotals>(way);
  if (adds_up) way = chooser.next();
  if (const auto* const batches = std::get_if<InBatches>(&way)) BatchRunner::explain(*batches->report, log);
  if (const auto* const fragments = std::get_if<InFragments>(&way)) FragmentRunner{*this, *bound, *fragments}.explain(log);
  if (adds_up && !log.fragments.empty()) {
    log.fragments.clear();
    log.unsplit = "the nodes add it up, unless they meet floats or too many groups";
  }
  return added_plan_rows(log);
}

SqlResult<uint64_t> QueryRunner::read_by_key(const Plan& plan, const Bytes& key, RowSink& sink) {
  if (auto told = tell_columns(plan, sink); !told) return std::unexpected(to_sql_error(told.error()));
  ByKey& by_key = *plan.by_key();
  Reader& reader = txn_->reader();
  const auto value = txn_.is_one_statement() && !stack_.is_nested() ? reader.get_now(key) : reader.get_cells(key, by_key.cells());
  if (!value) return errors_.of_store(value.error());
  if (auto goes_on = progress_.check_interrupt(); !goes_on) return std::unexpected(goes_on.error());
  if (!*value) return 0;
  const auto row = by_key.selected(key, **value);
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

std::optional<FirstRead> QueryRunner::first_read(const BoundPlan& bound, const FirstQuery& first) {
  const auto& [rows, constants] = first;
  const ResetGuard guard{constants};
  stepper_.bind(constants, bound);
  auto selection = constants.step() == SQLITE_ROW ? rows.selection(constants) : std::nullopt;
  return selection ? std::optional{FirstRead{rows.table, *std::move(selection)}} : std::nullopt;
}

SqlResult<bool> QueryRunner::read_totals(const BoundPlan& bound, TotalsQuery& totals) {
  auto read = totals.start([&](const Query& query) { stepper_.bind(query, bound); });
  if (!read) return false;
  stepper_.bind(totals.probe(), bound);
  work_.tables().read_totals(&*read);
  const auto probed = stepper_.finish(totals.probe());
  work_.tables().read_totals(nullptr);
  if (!probed) return std::unexpected(probed.error());
  const auto taken = totals.take(*std::move(read));
  if (!taken) return std::unexpected(to_sql_error(taken.error()));
  return *taken;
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
