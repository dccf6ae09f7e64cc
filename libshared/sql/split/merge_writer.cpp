#include "sql/split/merge_writer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/parse/node_search.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

Splittable<void> MergeWriter::write_clauses() {
  for (const SyntaxNode* const clause : block_.later_clauses())
    if (auto done = write(*clause); !done) return done;
  return {};
}

void MergeWriter::read_from(Subtree outputs) {
  merge_.replace(*block_.from, std::move(outputs));
  if (block_.where != nullptr) merge_.remove(*block_.where->parent);
}

/// The alias or the position of a result stays, because the merge has the same results.
Splittable<void> MergeWriter::write(const SyntaxNode& node) {
  if (merge_.replaces(node)) return {};
  if (node.is(NodeKind::star)) return write_star(node);
  if (const auto meaning = names_.resolve(node)) {
    if (meaning->column) return replace(node, part_.read(*meaning->column));
    if (meaning->expression != nullptr) return {};
    return std::unexpected(fmt::format("the meaning of {} is not known", s_.cut(node.span)));
  }
  if (auto computed = part_.compute(node)) return replace(node, *std::move(computed));
  if (node.is(NodeKind::subquery)) return write_subquery(node);
  for (const SyntaxNode* const child : node.children)
    if (auto done = write(*child); !done) return done;
  return node.is(NodeKind::result) ? keep_name(node) : Splittable<void>{};
}

Splittable<void> MergeWriter::write_subquery(const SyntaxNode& subquery) {
  for (const SyntaxNode* const column : find_nodes(subquery, NodeKind::column)) {
    const Meaning meaning = names_.resolve_name(*column);
    if (meaning.select != block_.node) continue;
    if (!meaning.column) return std::unexpected("a subquery names a result");
    if (auto done = replace(*column, part_.read(*meaning.column)); !done) return done;
    if (const SyntaxNode& clause = column->clause(); clause.is(NodeKind::result))
      if (auto done = keep_name(clause); !done) return done;
  }
  return {};
}

Splittable<void> MergeWriter::write_star(const SyntaxNode& star) {
  const auto columns = names_.expand(star);
  if (!columns || std::ranges::any_of(*columns, &std::string::empty, &SourceColumn::name))
    return std::unexpected("the columns of * are not known");
  build::Subtrees results;
  for (const SourceColumn& column : *columns) {
    auto value = part_.read(column);
    if (!value) return std::unexpected(value.error());
    results.push_back(build::result(*std::move(value), column.name));
  }
  merge_.replace_by_list(star, std::move(results));
  return {};
}

/// The client's column names come from the unsplit statement, but other queries read a result by its name.
Splittable<void> MergeWriter::keep_name(const SyntaxNode& result) {
  const SyntaxNode& select = *result.parent->parent;
  const std::string name = names_.columns().name_of(result);
  const bool is_outermost = select.parent->parent == nullptr && !names_.block_of(select).compound;
  if (result.token != SyntaxNode::no_token || name.empty() || is_outermost) return {};
  const auto has_name = [&](const SyntaxNode* other) {
    return other->token != SyntaxNode::no_token && same_name(s_.name(other->token), name);
  };
  if (std::ranges::any_of(result.parent->children, has_name))
    return std::unexpected(fmt::format("two results are named {}", name));
  merge_.add_alias(result, name);
  return {};
}

Splittable<void> MergeWriter::replace(const SyntaxNode& node, Splittable<Subtree> subtree) {
  if (!subtree) return std::unexpected(std::move(subtree.error()));
  merge_.replace(node, *std::move(subtree));
  return {};
}

}  // namespace ddb::sql
