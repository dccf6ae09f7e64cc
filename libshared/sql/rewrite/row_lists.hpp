// (a, b) IN (SELECT ...), which SQLite takes apart into a comparison of each column.
#pragma once

#include "sql/parse/schema.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// Over read tables these comparisons apply the left column's affinity, and the first column's collation, where the whole
/// applies both sides' affinities. Where that may tell rows apart, "+((a, b) IN (SELECT ...))" keeps SQLite from it.
/// `temporary`: the statement may name views that are not in the schema.
void keep_row_lists_whole(const ParsedStatement& s, const Schema& schema, Replacements& changes, bool temporary = false);

}  // namespace ddb::sql
