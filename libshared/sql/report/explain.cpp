#include "sql/report/explain.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>

#include "sql/report/table_scan.hpp"

namespace ddb::sql::report {

namespace {

struct OperatorName {
  std::string operator()(const Scan& scan) const { return "scan " + scan.table->name; }
  std::string operator()(const Subquery&) const { return "subquery by rows"; }
  std::string operator()(const Filter&) const { return "filter"; }
  std::string operator()(const Project&) const { return "project"; }
  std::string operator()(const Aggregate& aggregate) const { return aggregate.calls.empty() ? "distinct" : "aggregate"; }
  std::string operator()(const Append&) const { return "append"; }
  std::string operator()(const OrderCheck&) const { return "check for ties"; }
  std::string operator()(const TopN& top) const { return top.count.value ? "sort" : "top N"; }
  std::string operator()(const Join& join) const {
    constexpr std::array kinds{"inner", "left", "semi", "anti", "mark"};
    return fmt::format("{} hash join, builds {}", kinds.at(std::to_underlying(join.kind)), join.builds_left ? "first" : "second");
  }
};

std::string work_of_nodes(const Operator& input, const Operator* consumer) {
  const auto* const scan = std::get_if<Scan>(&input.action);
  if (scan == nullptr) return {};
  std::vector<std::string> parts;
  if (!scan->bounds.equal.empty() || scan->bounds.lower || scan->bounds.upper) parts.emplace_back("key range");
  if (!scan->conditions.empty()) parts.emplace_back("where");
  if (!scan->key_filters.empty()) parts.emplace_back("key filter");
  parts.push_back(consumer != nullptr && runs_in_nodes(*consumer, input) ? std::visit(OperatorName{}, consumer->action)
                                                                         : "columns");
  return fmt::format("{}", fmt::join(parts, ", "));
}

void explain_operator(const Operator& one, const Operator* consumer, size_t depth, const RowCounts& counts, RouteLog& log) {
  const auto counted = counts.find(&one);
  log.batches.push_back({.depth = depth,
                         .name = std::visit(OperatorName{}, one.action),
                         .pushed = work_of_nodes(one, consumer),
                         .estimate = static_cast<uint64_t>(std::clamp(one.rows, 1.0, 1e18)),
                         .rows = counted != counts.end() ? counted->second : 0});
  for (const Operator& input : one.inputs) explain_operator(input, &one, depth + 1, counts, log);
}

}  // namespace

void explain(const Report& report, const RowCounts& counts, RouteLog& log) {
  log.batches.clear();
  for (const Step& step : report.steps) {
    explain_operator(step.root, nullptr, 0, counts, log);
    for (const Operator& check : step.checks) {
      const size_t root = log.batches.size();
      explain_operator(check, nullptr, 0, counts, log);
      log.batches[root].name = "check for errors";
    }
  }
  log.unbatched = report.refusals;
}

}  // namespace ddb::sql::report
