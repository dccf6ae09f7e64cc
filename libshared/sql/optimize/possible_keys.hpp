// Derives a query for the values that a column can have in the rows of a statement, from the statement's own conditions.
//
//   FROM buyer b JOIN sale s ON s.buyer = b.id WHERE b.town = 7 AND s.note LIKE '%x'
//
//   for s.article:   SELECT article FROM sale WHERE buyer IN (SELECT id FROM buyer WHERE town = 7)
//
// It takes only comparisons of a column with constants or with another column. These cannot fail on any row, and no NULL passes them. So
// a row whose value the query lacks is in no result, whatever the other sources hold.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "sql/optimize/rewrite.hpp"

namespace ddb::sql::optimize {

struct KeyQuery {
  Subtree subquery;  // it needs no row from outside
  double rows;
  double cost;
};

/// No aggregate of the statement may belong to a SELECT further out than its own. Borrows the rewrite.
class PossibleKeys {
 public:
  /// Looks at the block, and at all that SQLite merges with it.
  PossibleKeys(Rewrite& rewrite, const Block& block);

  /// `column`: a declared one, as the block sees it. nullopt: no condition restricts its table, or statistics are missing.
  std::optional<KeyQuery> of(const StoredColumn& column) const;

 private:
  struct Filter {
    StoredColumn column;
    const SyntaxNode *term, *name;  // the comparison, and the column in it
    bool fixes;                     // it allows one value, or those of a list
  };
  /// Each row of `column` in the result has a partner with the same value in `other`.
  struct Link {
    StoredColumn column, other;
  };
  /// The rows of one table that may be in the result.
  struct Rows {
    build::Subtrees conditions{};
    double count = 0;
    double cost = 0;
    std::set<uint32_t> fixed{};
  };

  void add_block(const Block& block);
  /// `only`: the source whose outer join has these conditions, which say nothing of the others; nullptr: they hold for all.
  void add_conditions(const Block& block, const SyntaxNode* conditions, const Source* only);
  void add_comparison(const Block& block, const SyntaxNode& term, const Comparison& comparison, const Source* only);
  bool is_constant_list(const SyntaxNode& list) const;

  /// `visited`: the tables that the chain of links has passed.
  std::optional<KeyQuery> of(const StoredColumn& column, std::vector<const Source*> visited) const;
  Rows filtered_rows(const Source& table) const;

  Rewrite& rewrite_;
  const Block* outermost_;
  std::vector<Filter> filters_;
  std::vector<Link> links_;
};

/// Of reading the rows that have the keys in a column, which leads a key of its table.
double cost_of_search(const Estimator& estimator, const KeyQuery& keys, const Relation& relation, const StoredColumn& column);

}  // namespace ddb::sql::optimize
