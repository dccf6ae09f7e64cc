#include "pg/query/bind/session_values.hpp"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/operators.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/bind/result_name.hpp"
#include "pg/query/bind/scope.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::pg::queries {

namespace {

Value keyword_value(Binder& binder, const Node& node) {
  Value out = resolve_implied(binder, result_name(node), {});
  out.kind.nullable = out.type() == oid::name;
  return cast(binder, out, {.type = out.type(), .modifier = static_cast<int32_t>(node["typmod"].number())});
}

/// Returns true if `other` names the column that the keyword would be taken for.
bool is_keyword_beside_namesake(const Node& keyword, const Node& other, Scope& scope) {
  if (!keyword.is("SQLValueFunction") || !other.is("ColumnRef")) return false;
  const std::string word = result_name(keyword);
  const Node& names = other.peek("fields");
  if (!sql::same_name(names.back().text(), word)) return false;
  const Column* const named = scope.find(names.at(names.size() - 2).text(), names.back().text(), other.offset());
  const Column* const taken = named != nullptr ? scope.find("", word, keyword.offset()) : nullptr;
  if (taken == nullptr) return false;
  const Value &a = named->value, &b = taken->value;  // a join has copies of the columns of its sides
  return named == taken || (a.op == Op::column && b.op == Op::column && a.source == b.source && a.name == b.name);
}

bool reads_column(std::string_view stored, std::string_view name) {
  const sql::ParsedStatement s = sql::parse_statement(stored);
  return s.tree().may_have(s.all(), [&](const sql::SyntaxNode& node) {
    return node.is(sql::NodeKind::column) && sql::same_name(s.name(node.token), name);
  });
}

}  // namespace

Value bind_session_value(Binder& binder, const Node& node, Scope& scope) {
  const std::string word = result_name(node);
  const Context& context = binder.context;
  // SQLite lets a column have such a name without quotes. In a policy the column would then decide who the user is.
  const bool is_policy = !context.alias_prefix.empty();
  if (!context.stored_sql.empty() && !is_policy) {
    // It means what it did when the view was created, for all clients, although its table may have got such a column since.
    auto column = scope.column("", word, node.offset());
    return column && reads_column(context.stored_sql, word) ? *std::move(column) : keyword_value(binder, node);
  }
  const bool is_strict = context.strictness.forbids(sql::Leniency::keyword_column);
  // A definition is read again without ddb.strict when what it uses is renamed, and the keyword would then find the column.
  const bool may_find = is_policy ? word == "user" : !is_strict || context.view || context.is_stored();
  auto column = may_find ? scope.column("", word, node.offset()) : std::nullopt;
  if (!column) return keyword_value(binder, node);
  if (is_policy)
    stop(SqlState::ambiguous_column, "user is ambiguous in a policy: write \"user\" for the column, or current_user",
         node.offset());
  if (!context.strictness.allows(sql::Leniency::keyword_column))
    stop(SqlState::ambiguous_column,
         fmt::format("{0} is ambiguous in a definition: write \"{0}\" for the column, or another word for the keyword", word),
         node.offset());
  return *std::move(column);
}

std::optional<Value> bind_keyword_beside_namesake(Binder& binder, const Node& node, Scope& scope) {
  const Node &left = node.peek("lexpr"), &right = node.peek("rexpr");
  if (!left.is("SQLValueFunction") && !right.is("SQLValueFunction")) return std::nullopt;
  // Release 0.5.0 would take the column in a policy, so there a bare `user` stays refused.
  if (!binder.context.alias_prefix.empty() || node["kind"].text() != "AEXPR_OP" ||
      !is_comparison(node.peek("name").back().text()))
    return std::nullopt;
  const bool is_left = is_keyword_beside_namesake(left, right, scope);
  if (!is_left && !is_keyword_beside_namesake(right, left, scope)) return std::nullopt;
  const auto operand = [&](const Node& side, bool is_keyword) {
    if (!is_keyword) return binder.expression(side, scope);
    side.skip();
    return keyword_value(binder, side);
  };
  Value first = operand(node["lexpr"], is_left);
  return apply_operator(binder, node["name"].back().text(), std::move(first), operand(node["rexpr"], !is_left), node.offset());
}

}  // namespace ddb::pg::queries
