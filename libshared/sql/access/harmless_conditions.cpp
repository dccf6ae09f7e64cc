#include "sql/access/harmless_conditions.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/tree/pattern.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

namespace {

bool is_given_value(const ParsedStatement& s, size_t token) {
  const TokenKind kind = token < s.tokens.size() ? s.tokens[token].kind : TokenKind::end;
  return kind == TokenKind::integer || kind == TokenKind::real || kind == TokenKind::blob || kind == TokenKind::parameter ||
         kind == TokenKind::string;
}

bool is_comparing(const ParsedStatement& s, size_t token) { return s.is_any(token, {"=", "<>", "<", "<=", ">", ">="}); }

}  // namespace

/// One that is not true if a column in it is NULL, so that it also holds for the inner side of an outer join.
struct HarmlessConditions::Comparison {
  std::vector<size_t> labels = {};  // tokens before the dots of its columns
  std::vector<const SyntaxNode*> casts = {};
};

HarmlessConditions::HarmlessConditions(const ParsedStatement& s, std::vector<Source> tables,
                                       std::function<bool(std::string_view)> is_cast)
    : s_{s}, tables_{std::move(tables)}, is_cast_{std::move(is_cast)} {
  std::map<std::string, size_t> uses;
  const DmlHead change = explained_head(s).dml;
  ++uses[to_lower(change.alias.empty() ? change.table : change.alias)];
  for (const SyntaxNode& node : s.tree().nodes())
    if (node.is(NodeKind::source)) ++uses[to_lower(s.name(label_of(node)))];
  for (const Source& table : tables_)
    if (std::string label = to_lower(s.name(table.alias)); uses[label] == 1) labels_.emplace(std::move(label), table.alias);
}

bool HarmlessConditions::surround(const Source& source) const {
  const SyntaxNode* const query = s_.tree().root();
  if (query == nullptr || !query->is(NodeKind::query) || (*query)[0].child(NodeKind::from) == nullptr) return false;
  const SyntaxNode& select = (*query)[0];
  const auto is_arm = [](const SyntaxNode* one) { return one->is(NodeKind::select) || one->is(NodeKind::values); };
  if (select.child(NodeKind::having) != nullptr || std::ranges::count_if(query->children, is_arm) > 1) return false;
  const size_t from = select[1].span.first, end = std::max(select[1].span.last, select.span_of(NodeKind::where).last);
  if (source.name < from || source.name >= end) return false;
  return !s_.tree().may_have({from, end}, [&](const SyntaxNode& node) { return !is_harmless(node, select[0]); });
}

/// Of the node itself, whatever its children are.
bool HarmlessConditions::is_harmless(const SyntaxNode& node, const SyntaxNode& results) const {
  // A name without a table may stand for a result, and to SQLite TRUE and FALSE are names first.
  const auto is_its_alias = [&](const SyntaxNode* result) { return same_name(s_.name(result->token), s_.name(node.token)); };
  switch (node.kind) {
    case NodeKind::column: return qualifier_of(node) != SyntaxNode::no_token;
    case NodeKind::literal:
      return is_given_value(s_, node.token) ||
             (s_.is_any(node.token, {"NULL", "TRUE", "FALSE"}) && std::ranges::none_of(results.children, is_its_alias));
    case NodeKind::table: return std::ranges::count(tables_, node.token, &Source::name) > 0;
    case NodeKind::source: return node[0].is(NodeKind::table) || node.token == SyntaxNode::no_token;
    case NodeKind::join: return !node.keeps_right && !node.is_natural;
    case NodeKind::unary:
    case NodeKind::binary: return is_comparing(s_, node.token) || s_.is_any(node.token, {"-", "NOT", "IS"});
    case NodeKind::from:
    case NodeKind::nested_join:
    case NodeKind::on:
    case NodeKind::where:
    case NodeKind::parentheses:
    case NodeKind::row:
    case NodeKind::collate:
    case NodeKind::null_test:
    case NodeKind::between:
    case NodeKind::in:
    case NodeKind::conjunction:
    case NodeKind::disjunction: return true;
    default: return false;
  }
}

build::Subtrees HarmlessConditions::of_source(const Source& source, std::string_view alias) const {
  const SyntaxNode* const table = s_.tree().at(source.name);
  if (table == nullptr || !table->parent->is(NodeKind::source)) return {};
  const SyntaxNode& reader = *table->parent->parent->parent;
  const TokenSpan where = reader.span_of(NodeKind::where);
  const SyntaxNode* statement = reader.is(NodeKind::select) ? reader.parent : &reader;
  if (statement->parent != nullptr && statement->parent->is(NodeKind::change)) statement = statement->parent;
  return chosen(source, alias, where, {statement->span.first, where.first});
}

build::Subtrees HarmlessConditions::of_target(const Source& target, TokenSpan where) const {
  return chosen(target, s_.name(target.alias), where, {});
}

/// `beside`: where the tables are that they may not name.
build::Subtrees HarmlessConditions::chosen(const Source& source, std::string_view alias, TokenSpan where,
                                           TokenSpan beside) const {
  const auto is_own = [&](size_t label) { return same_name(s_.name(label), s_.name(source.alias)); };
  const auto is_stored = [&](size_t label) {
    const auto table = labels_.find(to_lower(s_.name(label)));
    return is_own(label) || (table != labels_.end() && (table->second < beside.first || table->second >= beside.last));
  };
  const SyntaxNode* const condition = s_.tree().expression(where);
  if (condition == nullptr) return {};
  build::Subtrees out;
  for (const SyntaxNode* const term : condition->operands(NodeKind::conjunction)) {
    Comparison one;
    if (!is_comparison(*term, one) || std::ranges::none_of(one.labels, is_own) || !std::ranges::all_of(one.labels, is_stored))
      continue;
    // SQLite tests a constant before it reads any row, so no row decides whether a cast fails.
    for (const SyntaxNode* const cast : one.casts) out.push_back(build::fill<"typeof(_1) <> ''">(Subtree{s_, *cast}));
    Replacements changes{s_};
    for (const size_t label : one.labels)
      if (s_.name(label) != alias && is_own(label)) changes.rename(label, alias);
    out.push_back(changes.of(*term));
  }
  return out;
}

bool HarmlessConditions::is_comparison(const SyntaxNode& term, Comparison& out) const {
  const auto takes_all = [&](const SyntaxNode& list) {
    return std::ranges::all_of(list.children, [&](const SyntaxNode* one) { return takes_operand(*one, out); });
  };
  if (term.is(NodeKind::binary)) return is_comparing(s_, term.token) && takes_all(term);
  if (term.is(NodeKind::between)) return !term.is_negated() && takes_all(term);
  if (!term.is(NodeKind::in) || term.is_negated() || !term[1].is(NodeKind::row) || !takes_operand(term[0], out)) return false;
  const size_t columns = out.labels.size();
  return takes_all(term[1]) && out.labels.size() == columns;
}

bool HarmlessConditions::takes_operand(const SyntaxNode& node, Comparison& out) const {
  const auto is_given = [&](const SyntaxNode& one) { return one.is(NodeKind::literal) && is_given_value(s_, one.token); };
  if (node.is(NodeKind::collate)) return takes_operand(node[0], out);
  if (node.is(NodeKind::unary)) return s_.symbol(node.token, "-") && is_given(node[0]);
  if (node.is(NodeKind::column) && node.token == node.span.first + 2) {
    out.labels.push_back(node.span.first);
    return s_.is_identifier(node.span.first) && s_.is_identifier(node.token);
  }
  if (!node.is(NodeKind::call)) return is_given(node);
  out.casts.push_back(&node);
  return !node.children.empty() && std::ranges::all_of(node.children, [&](const SyntaxNode* one) { return is_given(*one); }) &&
         is_cast_(s_.at(node.token));
}

}  // namespace ddb::sql
