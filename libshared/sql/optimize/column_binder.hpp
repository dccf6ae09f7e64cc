// Binds the names of a SELECT to the columns of its sources, and derives how SQLite compares their values.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sql/optimize/query_blocks.hpp"

namespace ddb::sql::optimize {

/// What decides how an expression compares with others.
struct ComparisonTraits {
  std::string type{};       // a declared type with its affinity; empty: it has none
  std::string collation{};  // empty: BINARY

  bool operator==(const ComparisonTraits&) const = default;
};

struct SourceColumn {
  const Source* source = nullptr;
  std::string name{};                        // empty: only its text names it
  std::optional<ComparisonTraits> traits{};  // nullopt: they are not known
};

/// Borrows its arguments.
class ColumnBinder {
 public:
  struct Binding {
    std::optional<SourceColumn> column{};
    bool is_certain = true;  // false: a source whose columns are not known may have the name
  };

  /// nullopt: they are not known.
  using Columns = std::optional<std::vector<SourceColumn>>;

  ColumnBinder(const Syntax& s, const QueryBlocks& blocks) : s_{s}, blocks_{blocks} {}

  const SyntaxNode& select_of(const Block& block) const { return *s_.tree().at(block.whole.first); }
  const Block& block_of(const SyntaxNode& select) const;
  /// The query of a subquery or a part of WITH; nullptr: the source is something else.
  const SyntaxNode* query_of(const Source& source) const;
  const Columns& columns_of(const Source& source);
  /// The result columns of a query. Those of a compound have traits only if all arms agree on them.
  Columns results_of(const SyntaxNode& query);

  /// Among the block's own sources.
  Binding bind(const Block& block, const SyntaxNode& column);
  /// What * or t.* stands for; nullopt: that is not known.
  std::optional<std::vector<SourceColumn>> expand(const Block& block, const SyntaxNode& star);
  std::optional<ComparisonTraits> traits(const Block& block, const SyntaxNode& expression);
  /// True if each name in the span certainly belongs to a SELECT within it.
  bool is_uncorrelated(TokenSpan span);

  /// The name by which other queries read a result; empty: only its text names it.
  std::string name_of(const SyntaxNode& result) const;
  /// The names behind COLLATE outside subqueries, in lower case. SQLite passes one of them up to the whole expression.
  std::set<std::string> explicit_collations(const SyntaxNode& expression) const;
  /// The expression within its parentheses and COLLATE clauses.
  static const SyntaxNode& without_collation(const SyntaxNode& expression);

 private:
  Columns results_of_arm(const SyntaxNode& arm);
  Columns named_results(const Source& source, const SyntaxNode& query);

  const Syntax& s_;
  const QueryBlocks& blocks_;
  std::map<size_t, Columns> known_;  // by the first token of the source
};

inline bool contains(TokenSpan outer, TokenSpan inner) { return outer.first <= inner.first && inner.last <= outer.last; }

}  // namespace ddb::sql::optimize
