// The part of a split SELECT that other gateways run, as a query of their own (../fragment/README.md, ../split/README.md).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sql/optimize/rewrite.hpp"
#include "sql/split/merge_writer.hpp"

namespace ddb::sql::optimize {

/// What a fragment returns.
enum class Reduction : uint8_t {
  groups,      // a row for each group, with partial aggregates
  first_rows,  // as many as LIMIT and OFFSET need
  filter,      // all rows that pass WHERE
};

struct SplitClauses {
  Replacements merge;  // makes the SELECT read the fragments' rows
  Reduction reduction = Reduction::filter;
  build::Select fragment{};               // without its WITH, FROM and WHERE
  std::string columns{};                  // of the table of the fragments' rows, as CREATE TABLE has them
  std::vector<const SyntaxNode*> keys{};  // by which the fragments group
  bool may_sum_floats = false;
  std::string obstacle{};  // why they do not return groups; empty: the SELECT has none, or they do
};

/// `output`: the name of the table of the fragments' rows. `sums_integers`: sum() takes nothing else, as for PostgreSQL's clients.
/// The error completes "no fragments, because".
Splittable<SplitClauses> split_clauses(Rewrite& rewrite, const Block& block, std::string_view output, bool sums_integers);

/// The node calls an aggregate whose result may depend on the order of its terms (FR7).
bool may_sum_floats(const ParsedStatement& s, const SyntaxNode& node, bool sums_integers);

}  // namespace ddb::sql::optimize
