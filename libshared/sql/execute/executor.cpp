#include "sql/execute/executor.hpp"

#include <sqlite3.h>

#include "base/assert.hpp"
#include "sql/access/policies.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::sql {

namespace {

std::string changed_relation(const Request& request) {
  return request.parsed != nullptr ? request.parsed->head.dml.table : parse_statement(request.sql).head.dml.table;
}

void fires_rules(sqlite3_context* context, int, sqlite3_value** values) {
  const auto* const relation = reinterpret_cast<const char*>(sqlite3_value_text(values[0]));
  const std::string& skipped = Workspace::owner_of<RunningStatement>(context).without_rules;
  sqlite3_result_int(context, relation != nullptr && same_name(relation, skipped) ? 0 : 1);
}

}  // namespace

Executor::Executor(env::Kv& kv, Catalog& catalog, const SessionOptions& options)
    : settings_{options},
      work_{catalog, settings_.options, [this] { return privileges_.hidden(); }},
      txn_{kv, catalog, settings_, work_},
      privileges_{catalog, settings_, work_, txn_},
      context_{catalog, settings_, work_, txn_, stack_, progress_, counters_, privileges_, errors_, preparer_, stepper_},
      control_{context_, kv, timing_, queries_, stored_pragmas_},
      schema_editor_{context_, kv, timing_, control_} {
  work_.add_function(fires_rules_function, 1, &stack_.statement(), fires_rules, SQLITE_INNOCUOUS);
}

SqlResult<Outcome> Executor::run(const Request& request, RowSink& sink, Attempt attempt) {
  DDB_ASSERT(static_cast<bool>(txn_));
  const uint64_t lasting = stack_.lasting_changes();
  const auto deferred = work_.triggers().deferred().mark();
  const bool is_outermost = !stack_.is_running();
  apply_options(request);
  auto outcome = is_outermost ? run_outermost(request, sink, attempt) : run_nested(request, sink, attempt);
  if (!request.truncated_table.empty()) work_.triggers().truncate(std::nullopt);
  if (progress_.has_error())
    if (SqlError stopped = progress_.take_error(); !outcome) outcome = std::unexpected(std::move(stopped));
  if (auto read = txn_->buffer().status(); !read) {
    outcome = std::unexpected(to_sql_error(read.error()));
    txn_.set_lost();
  }
  has_left_changes_ = lasting != stack_.lasting_changes();
  if (!outcome) work_.triggers().deferred().undo_to(deferred);
  if (is_outermost && txn_.is_lost()) control_.rollback();
  return outcome;
}

void Executor::apply_options(const Request& request) {
  const StatementOptions& options = request.options;
  if (options.locks != env::LockMode::none) txn_.raise_snapshot_isolation();
  if (!request.truncated_table.empty())
    work_.triggers().truncate({{std::string{request.truncated_table}, options.truncate_phase}});
  if (options.next_part == NextPart::none) return;
  auto& parts = work_.triggers().parts(stack_.is_running());
  if (parts == nullptr) parts = std::make_shared<ProgramTriggers::Parts>();
  parts->next = options.next_part;
  if (options.next_part != NextPart::batch && parts->with == nullptr) parts->with = std::make_shared<WithParts>();
}

/// The rest of the RunningStatement stays for the commit.
SqlResult<Outcome> Executor::run_outermost(const Request& request, RowSink& sink, Attempt attempt) {
  RunningStatement& statement = stack_.statement();
  statement = {.fills_new_table = request.options.fills_new_table,
               .effects = request.options.effects,
               .hides_views = request.options.view_paths != nullptr,
               .locks_found_rows = settings_.is_read_committed() || !txn_.is_one_statement()};
  const Restore running{statement.sql, request.sql.empty() ? " " : request.sql};
  const Restore truncates{statement.has_truncate_privilege, request.has_truncate_privilege};
  settings_.lock_limits.interrupted = false;
  stack_.frame().check_unique = attempt.check_unique;
  if (settings_.is_read_committed()) txn_->next_statement(attempt.is_retry);
  work_.tables().be_optimistic(!statement.locks_found_rows && cautious_statements_ == 0);
  if (cautious_statements_ > 0) --cautious_statements_;
  work_.random().forget();
  work_.tables().take_error();
  return plan_and_run(request, sink, attempt);
}

SqlResult<Outcome> Executor::run_nested(const Request& request, RowSink& sink, Attempt attempt) {
  if (auto goes_on = progress_.check_interrupt(); !goes_on) return std::unexpected(goes_on.error());
  if (txn_.is_lost()) return refuse("the transaction has ended", Code::conflict);
  const StackFrame& caller = stack_.frame();
  const bool within_change = caller.within_change || counters_.is_in_change();
  const CallStack::BetweenSteps between{stack_, caller.is_stable, caller.is_stable && !within_change};
  if (stack_.renews_snapshot()) {
    txn_->next_statement(attempt.is_retry);
    work_.stages().forget_absent();
  }
  const Restore frame{stack_.frame(),
                      {.check_unique = caller.check_unique || txn_->has_savepoints(),
                       .is_nested = true,
                       .within_change = within_change,
                       .is_stable = caller.is_stable,
                       .pins_schema = caller.pins_schema,
                       .needs_snapshot = caller.needs_snapshot,
                       .start = work_.triggers().statement().tests_condition ? caller.start : StatementStart{}}};
  const Restore statement{stack_.statement(),
                          {.sql = request.sql,
                           .has_truncate_privilege = request.has_truncate_privilege,
                           .effects = request.options.effects,
                           .locks_found_rows = stack_.statement().locks_found_rows || !txn_.is_one_statement()}};
  const Restore watched{privileges_.watched(), {}};
  const Restore fired{work_.triggers().statement(), {.parts = work_.triggers().parts(true)}};
  const auto cursor = queries_.without_cursor();
  const ChangeCounters::Saved counted{counters_};
  counters_.end_change();
  return plan_and_run(request, sink, attempt);
}

SqlResult<Outcome> Executor::plan_and_run(const Request& request, RowSink& sink, Attempt attempt) {
  ReadTables& tables = work_.tables();
  const env::LockMode locks = request.options.locks;
  stack_.statement().partition = request.options.partition;
  if (request.options.skips_rules) stack_.statement().without_rules = changed_relation(request);
  if (request.options.gives_keys) stack_.statement().with_given_keys = changed_relation(request);
  tables.lock_several(stack_.statement().locks_found_rows);
  if (request.parsed != nullptr && request.parsed->head.kind == StatementKind::pragma)
    return stored_pragmas_.run(*request.parsed, locks != env::LockMode::none);
  const Restore through{work_.planner().view_paths(), request.options.view_paths.get()};
  const auto bound = preparer_.bind(request);
  if (!bound) return std::unexpected(bound.error());
  Plan& plan = *bound->plan;
  if (auto admitted = admit(request, plan); !admitted) return std::unexpected(admitted.error());
  const Restore is_running{plan.is_running, true};
  const bool is_nested = stack_.is_nested();
  if (plan.calls || work_.triggers().any()) progress_.expect_nesting();
  tables.reads_for_one_query(txn_.is_one_statement() && !plan.changes() && !plan.calls && !is_nested);
  tables.expect(plan.forms);
  tables.expect_other_values(plan.reads_temporary || plan.is_temporary());
  tables.lock_rows(plan.changes() && !request.options.effects.locks_rows ? env::LockMode::none : locks);
  const bool kept =
      plan.calls && plan.reads_temporary && !work_.stages().keep_temporary(true);  // a ROLLBACK TO would end its scan
  const auto& parts = is_nested ? work_.triggers().statement().parts : work_.triggers().parts(false);
  WithParts* const with = parts != nullptr ? parts->with.get() : nullptr;
  const bool shares = prefetcher_.is_open() && prefetcher_.begin_statement(request.sql, plan);
  const bool reuses =
      !shares && settings_.is_read_committed() && txn_->begun() && !attempt.is_retry && choose_snapshot(plan, with);
  const bool is_lone = plan.kind == StatementKind::select && plan.by_key() == nullptr && txn_.is_one_statement() && !plan.calls &&
                       !is_nested && locks == env::LockMode::none && !attempt.is_retry;
  auto outcome = with != nullptr ? run_part(*bound, locks, sink, *parts)
                 : is_lone       ? run_lone(*bound, sink)
                                 : run_bound(*bound, locks, sink);
  if (reuses && txn_) plan.reuses_snapshot = txn_->reuses_snapshot();
  if (outcome && plan.kind == StatementKind::explain && !plan.calls && !queries_.is_suspended())
    outcome->rows = queries_.explain_parts(request);
  if (kept) work_.stages().keep_temporary(false);
  tables.lock_rows(env::LockMode::none);
  if (!queries_.is_suspended() && !is_nested) tables.end_statement();
  if (!txn_.is_one_statement()) privileges_.watched() = {};
  return outcome;
}

/// P16, SN3. True: the statement reuses a timestamp. It must then be possible to retry it by itself.
bool Executor::choose_snapshot(const Plan& plan, const WithParts* with) {
  if (stack_.is_nested() && !stack_.renews_snapshot()) return false;
  if (with != nullptr && with->has_read) txn_->choose_snapshot(env::Snapshot::shared);
  const bool by_key = plan.by_key() != nullptr;
  const bool may_fire = plan.changes() && plan.kind != StatementKind::insert && !by_key && work_.triggers().any();
  if (with != nullptr || !plan.reuses_snapshot || may_fire || (!by_key && queries_.may_suspend()) || txn_.draft() != nullptr)
    return false;
  txn_->choose_snapshot(env::Snapshot::reused);
  return txn_->reuses_snapshot();
}

/// P20. A timestamp that is taken late costs up to two round trips more than one that is taken first.
SqlResult<Outcome> Executor::run_lone(const BoundPlan& bound, RowSink& sink) {
  constexpr uint8_t fresh_runs_after_miss = 128;
  auto* const select = bound.plan->as<SelectPlan>();  // a fragment runs only once
  if (select != nullptr && select->fresh_runs > 0) --select->fresh_runs;
  else if (bound.plan->effects.volatility == Volatility::stable) txn_->choose_snapshot(env::Snapshot::current);
  const uint64_t& late = settings_.lock_limits.counts.late_timestamps;
  const uint64_t before = late;
  auto outcome = run_bound(bound, env::LockMode::none, sink);
  if (select != nullptr && late != before) select->fresh_runs = fresh_runs_after_miss;
  return outcome;
}

/// The checks that each run needs, even of a cached plan.
SqlResult<void> Executor::admit(const Request& request, Plan& plan) {
  // SQLite forgets an interrupt that came during a wait for statistics.
  if (auto goes_on = plan.variants ? progress_.check_interrupt() : SqlResult<void>{}; !goes_on) return goes_on;
  const Clearance& clearance = plan.clearance;
  const bool has_policies = clearance.has_policies();
  const View* const view = has_policies ? work_.schema()->find_view(clearance.secured) : nullptr;
  const bool hides_rows = has_policies && (view == nullptr || secured_partition(*work_.schema(), view));  // else only a barrier
  if (auto may = hides_rows ? settings_.options.policies->admits(clearance.secured) : SqlResult<void>{}; !may) return may;
  privileges_.watch(request.has_truncate_privilege ? std::string_view{} : request.sql, has_policies);
  for (const std::string& table : clearance.audited) settings_.options.audit(plan.tag, table, nullptr);
  if (!plan.changes()) return {};
  if (plan.is_temporary() ? settings_.query_only : settings_.is_read_only()) {
    counters_.values().changes = 0;
    return std::unexpected(read_only_session());
  }
  if (auto may = privileges_.check_waivers(plan, request.sql); !may) return may;
  return stack_.is_nested() ? stack_.begin_nested_write() : SqlResult<void>{};
}

SqlResult<Outcome> Executor::run_bound(const BoundPlan& bound, env::LockMode locks, RowSink& sink) {
  if (bound.plan->changes()) return changes_.run(bound, stack_.frame().check_unique);
  return queries_.run(bound, locks, sink);
}

/// SN3. A part that fails may be retried by itself, so it leaves the held changes as it found them.
SqlResult<Outcome> Executor::run_part(const BoundPlan& bound, env::LockMode locks, RowSink& sink,
                                      const ProgramTriggers::Parts& parts) {
  const std::shared_ptr<WithParts> with = parts.with;  // the last part clears `parts`
  if (!with->snapshot) {
    with->snapshot.emplace(txn_->buffer());
    with->definitions = stack_.nested_definitions();
  }
  with->has_later_change = parts.next == NextPart::change;
  const uint64_t held = with->held.size();
  if (held > 0 && !with->has_later_change && (bound.plan->is_temporary() || !bound.plan->changes()))
    return refuse("the foreign keys of an earlier part of WITH wait for a change that does not come", Code::internal);
  const Restore part{stack_.frame().with, with.get()};
  auto outcome = run_bound(bound, locks, sink);
  with->has_read |= txn_ && txn_->reader().read_ts();
  if (!outcome || !with->has_later_change) with->held.truncate(outcome ? 0 : held);
  return outcome;
}

SqlResult<std::vector<ColumnInfo>> Executor::describe(std::string_view sql, const ParsedStatement* parsed) {
  std::optional<CallStack::BetweenSteps> between;
  if (stack_.is_running()) between.emplace(stack_);
  const Restore nested{stack_.frame().is_nested, stack_.is_running()};
  const Restore truncates{stack_.statement().has_truncate_privilege, false};
  const auto plan = preparer_.plan(sql, parsed);
  if (!plan) return std::unexpected(plan.error());
  return (*plan)->columns;
}

Result<void> Executor::use_triggers(bool on, bool as_replica) {
  if (work_.stages().uses_triggers() == on && work_.triggers().acts_as_replica() == as_replica) return {};
  if (stack_.is_running() && !stack_.begin_nested_definition())
    return fail(Code::refused, "a function cannot turn triggers on or off while the calling statement reads rows",
                "change the table by a statement of its own");
  work_.stages().use_triggers(on);
  work_.triggers().act_as_replica(as_replica);
  work_.invalidate();
  return txn_ ? work_.install(work_.schema()) : Result<void>{};
}

}  // namespace ddb::sql
