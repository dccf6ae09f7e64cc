#include "sql/tree/pattern.hpp"

#include "base/assert.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql::build {

namespace {

void fill_list(const SyntaxNode& hole, Subtrees items, Replacements& changes) {
  if (!hole.parent->is(NodeKind::result)) return changes.replace_by_list(hole, std::move(items));
  for (Subtree& item : items)
    if (item.is_expression()) item = result(item);
  changes.replace_by_list(*hole.parent, std::move(items));
}

}  // namespace

const ParsedStatement& parsed_example(const char* text) {
  const auto* const example = new ParsedStatement{parse_statement(text)};
  DDB_ASSERT(example->tree().root() != nullptr);
  return *example;
}

Subtree filled(const ParsedStatement& example, std::span<const Filling> fillings) {
  Replacements changes{example};
  for (const SyntaxNode& hole : example.tree().nodes()) {
    const std::string_view word = example.at(hole.token);
    if (word.size() != 2 || word[0] != '_') continue;
    const auto place = static_cast<size_t>(word[1] - '1');
    DDB_ASSERT(place < fillings.size());
    if (const auto* const name = std::get_if<Subtree::Piece>(&fillings[place])) changes.respell(hole.token, *name);
    else if (const auto* const one = std::get_if<Subtree>(&fillings[place])) changes.replace(hole, *one);
    else fill_list(hole, std::get<Subtrees>(fillings[place]), changes);
  }
  return changes.of(*example.tree().root());
}

}  // namespace ddb::sql::build
