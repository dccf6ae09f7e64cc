#include "sql/report/loops.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sql/read/read_plan.hpp"
#include "sql/read/read_table.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql::report {

namespace {

void add_loop(const Table& table, const ReadPlan& plan, TableLoops& loops) {
  const bool is_spread = table.group && table.group->tenant == 0;  // a program gets its rows bucket by bucket
  if (plan.reverse || plan.key_order || plan.narrowing || is_spread) loops.ascends = false;
  const auto& key = table.key_columns();
  const std::span parts{plan.path.parts};
  for (size_t i = 0; i < parts.size() && !std::ranges::equal(parts.subspan(i), key); ++i)
    if (!plan.fixed(i)) loops.sorted_by.insert(parts[i].column);

  std::vector<KeyColumn> order;
  for (size_t i = 0; i < parts.size(); ++i)
    if (!plan.fixed(i)) order.push_back(parts[i]);
  const bool is_cached = plan.path.kind == KeyPath::Kind::column;  // it is sorted only from its second use on
  if (is_cached && !order.empty()) loops.order.reset();
  if (is_cached || (plan.path.kind == KeyPath::Kind::index && !plan.point))
    for (const KeyColumn& part : key)
      if (std::ranges::count(parts, part) == 0) order.push_back(part);
  if (loops.order && loops.first == loops.last) loops.order = std::move(order);
  else if (loops.order != order || !order.empty()) loops.order.reset();
}

}  // namespace

Loops loops_of(const Query& query, ReadTables& tables) {
  constexpr int opcode = 1, cursor = 2, label = 5;  // columns of EXPLAIN
  std::vector<std::pair<const Table*, ReadPlan>> offered;
  tables.label_plans([&](const Table& table, const ReadPlan& plan) {
    offered.emplace_back(&table, plan);
    return std::to_string(offered.size());
  });
  const auto program =
      Query::prepare_declared(sqlite3_db_handle(query.get()), std::string{"EXPLAIN "} + sqlite3_sql(query.get()));
  tables.label_plans({});
  if (!program) return {};
  Loops all;
  std::set<int64_t> cursors;
  int status = program->step();
  for (; status == SQLITE_ROW; status = program->step()) {
    const auto number = static_cast<size_t>(program->text(opcode) == "VFilter" ? program->integer(label) : 0);
    if (number == 0 || number > offered.size()) continue;
    const auto& [table, plan] = offered[number - 1];
    TableLoops& loops = all.try_emplace(table->id, TableLoops{.first = cursors.size()}).first->second;
    loops.last = cursors.size();
    add_loop(*table, plan, loops);
    // The arms of an OR, and the unmatched rows of a right join, are read in turn.
    if (!cursors.insert(program->integer(cursor)).second) loops.ascends = false;
  }
  return status == SQLITE_DONE ? all : Loops{};
}

}  // namespace ddb::sql::report
