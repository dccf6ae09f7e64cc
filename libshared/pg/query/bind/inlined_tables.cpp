#include "pg/query/bind/inlined_tables.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/declared_types.hpp"
#include "pg/query/bind/results.hpp"
#include "pg/query/bind/variables.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/execute/restore.hpp"

namespace ddb::pg::queries {

namespace {

constexpr size_t inlining_depth_max = 3;  // each body adds two levels to the stack of SQLite's parser

bool may_inline_table(const Binder& binder, const Value& call) {
  const Context& context = binder.context;
  const Callee& callee = *call.callee;
  // A definition would keep the body of today.
  if (!context.query_of_body || context.view || context.is_stored() || context.resolutions != nullptr || binder.in_definition)
    return false;
  if (callee.language != "sql" || !callee.rows || callee.volatility == 'v' || callee.strict || callee.definer ||
      callee.restricted || !callee.settings.empty())
    return false;
  if (binder.inlining.size() >= inlining_depth_max || std::ranges::contains(binder.inlining, callee.stored_name())) return false;
  const auto may_repeat = [](const Value& argument) {
    return !argument.varies() && !is_record(argument.type()) && !argument.has(Trait::subquery) &&
           !argument.has(Trait::aggregate) && !argument.has(Trait::window) && !argument.has(Trait::row_call);
  };
  return std::ranges::all_of(call.operands, may_repeat);
}

bool locks_rows_anywhere(const Node& node) {
  return node.peek("lockingClause") || std::ranges::any_of(node, locks_rows_anywhere);
}

/// An aggregate of nothing but columns of an outer query belongs to that query, and an argument may be such a column.
bool aggregates_argument(const Select& body, const Value& call) {
  std::set<SourceId> outer;
  const auto note = [&](const Value& value) { return value.op != Op::column || (outer.insert(value.source), false); };
  for (const Value& argument : call.operands) walk(argument, {.value = note});
  bool found = false;
  const auto is_outer = [&](const Value& value) { return !(found |= value.op == Op::column && outer.contains(value.source)); };
  const auto look_into = [&](const Value& value) {
    if (value.own.has(Trait::aggregate)) walk(value, {.value = is_outer});
    return !found;
  };
  if (!outer.empty()) walk(body, {.value = look_into});
  return found;
}

/// It sees its arguments, but no column, variable or part of WITH of the statement. nullopt: it would mean something else there.
std::optional<Select> bound_body(Binder& binder, const Value& call, const Node& body) {
  const Callee& callee = *call.callee;
  std::vector<std::pair<std::string, Value>> named;
  for (size_t i = 0; i < call.operands.size(); ++i) named.emplace_back(callee.arguments[i].name, as_argument(call.operands[i]));
  GivenValues arguments{place_of(binder.context.schema, callee.name).name, std::move(named)};
  arguments.conflicts = Conflicts::use_column, arguments.is_bound = false;
  std::vector<std::string> inlining = binder.inlining;
  inlining.push_back(callee.stored_name());
  const sql::Restore within{binder.inlining, std::move(inlining)};
  const sql::Restore<Variables*> variables{binder.variables, &arguments};
  const sql::Restore commons{binder.commons, {}};
  Select rows = binder.query(body, nullptr);
  const Effects effects = effects_of(rows);
  if (!body.unread().empty() || effects.varies() || effects.has(Trait::write) || effects.has(Trait::view_lock)) return {};
  if (aggregates_argument(rows, call)) return {};
  resolve_results(binder, rows);
  return rows;
}

/// nullopt: the results are not one for each column, and so the call has to take them apart or to refuse them.
std::optional<Select> with_declared_columns(Binder& binder, Select rows, std::span<const Column> columns) {
  const auto fits = [](const Target& target, const Column& column) {
    return !is_record(target.value.type()) && is_assignable(target.value.type(), column.value.type());
  };
  if (rows.is_open() || !std::ranges::equal(rows.targets, columns, fits)) return std::nullopt;
  Select out = wrapped(binder, std::move(rows));
  for (size_t i = 0; i < columns.size(); ++i) {
    Kind declared = columns[i].value.kind;
    declared.exact |= declared.type == oid::numeric && out.targets[i].value.kind.exact;  // 1.50 keeps its zero
    Value value = assigned(binder, std::move(out.targets[i].value), declared);
    copy_collation(value.kind, declared);
    value.kind.table = 0, value.kind.modifier = declared.modifier;
    out.targets[i] = {columns[i].name, std::move(value)};
  }
  return out;
}

}  // namespace

std::optional<Select> inlined_table(Binder& binder, const Value& call, std::span<const Column> columns) {
  if (call.op != Op::user_call || !may_inline_table(binder, call)) return std::nullopt;
  // The names in BEGIN ATOMIC were resolved when it was stored, and so may mean others than the search path finds.
  const auto definition = kept_tree(call.callee->definition);
  if (definition == nullptr || (definition->root().peek("sql_body") && !binder.context.path.empty())) return std::nullopt;
  const auto tree = binder.context.query_of_body(*call.callee);
  if (tree == nullptr || !tree->root().is("SelectStmt") || locks_rows_anywhere(tree->root())) return std::nullopt;
  try {
    auto rows = bound_body(binder, call, tree->root());
    return rows ? with_declared_columns(binder, *std::move(rows), columns) : std::nullopt;
  } catch (const Refusal&) {  // the call reports it, if it happens
    return std::nullopt;
  }
}

}  // namespace ddb::pg::queries
