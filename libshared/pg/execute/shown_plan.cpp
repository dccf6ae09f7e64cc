#include "pg/execute/shown_plan.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>

#include "codec/json.hpp"
#include "sql/parse/plan_loop.hpp"

namespace ddb::pg {

namespace {

using PlanRows = std::vector<std::vector<codec::Value>>;

/// A step of SQLite's plan, which tells of it only in words.
struct PlanStep {
  std::string detail;
  std::vector<size_t> children = {};  // places among all steps
};

/// The first one stands for the statement. A row has an id, that of its parent, nothing, and the words.
std::vector<PlanStep> steps_of(const PlanRows& rows) {
  std::vector<PlanStep> steps(1);
  std::map<int64_t, size_t> places;
  for (const auto& row : rows) {
    const auto* const detail = row.size() < 4 ? nullptr : std::get_if<std::string>(&row[3]);
    if (detail == nullptr || !std::holds_alternative<int64_t>(row[0]) || !std::holds_alternative<int64_t>(row[1])) continue;
    const auto parent = places.find(std::get<int64_t>(row[1]));
    steps[parent == places.end() ? 0 : parent->second].children.push_back(steps.size());
    places[std::get<int64_t>(row[0])] = steps.size();
    steps.push_back({*detail});
  }
  return steps;
}

/// Each step stands behind an arrow, below the one that it belongs to.
void add_lines(const std::vector<PlanStep>& steps, const PlanStep& parent, size_t depth, std::vector<std::string>& lines) {
  for (const size_t child : parent.children) {
    lines.push_back((depth == 0 ? "" : std::string(depth * 6 - 4, ' ') + "->  ") + steps[child].detail);
    add_lines(steps, steps[child], depth + 1, lines);
  }
}

/// A node of PostgreSQL's plans.
struct PlanNode {
  std::vector<std::pair<std::string, std::string>> members;  // the values are JSON
  std::vector<PlanNode> plans = {};

  static PlanNode of(std::string_view type) { return {{{"Node Type", codec::json_string(type)}}}; }
  void add(std::string name, std::string_view text) { members.emplace_back(std::move(name), codec::json_string(text)); }
  void adopt(PlanNode child, std::string_view relationship) {
    child.members.emplace(child.members.begin() + 1, "Parent Relationship", codec::json_string(relationship));
    plans.push_back(std::move(child));
  }

  std::string json(size_t indent) const {
    const std::string margin(indent + 2, ' ');
    std::vector<std::string> lines, children;
    for (const auto& [name, value] : members) lines.push_back(fmt::format("{}{}: {}", margin, codec::json_string(name), value));
    for (const PlanNode& plan : plans) children.push_back(margin + "  " + plan.json(indent + 4));
    if (!plans.empty()) lines.push_back(fmt::format("{0}\"Plans\": [\n{1}\n{0}]", margin, fmt::join(children, ",\n")));
    return fmt::format("{{\n{}\n{:{}}}}", fmt::join(lines, ",\n"), "", indent);
  }
};

bool is_loop(const PlanStep& step) {
  return step.detail.starts_with("SCAN ") || step.detail.starts_with("SEARCH ") || step.detail == "MULTI-INDEX OR";
}

PlanNode scan_node(std::string_view detail) {
  // In the order of PlanLoop::Kind.
  constexpr std::array types{"Seq Scan", "Index Scan", "Materialize", "Function Scan", "Values Scan", "Subquery Scan"};
  const auto loop = sql::PlanLoop::of(detail);
  PlanNode node = PlanNode::of(types.at(static_cast<size_t>(loop.kind)));
  node.add("Alias", loop.alias);
  if (!loop.index.empty()) node.add("Index Name", loop.index);
  if (!loop.keys.empty()) node.add("Index Cond", loop.keys);
  if (loop.rows) node.members.emplace_back("Plan Rows", fmt::to_string(*loop.rows));
  return node;
}

std::string_view node_type_of(std::string_view detail) {
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 9> by_words{{{"ORDER BY", "Sort"},
                                                                                          {"GROUP BY", "Aggregate"},
                                                                                          {"DISTINCT", "Unique"},
                                                                                          {"MULTI-INDEX OR", "BitmapOr"},
                                                                                          {"COMPOUND QUERY", "Append"},
                                                                                          {"MERGE (", "Merge Append"},
                                                                                          {"MATERIALIZE ", "Materialize"},
                                                                                          {"CO-ROUTINE ", "Subquery Scan"},
                                                                                          {"BATCHES", "Custom Scan"}}};
  const auto* const found = std::ranges::find_if(by_words, [&](const auto& one) { return detail.contains(one.first); });
  return found != by_words.end() ? found->second : "Result";
}

class PlanTree {
 public:
  explicit PlanTree(const std::vector<PlanStep>& steps) : steps_{steps} {}

  /// The loops of a SELECT are its joins from the outermost on, and a sort takes the rows of all steps before it.
  PlanNode below(const PlanStep& parent) const {
    std::optional<PlanNode> rows;
    std::vector<const PlanStep*> others;
    for (const size_t child : parent.children) {
      const PlanStep& step = steps_[child];
      const bool sorts = step.detail.starts_with("USE TEMP B-TREE");
      if (!is_loop(step) && !(sorts && rows)) others.push_back(&step);
      else rows = !rows ? node_of(step) : sorts ? sorted(*std::move(rows), step) : joined(*std::move(rows), step);
    }
    if (!rows && others.size() == 1) return node_of(*others.front());
    PlanNode out = rows ? *std::move(rows) : PlanNode::of("Result");
    for (const PlanStep* const step : others)
      out.adopt(node_of(*step), step->detail.starts_with("CORRELATED ") ? "SubPlan" : "InitPlan");
    return out;
  }

 private:
  PlanNode node_of(const PlanStep& step) const {
    PlanNode node = is_loop(step) && step.children.empty() ? scan_node(step.detail) : PlanNode::of(node_type_of(step.detail));
    node.add("Detail", step.detail);
    const auto is_of_select = [&](size_t child) { return is_loop(steps_[child]); };
    if (std::ranges::any_of(step.children, is_of_select)) node.adopt(below(step), "Outer");
    else
      for (const size_t child : step.children) node.adopt(node_of(steps_[child]), "Member");
    return node;
  }

  PlanNode sorted(PlanNode rows, const PlanStep& step) const {
    PlanNode node = node_of(step);
    node.adopt(std::move(rows), "Outer");
    return node;
  }

  PlanNode joined(PlanNode outer, const PlanStep& inner) const {
    PlanNode node = PlanNode::of("Nested Loop");
    node.add("Join Type", inner.detail.contains(" LEFT-JOIN") ? "Left" : "Inner");
    node.adopt(std::move(outer), "Outer");
    node.adopt(node_of(inner), "Inner");
    return node;
  }

  const std::vector<PlanStep>& steps_;
};

std::string json_of_figure(const codec::Value& value) {
  if (const auto* const text = std::get_if<std::string>(&value)) return codec::json_string(*text);
  if (const auto* const real = std::get_if<double>(&value)) return fmt::to_string(*real);
  return std::holds_alternative<int64_t>(value) ? fmt::to_string(std::get<int64_t>(value)) : "null";
}

/// The last row has the totals, and the others are below it.
std::string json_of_run(const std::vector<std::string>& names, const PlanRows& rows) {
  PlanNode total = PlanNode::of("Gather");
  std::string time = "null";
  for (const auto& row : rows) {
    PlanNode access = PlanNode::of("Custom Scan");
    PlanNode& node = &row == &rows.back() ? total : access;
    for (size_t i = 0; i < std::min(names.size(), row.size()); ++i) {
      if (codec::is_null(row[i])) continue;
      node.members.emplace_back(names[i], json_of_figure(row[i]));
      if (names[i] == "ms") time = node.members.back().second;
    }
    if (&node == &access) total.adopt(std::move(access), "Member");
  }
  return fmt::format("[\n  {{\n    \"Plan\": {},\n    \"Execution Time\": {}\n  }}\n]", total.json(4), time);
}

}  // namespace

sql::ColumnInfo plan_column(queries::PlanFormat format) {
  return {"QUERY PLAN", format == queries::PlanFormat::lines ? "text" : "json"};
}

Result<void> ShownPlan::columns(std::span<const sql::ColumnInfo> columns) {
  names_.clear();
  for (const sql::ColumnInfo& column : columns) names_.push_back(column.name);
  return {};
}

Result<void> ShownPlan::row(std::span<const sql::ValueView> values) {
  std::vector<codec::Value>& row = rows_.emplace_back();
  for (const sql::ValueView& value : values) row.push_back(codec::to_owned(value));
  return {};
}

Result<void> ShownPlan::send(sql::RowSink& to) const {
  std::vector<std::string> texts;
  if (format_ == queries::PlanFormat::json_of_run) texts.push_back(json_of_run(names_, rows_));
  else if (const auto steps = steps_of(rows_); format_ == queries::PlanFormat::lines) add_lines(steps, steps.front(), 0, texts);
  else texts.push_back(fmt::format("[\n  {{\n    \"Plan\": {}\n  }}\n]", PlanTree{steps}.below(steps.front()).json(4)));
  const sql::ColumnInfo column = plan_column(format_);
  auto sent = to.columns({&column, 1});
  for (size_t i = 0; sent && i < texts.size(); ++i) {
    const sql::ValueView value = std::string_view{texts[i]};
    sent = to.row({&value, 1});
  }
  return sent;
}

}  // namespace ddb::pg
