#include "pg/query/ahead.hpp"

#include "pg/parse/scan.hpp"
#include "pg/query/writers.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema/schema_part.hpp"
#include "sql/write/routines.hpp"

namespace ddb::pg::queries {

namespace {

bool has_subquery(const Node& node) { return node.is("SubLink") || std::ranges::any_of(node, has_subquery); }

void add_function_sources(const Node& source, std::set<const Node*>& out) {
  if (source.is("JoinExpr")) add_function_sources(source["larg"], out), add_function_sources(source["rarg"], out);
  if (!source.is("RangeFunction")) return;
  for (const Node& item : source["functions"]) out.insert(&item.at(0));
}

/// Those with one value that no CASE, COALESCE, AND or OR may pass by.
void add_certain_subqueries(const Node& node, std::set<const Node*>& out) {
  if (node.is("SubLink")) out.insert(&node);
  if (node.is("TypeCast") || node.is("NamedArgExpr")) add_certain_subqueries(node["arg"], out);
  if (node.is("A_Expr") && node["kind"].text() == "AEXPR_OP" && !node["lexpr"].is("RowExpr"))
    add_certain_subqueries(node["lexpr"], out), add_certain_subqueries(node["rexpr"], out);
  if (!node.is("FuncCall") || node["agg_filter"]) return;
  for (const Node& argument : node["args"]) add_certain_subqueries(argument, out);
}

bool has_definition(const Callee& callee) {
  const Tokens tokens = scan(callee.body);
  return std::ranges::any_of(tokens, [&](const Token& token) {
    const std::string word = sql::to_lower(std::string_view{callee.body}.substr(token.offset, token.size));
    for (const std::string_view verb : {"create", "alter", "drop", "truncate", "refresh", "comment", "grant", "revoke"})
      if (token.kind == sql::TokenKind::string ? word.contains(fmt::format("{} ", verb)) : word == verb) return true;
    return false;
  });
}

}  // namespace

CallPlan::CallPlan(Writers& all)
    : context_{all.context}, expressions_{all.expressions}, user_calls_{all.user_calls}, variables_{all.variables} {}

/// `runs_once`: the node is not computed for each row of a source. Of a call that takes columns only the first run is made so.
void CallPlan::add_marked_calls(const Node& node, bool runs_once) {
  if (node.is("FuncCall") && runs_once) marked_.emplace(&node, std::ssize(marked_) + 1);
  if (node.is("RangeFunction")) runs_once = true;
  const bool is_query = std::ranges::count(node, "limitOption", &Node::member) > 0;  // the sides of a UNION have no type
  if (is_query || node.is("UpdateStmt") || node.is("DeleteStmt"))
    runs_once = is_query && std::ranges::count(node, "fromClause", &Node::member) == 0;
  for (const Node& child : node)
    add_marked_calls(child, runs_once || child.member() == "limitCount" || child.member() == "limitOffset");
}

std::string CallPlan::mark_of(const Node& call, const Callee& callee, bool is_free) const {
  const auto found = marked_.find(&call);
  if (found == marked_.end() || callee.volatility != 'v' ||
      (!is_free && std::ranges::none_of(user_calls_.with_callees(callee), has_definition)))
    return {};
  return fmt::format("{}{} ", sql::once_mark, is_free ? found->second : -found->second);
}

void CallPlan::add_volatile_calls(const Node& node) {
  if (node.is("FuncCall"))
    for (Callee& callee : context_.routines(node["funcname"]))
      if (callee.volatility == 'v') volatile_calls_.push_back(std::move(callee));
  for (const Node& child : node) add_volatile_calls(child);
}

/// The parts of a condition that name no column. If one is false, PostgreSQL reads no source.
void CallPlan::add_gates(const Node& node, std::vector<Value>& gates) {
  if (node.is("BoolExpr") && node["boolop"].text() == "AND_EXPR") {
    for (const Node& part : node["args"]) add_gates(part, gates);
    return;
  }
  try {
    Scope none;
    const Value gate = expressions_.condition(node, none);
    if (draws(gate.sql)) return;
    gates.push_back(gate);
    if (has_subquery(node)) ahead_.insert(&node);
  } catch (const Refusal&) {
    return;  // it needs the sources
  }
}

std::string CallPlan::once_in_from(const Node& call, const std::string& sql) {
  if (!ahead_.contains(&call) || !sql.contains("pg_call(")) return fmt::format("(SELECT {})", sql);
  // Without the sources, a column would be taken for the argument of its name.
  const bool columns_win = variables_.current() != nullptr && variables_.current()->conflicts == Conflicts::use_column;
  if (*where_ && columns_win) return fmt::format("(SELECT {})", sql);
  std::vector<Value> gates;
  if (*where_) add_gates(*where_, gates);
  return gates.empty() ? fmt::format("pg_ahead({})", sql)
                       : fmt::format("pg_ahead(CASE WHEN {} THEN {} END)", connected(gates, Level::ands).sql, sql);
}

void CallPlan::plan_calls(const Node& statement) {
  add_volatile_calls(statement);
  if (volatile_calls_.empty() || statement.is("CallStmt")) return;
  const auto may_define = [](const Callee& one) { return has_definition(one) || sql::may_name(one.body, "execute"); };
  if (std::ranges::any_of(volatile_calls_,
                          [&](const Callee& one) { return std::ranges::any_of(user_calls_.with_callees(one), may_define); }))
    add_marked_calls(statement, true);
  const Node& node = statement.is("InsertStmt") ? statement["selectStmt"] : statement;
  const Node &sources = node[node.is("DeleteStmt") ? "usingClause" : "fromClause"], &where = node["whereClause"];
  where_ = &where;
  for (const Node& source : sources) add_function_sources(source, ahead_);
  if (sources || !node.is("SelectStmt")) return;
  if (has_subquery(where)) ahead_.insert(&where);
  for (size_t i = 0; !where && i < node["targetList"].size(); ++i)
    add_certain_subqueries(node["targetList"].at(i)["val"], ahead_);
}

Value CallPlan::ahead(Value value) const {
  if (value.sql.contains("pg_call(") || value.is_row()) return value;
  value = checked(std::move(value));
  value.kind.is_copy = true;
  return {.sql = fmt::format("pg_ahead({})", value.sql), .kind = std::move(value.kind)};
}

std::string CallPlan::unchanging(const sql::Table& table, std::string stored) const {
  const auto may_write = [&](const Callee& one) {
    return sql::may_name(one.body, place_of(context_.schema, table.name).name) || sql::may_name(one.body, "execute");
  };
  const auto leads_there = [&](const Callee& called) { return std::ranges::any_of(user_calls_.with_callees(called), may_write); };
  if (table.id < temporary_ids || std::ranges::none_of(volatile_calls_, leads_there)) return stored;
  return fmt::format("(WITH pg_copy AS MATERIALIZED (SELECT * FROM {}) SELECT * FROM pg_copy)", stored);
}

}  // namespace ddb::pg::queries
