#include "sql/condition/partial_index.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include "sql/bind/table_query.hpp"
#include "sql/condition/index_trees.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/index_descriptor.hpp"

namespace ddb::sql {

namespace {

std::optional<ConstraintOp> comparison(std::string_view symbol) {
  using enum ConstraintOp;
  static constexpr std::pair<std::string_view, ConstraintOp> all[] = {{"=", eq}, {"==", eq}, {"<>", ne}, {"!=", ne}, {"<", lt}, {"<=", le}, {">", gt}, {">=", ge}};
  const auto* const found = std::ranges::find(all, symbol, &std::pair<std::string_view, ConstraintOp>::first);
  return found == std::end(all) ? std::nullopt : std::optional{found->second};
}

std::optional<codec::Value> value_of(const ParsedStatement& s, TokenSpan span) {
  if (span.last == span.first + 1 && s.is(span.first, "TRUE")) return codec::Value{int64_t{1}};
  if (span.last == span.first + 1 && s.is(span.first, "FALSE")) return codec::Value{int64_t{0}};
  return literal(s, span, [](std::string_view text) { return std::strtod(std::string{text}.c_str(), nullptr); });
}

/// "c IS NULL", "c NOT NULL", "c > 5" and their like.
std::optional<PartialTerm> term_of(const TableScope& scope, const SyntaxNode& node) {
  const ParsedStatement& s = scope.s;
  const Column* column = node.is(NodeKind::binary) || node.is(NodeKind::null_test) ? scope.column(node[0]) : nullptr;
  if (column == nullptr) return std::nullopt;
  PartialTerm term{.op = s.is(node.token, "ISNULL") ? ConstraintOp::is_null : ConstraintOp::not_null, .column = column->id, .value = {}};
  if (node.is(NodeKind::null_test)) return term;
  const size_t at = node[1].span.first;
  const auto op = s.is(at - 1, "IS") ? ConstraintOp::is : s.is(at - 1, "NOT") ? ConstraintOp::is_not : comparison(s.at(at - 1));
  if (!op) return std::nullopt;
  term.op = *op;
  const bool is_truth = s.is(at, "TRUE") || s.is(at, "FALSE");
  if (is_truth && (term.op == ConstraintOp::is_not || scope.table.find_column(s.name(at)) != nullptr)) return std::nullopt;  // 2 IS TRUE, too
  auto value = value_of(s, node[1].span);
  if (!value) return std::nullopt;
  term.value = *std::move(value);
  if (codec::is_null(term.value) && term.op == ConstraintOp::is) term.op = ConstraintOp::is_null;
  if (codec::is_null(term.value) && term.op == ConstraintOp::is_not) term.op = ConstraintOp::not_null;
  return term;
}

/// A comparison that a NULL would fail.
bool wants_value(ConstraintOp op) { return op <= ConstraintOp::ge || op == ConstraintOp::not_null; }

bool says(sqlite3_index_info* info, int constraint, ConstraintOp op, const PartialTerm& term, const Table& table, bool casts) {
  if (term.op == ConstraintOp::not_null && wants_value(op)) return true;
  if (op != term.op) return false;
  if (op == ConstraintOp::is_null || table.column(term.column) == nullptr) return true;
  const Column* column = table.column(term.column);
  if (!same_name(sqlite3_vtab_collation(info, constraint), collation_name(column->collation))) return false;
  const bool is_number = std::holds_alternative<int64_t>(term.value) || std::holds_alternative<double>(term.value);
  if (casts && is_number && column->affinity < Affinity::numeric) return false;
  sqlite3_value* value = nullptr;  // of a literal; nobody knows those of parameters yet
  return sqlite3_vtab_rhs_value(info, constraint, &value) == SQLITE_OK && value != nullptr && to_owned(view_of(value)) == term.value;
}

/// Its entries hang on a generated column that ALTER TABLE may have added: STORED ones it cannot.
bool hangs_on_generated(const Table& table, const Index& index) {
  const auto is_virtual = [](const Column* column) { return column != nullptr && column->generated == Generated::virtual_; };
  const auto names_one = [&](const StatementPtr& s) {
    return s != nullptr && s->tree().may_have(s->all(), [&](const SyntaxNode& node) {
      return node.is(NodeKind::column) && is_virtual(table.find_column(s->name(node.token)));
    });
  };
  const IndexTrees& trees = trees_of(index);
  return std::ranges::any_of(index.columns, [&](const KeyColumn& part) { return is_virtual(table.column(part.column)); }) ||
         names_one(trees.where) || std::ranges::any_of(trees.keys, names_one);
}

}  // namespace

std::optional<std::vector<PartialTerm>> readable_where(const Table& table, const Index& index) {
  if (index.tokens != Tokens::none) return std::nullopt;  // its keys are not the values
  if (!can_evaluate(index)) return std::nullopt;
  if (!index.knows_generated && hangs_on_generated(table, index)) return std::nullopt;
  std::vector<PartialTerm> terms;
  if (index.where.empty()) return terms;
  const ParsedStatement& s = *trees_of(index).where;
  if (s.tree().root() == nullptr) return std::nullopt;
  const auto conditions = s.tree().root()->operands(NodeKind::conjunction);
  for (const SyntaxNode* const node : conditions)
    if (auto term = term_of({s, table, table.name}, *node)) terms.push_back(*std::move(term));
  if (terms.size() == conditions.size()) return terms;
  // The values of gin and its like may be too long for keys, and no query would want them in their order.
  if (const std::string& method = descriptor_of(index).words.method; !method.empty() && method != "hash") return std::nullopt;
  // The index of a default partition says WHERE 1, and must not cost or fail the rows of other partitions.
  if (std::ranges::contains(conditions, NodeKind::literal, &SyntaxNode::kind)) return std::nullopt;
  terms.push_back({.op = ConstraintOp::eq, .column = expression_column, .value = int64_t{1}});
  return terms;
}

std::vector<const SyntaxNode*> hidden_conditions(const Table& table, const Index& index) {
  const ParsedStatement& s = *trees_of(index).where;
  auto conditions = s.tree().root()->operands(NodeKind::conjunction);
  std::erase_if(conditions, [&](const SyntaxNode* node) { return term_of({s, table, table.name}, *node).has_value(); });
  return conditions;
}

std::optional<std::vector<int>> proof(const Table& table, const std::vector<PartialTerm>& terms, sqlite3_index_info* info, MisleadingForms forms) {
  std::vector<int> constraints;
  for (const PartialTerm& term : terms) {
    const auto proves = [&](int i) {
      const auto op = constraint_op(info->aConstraint[i].op);
      return op && tells(info, i, forms.outer_joins) && column_id(table, info->aConstraint[i].iColumn) == term.column && says(info, i, *op, term, table, forms.casts);
    };
    int i = 0;
    while (i < info->nConstraint && !proves(i)) ++i;
    if (i == info->nConstraint) return std::nullopt;
    constraints.push_back(i);
  }
  return constraints;
}

}  // namespace ddb::sql
