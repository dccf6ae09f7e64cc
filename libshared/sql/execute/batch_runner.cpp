#include "sql/execute/batch_runner.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <utility>

#include "base/rule.hpp"
#include "sql/execute/batch_plan.hpp"
#include "sql/optimize/long_reads.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/read/route.hpp"
#include "sql/report/explain.hpp"
#include "sql/report/pipeline.hpp"
#include "sql/report/planner.hpp"
#include "sql/report/table_scan.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

/// In tests, $DDB_TEST_BATCHES says what "auto" means. It adds no line to EXPLAIN, whose output many of them compare.
BatchMode automatic_batch_mode() {
  static const BatchMode mode = [] {
    const char* const name = std::getenv("DDB_TEST_BATCHES");
    return find_batch_mode(name != nullptr ? name : "").value_or(BatchMode::automatic);
  }();
  return mode;
}

/// A run by rows would meet the same error, after the same wait.
bool is_of_transaction(const Error& error) {
  constexpr Code codes[] = {Code::conflict, Code::unavailable, Code::try_again, Code::too_old, Code::busy, Code::deadlock};
  return std::ranges::count(codes, error.code) > 0;
}

void add_scanned_tables(const report::Operator& from, std::vector<const Table*>& tables) {
  if (const auto* const scan = std::get_if<report::Scan>(&from.action)) tables.push_back(scan->table);
  for (const report::Operator& input : from.inputs) add_scanned_tables(input, tables);
}

}  // namespace

SqlResult<std::optional<BoundPlan>> BatchRunner::run(bool is_cursor) {
  if (!is_candidate()) return std::nullopt;
  const auto prepared = choose();
  const bool runs = prepared != nullptr && !(is_cursor && std::ranges::any_of(prepared->planned().steps, &report::Step::streams));
  auto remainder = runs ? run_chosen(prepared) : std::nullopt;
  // SQLite forgets an interrupt that came during a wait.
  if (auto goes_on = progress_.check_interrupt(); !goes_on) return std::unexpected(goes_on.error());
  return remainder;
}

bool BatchRunner::explain(RouteLog& log) {
  log_ = &log;
  const auto prepared = is_candidate() ? choose() : nullptr;
  if (prepared == nullptr) return false;
  report::explain(prepared->planned(), {}, log);
  std::vector<const Table*> tables;
  for (const report::Step& step : prepared->planned().steps) add_scanned_tables(step.root, tables);
  for (const Table* const table : tables) report::note_scan(*table, span_of_prefix(row_prefix(*table)), log);
  return true;
}

/// RN4.
bool BatchRunner::is_candidate() {
  if (plan_.variants == nullptr || plan_.variants->tables().empty() || plan_.report_query() == nullptr) return false;
  const bool explains = log_ != nullptr;
  if (mode_ == BatchMode::automatic) {
    if (automatic_batch_mode() == BatchMode::off) return false;
    if (!explains) mode_ = automatic_batch_mode();
  }
  if (mode_ == BatchMode::force) return true;
  if (mode_ == BatchMode::off && !explains) return false;
  return plan_.examined_max >= optimize::long_read_rows ||
         ((explains || !plan_.examined_max) && plan_.variants->has_long_reads());
}

/// nullptr: a read of the past must wait neither for leaders nor for the oracle.
const std::atomic<bool>* BatchRunner::wait_flag() const {
  return txn_->only_reads() ? nullptr : &settings_.lock_limits.interrupted;
}

/// nullopt: no table is known to be large, and batches are not forced.
std::optional<optimize::StatisticsByTable> BatchRunner::large_statistics() {
  if (mode_ == BatchMode::force) return plan_.variants->statistics();
  const auto& tables = plan_.variants->tables();
  if (!work_.uses(Mechanism::statistics) || catalog_.statistics().presumes_small(tables)) return std::nullopt;
  optimize::StatisticsByTable all;
  for (const Table* const table : tables)
    if (auto sampled = catalog_.statistics().of(*table, wait_flag())) all.emplace(table->id, std::move(sampled));
  const auto is_large = [](const auto& entry) { return entry.second->rows >= optimize::long_read_rows; };
  return std::ranges::any_of(all, is_large) ? std::optional{std::move(all)} : std::nullopt;
}

/// nullptr: only the query's plan can keep it from running in batches.
const char* BatchRunner::obstacle() {
  if (mode_ == BatchMode::off) return "they are turned off";
  if (!work_.uses(Mechanism::fragment_costs) && work_.uses(Mechanism::fragments)) return "fragments are forced";
  if (plan_.calls) return "it calls a stored function";
  if (std::max(plan_.effects.volatility, stack_.statement().effects.volatility) != Volatility::stable)
    return "it calls a volatile function";
  if (locks_ != env::LockMode::none) return "it locks rows";
  if (stack_.frame().with != nullptr) return "its WITH changes rows";  // SN3
  if (plan_.variants->editable_tree() == nullptr) return "its text cannot be rewritten";
  return nullptr;
}

BatchRunner::Choice BatchRunner::make(const optimize::Knowledge& knowledge) {
  static std::atomic<uint64_t> outputs = 0;
  auto planned = report::plan_report(plan_.variants->editable_tree(), knowledge,
                                     {.output = hidden_name(fmt::format("$batches{}", ++outputs)),
                                      .context = settings_.options.fragment_context,
                                      .weighs_costs = mode_ != BatchMode::force,
                                      .has_policies = !plan_.secured.empty(),
                                      .loops = plan_.batches->loops});
  if (!planned) return std::unexpected(planned.error());
  auto prepared = std::make_shared<PreparedReport>(work_.db(), *std::move(planned));
  const auto remainder = prepared->query(prepared->planned().remainder);
  if (!remainder) return std::unexpected("SQLite refuses their text: " + without_drawn(remainder.error().message));
  if ((*remainder)->main.columns() != plan_.report_query()->columns()) return std::unexpected("its text cannot be rewritten");
  (*remainder)->tag = plan_.tag;
  (*remainder)->columns = plan_.columns;
  return prepared;
}

std::nullptr_t BatchRunner::note_reason(std::string why) {
  if (log_ != nullptr) log_->unbatched = {std::move(why)};
  return nullptr;
}

/// Discards the choices that were made for other statistics, or for another order of the rows (RP8).
void BatchRunner::renew_plan(optimize::StatisticsByTable statistics) {
  const Query& query = *plan_.report_query();
  std::pair variant{std::string{sqlite3_sql(query.get())}, plan_.variants->hints(query)};
  const bool is_forced = mode_ == BatchMode::force;
  std::shared_ptr<BatchPlan>& known = plan_.batches;
  const bool fits = known != nullptr && known->statistics() == statistics && known->is_forced == is_forced;
  if (fits && known->variant == variant) return;
  work_.tables().use_hints(variant.second);
  report::Loops loops = report::loops_of(query, work_.tables());
  work_.tables().use_hints(nullptr);
  if (!fits || known->loops != loops)
    known = std::make_shared<BatchPlan>(work_.db(), std::move(statistics), is_forced, std::move(loops));
  known->variant = std::move(variant);
}

std::shared_ptr<PreparedReport> BatchRunner::choose() {
  const char* const why = obstacle();
  auto statistics = why == nullptr || log_ != nullptr ? large_statistics() : std::nullopt;
  if (!statistics) return nullptr;
  if (why != nullptr) return note_reason(why);
  renew_plan(*std::move(statistics));
  const VisibleRelations names = work_.optimizer().names();
  const Choice choice =
      plan_.batches->find_or_make({work_.db(), work_.tables(), work_.optimizer().functions(), names}, bound_.values,
                                  [this](const optimize::Knowledge& knowledge) { return make(knowledge); });
  if (!choice) return note_reason(choice.error());
  std::vector<const Table*> tables;
  for (const report::Step& step : (*choice)->planned().steps) add_scanned_tables(step.root, tables);
  for (const Table* const table : tables) {
    if (auto readable = work_.tables().check_readable(*table); !readable) return note_reason(readable.error().message);
    if (txn_->reader().has_own(span_of_prefix(row_prefix(*table))) && DDB_KEEPS("RN1"))
      return note_reason("its transaction has unsent writes");
  }
  if (!catalog_.has_cluster_level(report::level_of_scan_programs, wait_flag() != nullptr))
    return note_reason("the cluster may have older nodes; see ddb-oracle upgrade");
  return *choice;
}

SqlResult<std::optional<BoundPlan>> BatchRunner::run_chosen(const std::shared_ptr<PreparedReport>& prepared) {
  // SE14: the counts of operators, and whether they decline, may depend on hidden rows.
  if (log_ != nullptr && !plan_.secured.empty()) return note_reason("ANALYZE could reveal what a policy hides"), std::nullopt;
  if (const std::string* const why = mode_ == BatchMode::force ? nullptr : prepared->skip_run())
    return note_reason("an earlier run has declined: " + *why), std::nullopt;
  const std::string& sql = prepared->planned().remainder;
  // A program's function may run the statement again while a cursor reads these outputs.
  if (prepared->query(sql).value()->is_busy()) return std::nullopt;
  work_.tables().expect_other_values(true);
  work_.tables().reads_for_one_query(false);
  auto outputs = run_steps(prepared);
  auto remainder = outputs ? bind_query(prepared, sql) : std::unexpected(outputs.error());
  if (!remainder && (is_of_transaction(remainder.error()) || txn_.is_lost() || settings_.lock_limits.interrupted))
    return errors_.of_store(remainder.error());
  if (BatchCounts* const counts = catalog_.batch_counts()) ++(remainder ? counts->finished : counts->declined);
  if (!remainder) {  // RN2
    const Error& error = remainder.error();
    const std::string why = error.code == Code::refused ? error.message : "error " + to_sql_error(error).sqlstate;
    prepared->note_decline(why);
    return note_reason("declined: " + why), std::nullopt;
  }
  prepared->note_success();
  const auto kept = std::make_shared<std::pair<std::shared_ptr<PreparedReport>, Outputs>>(prepared, *std::move(outputs));
  return BoundPlan{std::shared_ptr<Plan>{kept, remainder->plan.get()}, bound_.values};
}

Result<BatchRunner::Outputs> BatchRunner::run_steps(const std::shared_ptr<PreparedReport>& prepared) {
  const auto query = [&](const std::string& sql, const report::Pipeline::TakeRow& take) {
    const auto part = bind_query(prepared, sql);
    return part ? run_query(*part, take) : std::unexpected(part.error());
  };
  report::Pipeline pipeline{{work_.db(), bound_.values, txn_->reader(), settings_.lock_limits.interrupted, query, log_}};
  Outputs outputs;
  for (const report::Step& step : prepared->planned().steps) {
    auto output = std::make_shared<FragmentOutput>(1);
    if (auto done = pipeline.run_step(step, *output); !done) return std::unexpected(done.error());
    prepared->output(outputs.size()).show(output);
    outputs.push_back(std::move(output));
  }
  if (log_ != nullptr) report::explain(prepared->planned(), pipeline.row_counts(), *log_);
  return outputs;
}

Result<BoundPlan> BatchRunner::bind_query(const std::shared_ptr<PreparedReport>& prepared, const std::string& sql) {
  const auto part = prepared->query(sql);
  if (!part) return std::unexpected(part.error());
  work_.optimizer().choose(**part, {bound_.values});
  return BoundPlan{std::shared_ptr<Plan>{prepared, *part}, bound_.values};
}

Result<void> BatchRunner::run_query(const BoundPlan& part, const std::function<Result<void>(const Query&)>& take) {
  if (settings_.lock_limits.interrupted) return interruption();
  const Query& query = part.plan->main;
  const ResetGuard guard{query};
  stepper_.bind(query, part);
  int rc = progress_.step(query);
  for (; rc == SQLITE_ROW; rc = progress_.step(query))
    if (auto taken = take(query); !taken) return taken;
  if (rc == SQLITE_DONE) return {};
  auto of_read = work_.tables().take_error();  // as the store has worded it: run_chosen() names its keys
  return std::unexpected(std::move(of_read).value_or(errors_.of_step().error().error));
}

}  // namespace ddb::sql
