#include "sql/read/text_plan.hpp"

#include <sqlite3.h>

#include <algorithm>

namespace ddb::sql {

namespace {

using TextUse = TextPlan::Use;

/// In the costs of read_plan.cpp, where a whole table is a million.
constexpr double text_cost_of_scan = 1'000'000;
constexpr double text_cost_of_search = 200;
constexpr double text_cost_of_rowid = 12;
constexpr int64_t text_rows_of_search = 25;

/// LIKE ignores case, so it needs trigrams that do.
bool has_trigrams_for(const TextOptions& options, TextUse use) {
  const auto& words = options.tokenizer;
  return same_name(words.front(), "trigram") && (use == TextUse::glob || std::ranges::find(words, "1") == words.end());
}

std::optional<TextPlan::Argument> text_argument(const Table& table, int op, int column) {
  const int hidden = column - static_cast<int>(table.columns.size());
  const bool matches = op == SQLITE_INDEX_CONSTRAINT_MATCH || (op == SQLITE_INDEX_CONSTRAINT_EQ && hidden >= 0);
  if (op == SQLITE_INDEX_CONSTRAINT_LIMIT || op == SQLITE_INDEX_CONSTRAINT_OFFSET) return std::nullopt;
  if (matches && hidden == static_cast<int>(TextColumn::rank)) return {{TextUse::rank}};
  if (matches && column >= 0 && hidden <= static_cast<int>(TextColumn::itself))
    return {{TextUse::match, hidden < 0 ? column : -1}};
  if (column < 0) {
    if (op == SQLITE_INDEX_CONSTRAINT_EQ) return {{TextUse::rowid_equal}};
    if (op == SQLITE_INDEX_CONSTRAINT_GT || op == SQLITE_INDEX_CONSTRAINT_GE) return {{TextUse::rowid_lowest}};
    if (op == SQLITE_INDEX_CONSTRAINT_LT || op == SQLITE_INDEX_CONSTRAINT_LE) return {{TextUse::rowid_highest}};
    return std::nullopt;
  }
  const TextUse pattern = op == SQLITE_INDEX_CONSTRAINT_LIKE ? TextUse::like : TextUse::glob;
  const bool indexed = hidden < 0 && std::ranges::count(table.text->unindexed, static_cast<uint32_t>(column)) == 0;
  if ((op != SQLITE_INDEX_CONSTRAINT_LIKE && op != SQLITE_INDEX_CONSTRAINT_GLOB) || !indexed) return std::nullopt;
  return has_trigrams_for(*table.text, pattern) ? std::optional<TextPlan::Argument>{{pattern, column}} : std::nullopt;
}

bool plan_has(const TextPlan& plan, TextUse use) { return std::ranges::count(plan.arguments, use, &TextPlan::Argument::use) > 0; }

void take_text_order(const Table& table, sqlite3_index_info& info, TextPlan& plan) {
  if (info.nOrderBy != 1) return;
  const int column = info.aOrderBy[0].iColumn;
  const bool by_rank = column - std::ssize(table.columns) == static_cast<int>(TextColumn::rank) && plan_has(plan, TextUse::match);
  if (!by_rank && column >= 0) return;
  plan.order = by_rank ? TextPlan::Order::rank : TextPlan::Order::rowid;
  plan.descending = info.aOrderBy[0].desc != 0;
  info.orderByConsumed = 1;
}

}  // namespace

std::optional<TextPlan> plan_text(const Table& table, sqlite3_index_info& info) {
  TextPlan plan;
  for (int i = 0; i < info.nConstraint; ++i) {
    const auto argument = text_argument(table, info.aConstraint[i].op, info.aConstraint[i].iColumn);
    if (!argument) continue;
    const bool only_ours = argument->use == TextUse::match || argument->use == TextUse::rank;
    if (info.aConstraint[i].usable == 0 && only_ours) return std::nullopt;
    if (info.aConstraint[i].usable == 0) continue;
    plan.arguments.push_back(*argument);
    info.aConstraintUsage[i] = {.argvIndex = static_cast<int>(plan.arguments.size()), .omit = only_ours};
  }
  take_text_order(table, info, plan);
  const bool searches = plan_has(plan, TextUse::match) || plan_has(plan, TextUse::like) || plan_has(plan, TextUse::glob);
  const bool one = plan_has(plan, TextUse::rowid_equal);
  const double share = (plan_has(plan, TextUse::rowid_lowest) ? 0.25 : 1) * (plan_has(plan, TextUse::rowid_highest) ? 0.25 : 1);
  // A search for each outer row costs nearly as much as the one search that finds them all.
  info.estimatedCost = searches ? text_cost_of_search * (one ? 0.9 : 1) : one ? text_cost_of_rowid : text_cost_of_scan * share;
  info.estimatedRows = one ? 1 : searches ? text_rows_of_search : static_cast<int64_t>(info.estimatedCost);
  plan.text = (searches ? table.indexes.front().name + "(MATCH ?" : "primary key(") + (!one       ? ")"
                                                                                       : searches ? " AND rowid=?)"
                                                                                                  : "rowid=?)");
  if (plan.order == TextPlan::Order::rank) plan.text += " by rank";
  if (plan.descending) plan.text += " down";
  return plan;
}

}  // namespace ddb::sql
