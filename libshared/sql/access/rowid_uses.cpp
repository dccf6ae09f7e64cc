#include "sql/access/rowid_uses.hpp"

#include <algorithm>

#include "sql/parse/lexer.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

RowidUses::RowidUses(const ParsedStatement& s, size_t name, const Table& table)
    : s_{s}, table_{table}, source_{*s.tree().at(name)->parent} {
  while (!reader_->is(NodeKind::select) && !reader_->is(NodeKind::change)) reader_ = reader_->parent;
  const TokenSpan scope = reader_->is(NodeKind::select) ? reader_->parent->span : reader_->span;  // with ORDER BY
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!table.has_rowid() || !node.is(NodeKind::column) || node.token < scope.first || node.token >= scope.last) continue;
    const std::string column = to_lower(s.name(node.token));
    if ((column != "rowid" && column != "_rowid_" && column != "oid") || table.find_column(column) != nullptr) continue;
    const size_t label = qualifier_of(node);
    if (label == SyntaxNode::no_token) is_qualified_ = false;
    if (label == SyntaxNode::no_token || same_name(s.name(label), s.name(label_of(source_)))) names_.insert(column);
  }
}

bool RowidUses::hide_from_stars(Replacements& changes) const {
  const SyntaxNode& from = *reader_->child(NodeKind::from);
  const bool is_select = reader_->is(NodeKind::select),
             is_alone = is_select && from.children.size() == 1 && source_.parent == &from;
  if (!is_alone && (!is_qualified_ || s_.tree().may_have(from.span, &SyntaxNode::is_natural))) return false;
  if (!is_select) return true;
  const std::string own = s_.name(label_of(source_));
  build::Subtrees list;
  for (const Column& column : table_.columns) list.push_back(build::result(build::column(own, column.name)));
  for (const SyntaxNode* const result : (*reader_)[0].children) {
    if (!result->is(NodeKind::star)) continue;
    const size_t label = qualifier_of(*result);
    if (label == SyntaxNode::no_token ? is_alone : same_name(s_.name(label), own)) changes.replace_by_list(*result, list);
    else if (label == SyntaxNode::no_token || source_.parent != &from) return false;  // it may be that of a join around the table
  }
  return true;
}

}  // namespace ddb::sql
