#include "sql/access/condition_template.hpp"

#include <fmt/format.h>

#include <set>

#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

ConditionTemplate::ConditionTemplate(const ParsedStatement& condition, std::string_view alias) {
  std::set<size_t> tokens;
  for (const SyntaxNode& node : condition.tree().nodes())
    tokens.insert(node.is(NodeKind::source) ? node.token : qualifier_of(node));
  tokens.erase(SyntaxNode::no_token);
  size_t behind = 0;
  for (const size_t label : tokens) {
    labels_.push_back(condition.name(label));
    if (condition.at(label) != alias) continue;
    pieces_.emplace_back(condition.text.substr(behind, condition.tokens[label].offset - behind));
    behind = condition.tokens[label].end();
  }
  pieces_.emplace_back(condition.text.substr(behind));
}

std::string ConditionTemplate::with_alias(std::string_view alias) const { return fmt::format("{}", fmt::join(pieces_, alias)); }

}  // namespace ddb::sql
