#include "sql/execute/fragment_runner.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "codec/crc.hpp"
#include "sql/read/route.hpp"
#include "sql/read/sort_keys.hpp"
#include "sql/row/index_entries.hpp"

namespace ddb::sql {

namespace {

RouteFragment route_of(const optimize::SplitSelect& split, size_t number, size_t count) {
  constexpr std::array returned{"where and groups", "where and first rows", "where"};
  const Column* const column = split.column.table->column(split.column.part.column);
  return {.table = split.column.table->name,
          .column = column != nullptr ? column->name : "rowid",
          .number = number + 1,
          .count = count,
          .pushed = returned.at(static_cast<size_t>(split.reduction))};
}

/// FR1: the condition of the interval that ends at cut `number`. It adds the values that it needs to `parameters`.
std::string interval_condition(const std::string& column, const std::vector<Value>& cuts, size_t number,
                               std::vector<Value>& parameters) {
  if (number > cuts.size()) return column + " IS NULL";
  const auto bound = [&](std::string_view comparison, const Value& cut) {
    parameters.push_back(cut);
    return fmt::format("{} {} ?{}", column, comparison, parameters.size());
  };
  if (number == 0) return bound("<", cuts.front());
  const std::string lower = bound(">=", cuts[number - 1]);
  return number == cuts.size() ? lower : lower + " AND " + bound("<", cuts[number]);
}

}  // namespace

uint32_t fragment_fingerprint(Workspace& work, const std::vector<uint64_t>& tables) {
  const Schema& schema = *work.schema();
  const auto connection = Query::prepare(work.db(), "SELECT sqlite_version() || ('a' LIKE 'A')");
  std::string facts = fmt::format("{} {}", schema.version, connection && connection->next() ? connection->text(0) : "");
  for (const uint64_t id : tables)
    if (const auto table = schema.tables.find(id); table != schema.tables.end())
      facts += fmt::format(" {} {} {}", id, table->second.rows, table->second.sql);
  return codec::crc32c(facts);
}

/// Two fragments for each worker let the fast ones make up for a slow one.
Result<std::vector<Value>> FragmentRunner::cut(const FragmentPlan::Select& select) {
  constexpr double ranges_max = 1024;
  const auto worthwhile = static_cast<size_t>(std::clamp(select.split.fragments_max, 2.0, ranges_max));
  CutLimits limits{.intervals = std::min(2 * workers_->count(false), worthwhile), .ranges_max = worthwhile};
  {
    const ResetGuard guard{select.bounds};
    stepper_.bind(select.bounds, bound_);
    if (const auto stepped = select.bounds.next(); !stepped) return std::unexpected(stepped.error());
    limits.lower = codec::to_owned(select.bounds.column(0));
    limits.upper = codec::to_owned(select.bounds.column(1));
  }
  auto cuts = cut_column(txn_.kv(), select.split.column, *statistics_.at(select.split.column.table->id), limits);
  if (cuts && cuts->empty()) return fail(Code::refused, "its key has too few values");
  return cuts;
}

Result<std::vector<Fragment>> FragmentRunner::fragments_of(const FragmentPlan::Select& select, Timestamp read_ts) {
  const auto cuts = cut(select);
  if (!cuts) return std::unexpected(cuts.error());
  const optimize::SplitSelect& split = select.split;
  const CutColumn& column = split.column;
  const FragmentContext* const context = settings_.options.fragment_context;
  QueryFragment query{.tables = split.tables,
                      .fingerprint = fragment_fingerprint(work_, split.tables),
                      .migration = settings_.migration,
                      .context = context != nullptr ? context->save() : Bytes{}};
  std::vector<Fragment> fragments;
  const auto add = [&](size_t number) {
    std::vector<Value> parameters;
    for (const ValueView& value : bound_.values) parameters.push_back(codec::to_owned(value));
    query.sql = split.before + interval_condition(split.reference, *cuts, number, parameters) + split.after;
    query.parameters = pack_values(parameters);
    Fragment& fragment = fragments.emplace_back(Fragment{read_ts, query});
    const size_t first_cut = column.part.descending ? number : number - 1;
    if (!column.prefix.empty())
      fragment.place = first_place(
          txn_.kv(), {first_cut < cuts->size() ? column.key_of((*cuts)[first_cut]) : column.prefix, prefix_end(column.prefix)});
  };
  // In the order of the key, in which an unsplit scan would return the rows.
  if (may_be_null(*column.table, column.part.column)) add(cuts->size() + 1);
  for (size_t number = 0; number <= cuts->size(); ++number) add(number);
  if (column.part.descending) std::ranges::reverse(fragments);
  return fragments;
}

Result<FragmentRunner::Outputs> FragmentRunner::run_all(Timestamp read_ts) {
  const auto check = [this] { return settings_.lock_limits.interrupted ? interruption() : Result<void>{}; };
  Outputs outputs;
  for (FragmentPlan::Select& select : split_->selects) {
    const auto fragments = fragments_of(select, read_ts);
    if (!fragments) return std::unexpected(fragments.error());
    outputs.push_back(std::make_shared<FragmentOutput>(fragments->size()));
    if (auto done = workers_->run(*fragments, *outputs.back(), check); !done) return std::unexpected(done.error());
    select.output.show(outputs.back());
  }
  return outputs;
}

SqlResult<std::optional<BoundPlan>> FragmentRunner::run() {
  RouteLog* const log = txn_.route_log();
  const Table* const driver = split_->selects.front().split.column.table;
  const auto read_ts = txn_->fix_snapshot(driver->group ? nullptr : driver);
  if (!read_ts) return errors_.of_store(read_ts.error());
  auto outputs = run_all(*read_ts);
  if (auto goes_on = progress_.check_interrupt(); !goes_on) return std::unexpected(goes_on.error());
  if (!outputs) {  // FR5
    if (log != nullptr) log->unsplit = outputs.error().message;
    return std::nullopt;
  }
  for (size_t i = 0; i < outputs->size(); ++i) {
    const optimize::SplitSelect& select = split_->selects[i].split;
    const auto parts = (*outputs)[i]->parts();
    for (size_t number = 0; FragmentOutput::Part & part : parts) {
      if (auto added = txn_->add_reads(select.tables, std::move(part.summary.reads)); !added)
        return errors_.of_store(added.error());
      settings_.lock_limits.counts.rows_examined += part.summary.rows_examined;
      if (log == nullptr) continue;
      log->fragments.push_back(route_of(select, number++, parts.size()));
      log->fragments.back().result = {part.gateway, part.pairs, part.bytes, part.summary.rows_examined};
    }
  }
  const auto kept = std::make_shared<std::pair<std::shared_ptr<FragmentPlan::Split>, Outputs>>(split_, *std::move(outputs));
  work_.optimizer().choose(split_->merge, {bound_.values});
  work_.tables().expect_other_values(true);
  work_.tables().reads_for_one_query(false);
  return BoundPlan{std::shared_ptr<Plan>{kept, &split_->merge}, bound_.values};
}

void FragmentRunner::explain(RouteLog& log) {
  for (const FragmentPlan::Select& select : split_->selects) {
    const auto fragments = fragments_of(select, {});
    if (!fragments) return log.fragments.clear(), void(log.unsplit = fragments.error().message);
    for (size_t number = 0; number < fragments->size(); ++number)
      log.fragments.push_back(route_of(select.split, number, fragments->size()));
  }
}

}  // namespace ddb::sql
