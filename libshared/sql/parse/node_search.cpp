#include "sql/parse/node_search.hpp"

#include <algorithm>

#include "sql/parse/possible_names.hpp"

namespace ddb::sql {

namespace {

/// Empty: none is known that all such nodes have.
std::string_view necessary_word(NodeKind kind) {
  switch (kind) {
    case NodeKind::select: return "SELECT";
    case NodeKind::with: return "WITH";
    case NodeKind::on: return "ON";
    case NodeKind::where: return "WHERE";
    case NodeKind::limit: return "LIMIT";
    case NodeKind::cast: return "CAST";
    case NodeKind::exists: return "EXISTS";
    case NodeKind::collate: return "COLLATE";
    case NodeKind::conjunction: return "AND";
    case NodeKind::disjunction: return "OR";
    default: return {};
  }
}

}  // namespace

std::vector<const SyntaxNode*> nodes_within(const ParsedStatement& s, TokenSpan span) {
  std::vector<const SyntaxNode*> out;
  (void)s.tree().may_have(span, [&](const SyntaxNode& node) { return out.push_back(&node), false; });
  return out;
}

std::vector<const SyntaxNode*> nodes_outside_subqueries(const ParsedStatement& s, TokenSpan span) {
  std::vector<const SyntaxNode*> out;
  for (const SyntaxNode* const node : nodes_within(s, span)) {
    if (node->is(NodeKind::subquery) || node->is(NodeKind::common_table))
      while (!out.empty() && out.back()->span.first > node->span.first) out.pop_back();
    out.push_back(node);
  }
  return out;
}

std::vector<const SyntaxNode*> find_nodes(const SyntaxNode& node, NodeKind kind, bool enters_subqueries) {
  std::vector<const SyntaxNode*> found, open{&node};
  while (!open.empty()) {
    const SyntaxNode* const next = open.back();
    open.pop_back();
    if (next->is(kind)) found.push_back(next);
    if (enters_subqueries || !next->is(NodeKind::subquery))
      open.insert(open.end(), next->children.rbegin(), next->children.rend());
  }
  return found;
}

bool has_node(const ParsedStatement& s, const SyntaxNode* node, NodeKind kind) {
  return node != nullptr && s.tree().may_have(node->span, [&](const SyntaxNode& one) { return one.is(kind); });
}

bool is_call_of(const ParsedStatement& s, const SyntaxNode& node, std::initializer_list<std::string_view> names) {
  return node.is(NodeKind::call) && s.is_any(node.token, names) && std::ranges::all_of(node.children, &SyntaxNode::is_expression);
}

const SyntaxNode& without_collation(const SyntaxNode& expression) {
  const SyntaxNode& inner = expression.unwrapped();
  return inner.is(NodeKind::collate) ? without_collation(inner[0]) : inner;
}

bool may_have(const ParsedStatement& s, TokenSpan span, NodeKind kind) {
  const std::string_view word = necessary_word(kind);
  return (word.empty() || s.contains(span, word)) &&
         s.tree().may_have(span, [&](const SyntaxNode& node) { return node.is(kind); });
}

bool may_have_outer_join(const ParsedStatement& s) {
  return s.contains(s.all(), "JOIN") &&
         s.tree().may_have(s.all(), [](const SyntaxNode& node) { return node.keeps_left || node.keeps_right; });
}

std::vector<size_t> calls_within(const ParsedStatement& s, TokenSpan span) {
  std::vector<size_t> out;
  for (size_t i = span.first; i < span.last; ++i) {
    const bool may_be_operator = s.is_any(i, {"LIKE", "GLOB", "REGEXP", "MATCH"});
    if (!may_be_operator && !(s.symbol(i + 1, "(") && s.is_identifier(i))) continue;
    const SyntaxNode* const node = s.tree().at(i);
    if (node == nullptr || (node->token == i && (node->is(NodeKind::call) || node->is(NodeKind::table_call) ||
                                                 (may_be_operator && node->is(NodeKind::binary)))))
      out.push_back(i);
  }
  return out;
}

std::vector<size_t> relations_within(const ParsedStatement& s, TokenSpan span) {
  std::vector<size_t> out;
  for (size_t i = span.first; i < span.last; ++i) {
    if (!s.is_name(i) || s.symbol(i + 1, ".")) continue;
    const SyntaxNode* const node = s.tree().at(i);
    if (node == nullptr || node->is_relation() || node->is(NodeKind::target)) out.push_back(i);
  }
  return out;
}

bool may_call(const ParsedStatement& s, std::string_view function) {
  const auto is_it = [&](size_t token) { return s.is(token, function); };
  return s.contains(s.all(), function) &&
         (std::ranges::any_of(calls_within(s, s.all()), is_it) || std::ranges::any_of(relations_within(s, s.all()), is_it));
}

bool changes_table(std::string_view sql, std::string_view table) {
  const size_t rare = table.contains('_') ? table.find('_') : 0;  // a search from a letter stops more often
  return may_name(sql, table.substr(rare)) && equal_nocase(parse_statement(sql).head.dml.table, table);
}

bool is_descending(const ParsedStatement& s, const SyntaxNode& term) { return s.is(term[0].span.last, "DESC"); }

bool has_nulls_last(const ParsedStatement& s, const SyntaxNode& term) {
  return term.span.last >= term[0].span.last + 2 ? s.is(term.span.last - 1, "LAST") : is_descending(s, term);
}

std::string normal_spelling(const ParsedStatement& s, TokenSpan span,
                            const std::function<std::string(const SyntaxNode&)>& column_text) {
  std::string out;
  for (size_t i = span.first; i < span.last; out += ' ') {
    const SyntaxNode* const node = s.tree().at(i);
    const bool is_column = node != nullptr && node->is(NodeKind::column);
    out += is_column ? column_text(*node) : s.is_identifier(i) ? to_lower(s.name(i)) : std::string{s.at(i)};
    i = is_column ? node->span.last : i + 1;
  }
  return out;
}

std::string without_values(std::string_view sql) {
  std::string out;
  out.reserve(sql.size());
  Lexer lexer{sql};
  for (Token token = lexer.next(); token.kind != TokenKind::end && token.kind != TokenKind::semicolon; token = lexer.next())
    if (token.kind == TokenKind::word || token.kind == TokenKind::quoted) out.append(sql, token.offset, token.size) += ' ';
  return out;
}

}  // namespace ddb::sql
