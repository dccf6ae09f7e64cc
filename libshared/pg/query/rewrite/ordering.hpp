// ORDER BY, DISTINCT ON, WITH TIES and LIMIT.
//
// SQLite lacks the middle two, and takes no column of an outer query in the others. Then a subquery computes the keys or a rank.
#pragma once

#include <span>
#include <vector>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Rewrites the values of bound keys. A record becomes a key for each field.
std::vector<SortKey> rewrite_sort_keys(Rewriter& rewriter, std::span<const SortKey> keys);
/// Does the same for a query's ORDER BY, whose keys may name its rewritten results.
std::vector<SortKey> rewrite_sort_keys(Rewriter& rewriter, const Select& bound, std::span<const Target> targets);
/// Gives rewritten keys the forms and collations by which SQLite sorts as PostgreSQL does.
std::vector<SortKey> sorting(const Rewriter& rewriter, std::vector<SortKey> keys);
/// Gives a rewritten query or change its ORDER BY.
void sort(Rewriter& rewriter, Select& select, std::vector<SortKey> keys);
/// Returns a query of the same results. The keys become columns of its source.
Select with_keys_below(Rewriter& rewriter, Select select, std::vector<SortKey>& keys);
/// Keeps the rows that DISTINCT ON and WITH TIES ask for.
void keep_ranked(Rewriter& rewriter, const Select& bound, Select& select, std::vector<SortKey>& keys);
/// Rewrites the number of a LIMIT or an OFFSET. NULL becomes a negative number, which to SQLite means none.
Value amount(Rewriter& rewriter, const Value& bound, std::string_view clause);
/// Gives a rewritten query or change the LIMIT and OFFSET of the bound one.
void limit(Rewriter& rewriter, const Select& bound, Select& select);

}  // namespace ddb::pg::queries
