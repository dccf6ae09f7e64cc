// Splits one SELECT into a *part*, which reads its rows where they are stored, and a *merge*, which SQLite runs over what the part
// returns. Totals, fragments and batches differ only in what their part can compute. README.md has an example of each.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "sql/bind/resolver.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// The error says why the SELECT stays whole.
template <class T>
using Splittable = std::expected<T, std::string>;

/// Takes over FROM and WHERE, and as much of the later clauses as it can. Each subtree that it returns reads one of its outputs, with the
/// affinity and the collation of what that replaces.
class SplitPart {
 public:
  virtual ~SplitPart() = default;

  /// For a column of a source, outside of all that the part computes.
  virtual Splittable<Subtree> read(const SourceColumn& column) = 0;
  /// Is asked from the top down about each node that is no name. nullopt: the merge computes the node from its children.
  virtual std::optional<Splittable<Subtree>> compute(const SyntaxNode& node) = 0;
};

/// Borrows its arguments.
class MergeWriter {
 public:
  /// `merge` gets the changes that make the merge of the SELECT. What it replaces already is left so.
  MergeWriter(Resolver& names, const Block& block, SplitPart& part, Replacements& merge)
      : s_{names.statement()}, names_{names}, block_{block}, part_{part}, merge_{merge} {}

  /// Makes the results, GROUP BY, HAVING, windows and ORDER BY read the part's outputs. Results keep their names.
  Splittable<void> write_clauses();
  /// Puts the table of the part's rows, as a FROM clause, in the place of FROM and WHERE.
  void read_from(Subtree outputs);

 private:
  Splittable<void> write(const SyntaxNode& node);
  Splittable<void> write_subquery(const SyntaxNode& subquery);
  Splittable<void> write_star(const SyntaxNode& star);
  Splittable<void> keep_name(const SyntaxNode& result);
  Splittable<void> replace(const SyntaxNode& node, Splittable<Subtree> subtree);

  const ParsedStatement& s_;
  Resolver& names_;
  const Block& block_;
  SplitPart& part_;
  Replacements& merge_;
};

}  // namespace ddb::sql
