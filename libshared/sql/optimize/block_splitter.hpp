// Writes the clauses of one SELECT anew: for its fragments, and for the query that merges their rows (../fragment/README.md).
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "sql/optimize/column_binder.hpp"
#include "sql/optimize/rewrite.hpp"

namespace ddb::sql::optimize {

/// The error completes "no fragments, because".
template <class T>
using Splittable = std::expected<T, std::string>;

/// What a fragment returns.
enum class Reduction : uint8_t {
  groups,      // a row for each group, with partial aggregates
  first_rows,  // as many as LIMIT and OFFSET need
  filter,      // all rows that pass WHERE
};

struct SplitClauses {
  Reduction reduction = Reduction::filter;
  std::string results{};          // of the fragments
  std::string tail{};             // their clauses behind WHERE
  std::string columns{};          // of the table of their rows, as CREATE TABLE has them
  std::string merge{};            // takes the place of the SELECT
  std::vector<TokenSpan> keys{};  // by which the fragments group
  bool may_sum_floats = false;
  std::string obstacle{};  // why they do not return groups; empty: the SELECT has none, or they do
};

/// `output`: the quoted name of the table of the fragments' rows. `sums_integers`: sum() takes nothing else, as for PostgreSQL's clients.
Splittable<SplitClauses> split_clauses(Rewrite& rewrite, ColumnBinder& binder, const Block& block, std::string_view output,
                                       bool sums_integers);

/// The node calls an aggregate whose result may depend on the order of its terms (FR7).
bool may_sum_floats(const Syntax& s, const SyntaxNode& node, bool sums_integers);

}  // namespace ddb::sql::optimize
