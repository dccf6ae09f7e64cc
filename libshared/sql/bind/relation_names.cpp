#include "sql/bind/relation_names.hpp"

#include "sql/bind/scopes.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

std::vector<RelationName> relation_names(const ParsedStatement& s) {
  std::vector<RelationName> out;
  const auto schema_of = [&](size_t name) { return s.symbol(name - 1, ".") ? s.name(name - 2) : std::string{}; };
  const auto add = [&](size_t name, bool is_new = false) {
    if (s.is_name(name)) out.push_back({schema_of(name), name, is_new});
  };
  const auto add_qualifier = [&](size_t name) {
    const SyntaxNode* const source = source_named_at(s, name);
    if (source == nullptr && !same_name(s.name(name), s.head.dml.alias)) add(name);
    if (source != nullptr && source->token == SyntaxNode::no_token) out.push_back({schema_of(label_of(*source)), name});
  };
  const auto add_index = [&](size_t hint) {
    if (s.is(hint, "INDEXED")) add(hint + 2);
  };
  const Head& head = s.head;
  const size_t last = s.tokens.size() - 1;
  if (!head.name.empty()) add(head.name.last - 1, head.tag == "CREATE TABLE" || head.tag == "CREATE VIEW");
  if (!head.on_table.empty()) add(head.on_table.last - 1);
  if (!head.dml.target.empty() && head.kind != StatementKind::erase) add(head.dml.target.last - 1);
  if (head.pragma.assigns || (head.kind == StatementKind::analyze && last > 0)) add(s.symbol(last, ")") ? last - 1 : last);
  add_index(head.dml.indexed_clause.first);
  for (const SourceName source : sources_of(s)) add(source.name);
  for (size_t i = head.name.last; !head.name.empty() && i < last; ++i)
    if (s.is(i, "REFERENCES")) add(i + 1);  // a reserved word; the tree has no constraints
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (node.is(NodeKind::target) && head.dml.target.empty() && !s.is(node.parent->token, "DELETE")) add(node.token);
    if (node.is(NodeKind::common_table)) add(node.token);
    if (node.is(NodeKind::source)) add_index(node.token == SyntaxNode::no_token ? node[0].span.last : node.token + 1);
    if (node.is(NodeKind::table_call) && !node.children.empty() && node[0].children.empty() &&
        s.name(node.token).starts_with("pragma_"))
      if (node[0].token == node[0].span.first) add(node[0].token);
    if ((node.is(NodeKind::column) || node.is(NodeKind::star)) && node.span.last - node.span.first > 1)
      add_qualifier(node.span.last - 3);
  }
  return out;
}

}  // namespace ddb::sql
