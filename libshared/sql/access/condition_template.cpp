#include "sql/access/condition_template.hpp"

#include <utility>

#include "sql/parse/node_search.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

ConditionTemplate::ConditionTemplate(StatementPtr query)
    : query_{std::move(query)}, condition_{(*(*query_->tree().root())[0].child(NodeKind::where))[0]} {
  const ParsedStatement& s = *query_;
  const std::string own = s.name(label_of((*(*s.tree().root())[0].child(NodeKind::from))[0]));
  for (const SyntaxNode* const node : nodes_within(s, condition_.span)) {
    const size_t label = node->is(NodeKind::source) ? node->token : qualifier_of(*node);
    if (label == SyntaxNode::no_token) continue;
    if (labels_.emplace_back(s.name(label)) == own) own_labels_.push_back(label);
  }
}

Subtree ConditionTemplate::with_alias(std::string_view alias) const {
  Replacements changes{*query_};
  for (const size_t label : own_labels_) changes.rename(label, alias);
  return changes.of(condition_);
}

}  // namespace ddb::sql
