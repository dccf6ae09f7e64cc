#include "sql/session/route_explainer.hpp"

#include <algorithm>
#include <chrono>

#include "sql/execute/batch_runner.hpp"
#include "sql/execute/fragment_runner.hpp"
#include "sql/execute/way_chooser.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/read/as_of.hpp"
#include "sql/read/table_cache.hpp"
#include "sql/row/index_entries.hpp"

namespace ddb::sql {

namespace {

/// Of EXPLAIN QUERY PLAN's "SEARCH t VIRTUAL TABLE INDEX 3:primary key(id=?)": t, and primary key(id=?).
struct Detail {
  std::string name;
  std::string path;
};

std::optional<Detail> read_detail(std::string_view text) {
  constexpr std::string_view mark = " VIRTUAL TABLE INDEX ";
  const size_t at = text.find(mark);
  const size_t colon = at == text.npos ? at : text.find(':', at);
  if (colon == text.npos) return std::nullopt;
  std::string_view name = text.substr(0, at);
  name.remove_prefix(std::min(name.size(), name.find(' ') + 1));
  std::string_view path = text.substr(colon + 1);
  if (path.ends_with(" LEFT-JOIN")) path.remove_suffix(std::string_view{" LEFT-JOIN"}.size());
  return Detail{std::string{name}, std::string{PathLabel::parse(path).path}};
}

/// The table that goes by a name in the statement.
const Table* table_named(const ParsedStatement& s, const Schema& schema, const std::string& name) {
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!node.is(NodeKind::source) || !node[0].is_relation() || !same_name(s.name(node.token), name)) continue;
    if (const Table* const table = schema.find_table(s.name(node[0].token))) return table;
  }
  const DmlHead change = explained_head(s).dml;
  return schema.find_table(same_name(change.alias, name) ? change.table : name);
}

}  // namespace

SqlResult<RouteRows> RouteExplainer::analyze(const std::function<Executed()>& run) {
  RouteLog log;
  const auto start = std::chrono::steady_clock::now();
  const uint64_t trips_before = settings_.lock_limits.counts.round_trips;
  txn_.trace(&log);
  const auto done = run();
  txn_.trace(nullptr);
  if (!done) return std::unexpected(done.error());
  log.round_trips = settings_.lock_limits.counts.round_trips - trips_before;
  const std::chrono::duration<double, std::milli> time = std::chrono::steady_clock::now() - start;
  auto rows = analyzed_rows(kv_, work_.schema() ? *work_.schema() : *txn_.present_schema(), log, time.count());
  return rows ? SqlResult<RouteRows>{*std::move(rows)} : std::unexpected(to_sql_error(rows.error()));
}

SqlResult<RouteRows> RouteExplainer::predict(const Request& request) {
  const ParsedStatement s = parse_statement(request.sql);
  const auto clause = s.head.kind == StatementKind::select ? find_as_of(s) : std::nullopt;
  if (auto begun = block_.begin_statement(); !begun) return std::unexpected(begun.error());
  RouteLog log;
  log.dry = true;
  txn_.trace(&log);
  const auto done = run_dry({clause ? without(s, *clause) : std::string{request.sql}, request.parameters}, log);
  txn_.trace(nullptr);
  if (!block_.is_open()) control_.rollback();
  if (!done) return std::unexpected(done.error());
  auto rows = route_rows(kv_, *work_.schema(), log);
  return rows ? SqlResult<RouteRows>{*std::move(rows)} : std::unexpected(to_sql_error(rows.error()));
}

SqlResult<void> RouteExplainer::run_dry(const Request& request, RouteLog& log) {
  work_.tables().take_error();
  const auto bound = preparer_.bind(request);
  if (!bound) return std::unexpected(bound.error());
  WayChooser chooser{executor_.context(), *bound, env::LockMode::none, WayChooser::Purpose::explain, &log};
  Way way = chooser.next();
  if (const auto* const batches = std::get_if<InBatches>(&way))
    return BatchRunner::explain(*batches->report, log), SqlResult<void>{};
  if (const auto* const sums = std::get_if<ByTotals>(&way)) {
    const auto taken = executor_.queries().read_totals(*bound, *sums->totals);
    if (!taken || *taken) return taken ? SqlResult<void>{} : std::unexpected(taken.error());
    way = chooser.next();
  }
  if (const auto* const fragments = std::get_if<InFragments>(&way))
    FragmentRunner{executor_.context(), *bound, *fragments}.explain(log);
  const Plan& plan = *bound->plan;
  const Search* const search = plan.search();
  if (plan.changes() && search == nullptr) return {};  // what an INSERT would look up depends on what its SELECT finds
  if (auto done = stepper_.run(search != nullptr ? search->load : plan.main, *bound); !done) return done;
  return add_unread_tables(request, log);
}

/// Inner tables of joins, which no cursor has come to: any of their ranges may be asked.
SqlResult<void> RouteExplainer::add_unread_tables(const Request& request, RouteLog& log) {
  const auto bound = preparer_.bind({"EXPLAIN QUERY PLAN " + std::string{request.sql}, request.parameters});
  if (!bound) return std::unexpected(bound.error());
  OwnedRows rows;
  if (auto done = stepper_.finish(bound->plan->main, &rows); !done) return done;
  const ParsedStatement s = parse_statement(request.sql);
  for (const auto& row : rows) {
    const auto* text = row.size() > 3 ? std::get_if<std::string>(&row[3]) : nullptr;
    const auto detail = text == nullptr ? std::nullopt : read_detail(*text);
    const Table* table = detail ? table_named(s, *work_.schema(), detail->name) : nullptr;
    if (table == nullptr) continue;
    const auto read = [&](const RouteAccess& access) { return access.table == table->id && access.path == detail->path; };
    if (std::ranges::any_of(log.accesses, read)) continue;
    RouteAccess access{
        .table = table->id, .index = 0, .path = detail->path, .pushed = "keys of several outer rows at once", .spans = {}};
    for (const Index& index : table->indexes)
      if (detail->path.starts_with(index.name + "(")) access.index = index.id;
    const Bytes prefix = access.index == 0 ? row_prefix(*table) : index_prefix(*table, *table->index(access.index));
    access.spans.push_back({prefix, prefix_end(prefix)});
    log.accesses.push_back(std::move(access));
  }
  return {};
}

}  // namespace ddb::sql
