#include "sql/execute/way_chooser.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/rule.hpp"
#include "sql/execute/batch_plan.hpp"
#include "sql/optimize/long_reads.hpp"
#include "sql/read/route.hpp"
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

}  // namespace

Way WayChooser::next() {
  const bool reads_tables = plan_.variants != nullptr && !plan_.variants->tables().empty();
  if (is_turn_of(Rank::batches) && reads_tables && plan_.report_query() != nullptr)
    if (auto way = batches()) return *std::move(way);

  auto* const select = plan_.as<SelectPlan>();
  if (select == nullptr) return ByRows{};
  const bool weighs_costs = work_.uses(Mechanism::fragment_costs);          // otherwise fragments are forced
  const bool reads_few = reads_tables && plan_.variants->reads_extremes();  // its min() or max() comes from an index
  if (is_turn_of(Rank::totals) && select->totals && weighs_costs && !reads_few) return ByTotals{select->totals.get()};

  if (is_turn_of(Rank::fragments) && reads_tables && catalog_.workers() != nullptr) {
    const char* const better_way = select->first ? "the nodes find its first rows" : reads_few ? "it reads few rows" : nullptr;
    if (auto way = fragments(*select, weighs_costs ? better_way : nullptr)) return *std::move(way);
  }
  return ByRows{select->first.get()};
}

/// True once for each rank.
bool WayChooser::is_turn_of(Rank rank) { return std::exchange(considered_, std::max(considered_, rank)) < rank; }

Volatility WayChooser::volatility() const { return std::max(plan_.effects.volatility, stack_.statement().effects.volatility); }

/// nullptr: a read of the past must wait neither for leaders nor for the oracle.
const std::atomic<bool>* WayChooser::wait_flag() const {
  return txn_->only_reads() ? nullptr : &settings_.lock_limits.interrupted;
}

// Batches.

std::optional<InBatches> WayChooser::batches() {
  const std::optional<BatchMode> mode = batch_mode();
  if (!mode) return std::nullopt;
  const auto because = [this](std::string why) {
    if (log_ != nullptr) log_->unbatched = {std::move(why)};
    return std::nullopt;
  };
  const char* const obstacle = obstacle_to_batches(*mode);
  auto statistics = obstacle == nullptr || log_ != nullptr ? statistics_for_batches(*mode) : std::nullopt;
  if (!statistics) return std::nullopt;
  if (obstacle != nullptr) return because(obstacle);
  const VisibleRelations names = work_.optimizer().names();
  const optimize::Connection connection{work_.db(), work_.tables(), work_.optimizer().functions(), names};
  auto report = BatchPlan::of(plan_, connection, *std::move(statistics), mode == BatchMode::force)
                    .choose(connection, plan_, bound_.values, settings_.options.fragment_context);
  if (!report) return because(report.error());
  if (auto why = obstacle_to(**report, *mode)) return because(*std::move(why));
  return InBatches{*std::move(report)};
}

/// RN4. nullopt: batches are not worth a thought, nor a note in the log.
std::optional<BatchMode> WayChooser::batch_mode() const {
  const bool explains = log_ != nullptr;
  BatchMode mode = settings_.batch_mode();
  if (mode == BatchMode::automatic) {
    if (automatic_batch_mode() == BatchMode::off) return std::nullopt;
    if (!explains) mode = automatic_batch_mode();
  }
  if (mode == BatchMode::force) return mode;
  if (mode == BatchMode::off && !explains) return std::nullopt;
  const auto* const select = plan_.as<SelectPlan>();
  const auto examined = select != nullptr ? select->examined_max : std::nullopt;
  const bool is_long = examined >= optimize::long_read_rows || ((explains || !examined) && plan_.variants->has_long_reads());
  return is_long ? std::optional{mode} : std::nullopt;
}

/// nullopt: no table is known to be large, and batches are not forced.
std::optional<optimize::StatisticsByTable> WayChooser::statistics_for_batches(BatchMode mode) {
  if (mode == BatchMode::force) return plan_.variants->statistics();
  const auto& tables = plan_.variants->tables();
  if (!work_.uses(Mechanism::statistics) || catalog_.statistics().presumes_small(tables)) return std::nullopt;
  optimize::StatisticsByTable all;
  for (const Table* const table : tables)
    if (auto sampled = catalog_.statistics().of(*table, wait_flag())) all.emplace(table->id, std::move(sampled));
  const auto is_large = [](const auto& entry) { return entry.second->rows >= optimize::long_read_rows; };
  return std::ranges::any_of(all, is_large) ? std::optional{std::move(all)} : std::nullopt;
}

/// nullptr: only the query's plan can keep it from running in batches.
const char* WayChooser::obstacle_to_batches(BatchMode mode) {
  if (mode == BatchMode::off) return "they are turned off";
  if (!work_.uses(Mechanism::fragment_costs) && work_.uses(Mechanism::fragments)) return "fragments are forced";
  if (plan_.calls) return "it calls a stored function";
  if (volatility() != Volatility::stable) return "it calls a volatile function";
  if (locks_ != env::LockMode::none) return "it locks rows";
  if (stack_.frame().with != nullptr) return "its WITH changes rows";  // SN3
  if (plan_.variants->editable_tree() == nullptr) return "its text cannot be rewritten";
  return nullptr;
}

/// Says why a report that is planned cannot run now. nullopt: it can.
std::optional<std::string> WayChooser::obstacle_to(PreparedReport& report, BatchMode mode) {
  for (const Table* const table : report.scanned_tables()) {
    if (auto readable = work_.tables().check_readable(*table); !readable) return readable.error().message;
    if (txn_->reader().has_own(span_of_prefix(row_prefix(*table))) && DDB_KEEPS("RN1"))
      return "its transaction has unsent writes";
  }
  if (!catalog_.has_cluster_level(report::level_of_scan_programs, wait_flag() != nullptr))
    return "the cluster may have older nodes; see ddb-oracle upgrade";
  if (purpose_ == Purpose::explain) return std::nullopt;
  if (purpose_ == Purpose::cursor && std::ranges::any_of(report.planned().steps, &report::Step::streams))
    return "a cursor may not need all its rows";
  // SE14: the counts of operators, and whether they decline, may depend on hidden rows.
  if (log_ != nullptr && plan_.clearance.has_policies()) return "ANALYZE could reveal what a policy hides";
  if (const std::string* const why = mode == BatchMode::force ? nullptr : report.skip_run())
    return "an earlier run has declined: " + *why;  // RN3
  // A program's function may run the statement again while a cursor reads these outputs.
  if (report.query(report.planned().remainder).value()->is_busy()) return "another run of it is open";
  return std::nullopt;
}

// Fragments.

/// `better_way`: the reason to do without them, even if they can run; nullptr: there is none.
std::optional<InFragments> WayChooser::fragments(SelectPlan& select, const char* better_way) {
  if (log_ == nullptr && catalog_.workers()->count(!txn_->only_reads()) < 2) return std::nullopt;
  auto statistics = statistics_for_fragments();
  if (!statistics) return std::nullopt;
  const auto because = [this](std::string why) {
    if (log_ != nullptr) log_->unsplit = std::move(why);
    return std::nullopt;
  };
  if (const char* const obstacle = obstacle_to_fragments(*statistics)) return because(obstacle);
  if (better_way != nullptr) return because(better_way);
  if (select.fragments == nullptr || select.fragments->statistics() != *statistics)
    select.fragments = std::make_shared<FragmentPlan>(work_.db(), *statistics);
  const VisibleRelations names = work_.optimizer().names();
  auto split = select.fragments->choose({work_.db(), work_.tables(), work_.optimizer().functions(), names}, plan_, bound_.values,
                                        {.context = settings_.options.fragment_context,
                                         .sums_integers = settings_.options.tells_decimals,
                                         .weighs_costs = work_.uses(Mechanism::fragment_costs)});
  if (!split) return because(split.error());
  // The optimizer does not know the table of x IN t, nor those in parentheses, so nothing above has checked them.
  const auto is_checked = [&](const FragmentPlan::Select& one) {
    return std::ranges::all_of(one.split.tables, [&](uint64_t table) { return statistics->contains(table); });
  };
  if (!std::ranges::all_of((*split)->selects, is_checked)) return because("its text cannot be rewritten");
  return InFragments{*std::move(split), *std::move(statistics)};
}

/// nullopt: no table is known to be large, and fragments are not forced.
std::optional<optimize::StatisticsByTable> WayChooser::statistics_for_fragments() {
  optimize::StatisticsByTable all;
  bool is_large = !work_.uses(Mechanism::fragment_costs);
  for (const Table* const table : plan_.variants->tables()) {
    auto sampled = catalog_.statistics().of(*table, wait_flag());
    is_large |= sampled != nullptr && sampled->rows >= FragmentWorkers::rows_min;
    if (sampled != nullptr) all.emplace(table->id, std::move(sampled));
  }
  return is_large && !all.empty() ? std::optional{std::move(all)} : std::nullopt;
}

/// nullptr: nothing but the query's text can keep it from being split.
const char* WayChooser::obstacle_to_fragments(const optimize::StatisticsByTable& statistics) {
  const auto is_changed = [&](const Table* table) {
    const Bytes prefix = row_prefix(*table);
    return txn_->buffer().has_any({prefix, prefix_end(prefix)});
  };
  const auto& tables = plan_.variants->tables();
  if (!work_.uses(Mechanism::fragments)) return "they are turned off";
  if (catalog_.workers()->count(!txn_->only_reads()) < 2) return "fewer than two gateways or threads can run them";
  if (plan_.calls) return "it calls a stored function";
  if (volatility() == Volatility::effects) return "it calls a function with effects";  // FR3: set_config() would come too late
  if (plan_.reads_temporary) return "it reads a temporary table";
  if (locks_ != env::LockMode::none) return "it locks rows";
  if (txn_.draft() != nullptr || std::ranges::any_of(tables, is_changed)) return "its transaction has unsent writes";
  if (statistics.size() < tables.size()) return "a table has no statistics yet";
  if (plan_.variants->editable_tree() == nullptr) return "its text cannot be rewritten";
  return nullptr;
}

}  // namespace ddb::sql
