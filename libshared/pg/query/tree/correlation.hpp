// Which sources a tree reads.
#pragma once

#include <set>
#include <span>
#include <vector>

#include "pg/query/tree/select.hpp"

namespace ddb::pg::queries {

/// Returns the sources outside of the tree whose columns it reads.
std::set<SourceId> sources_read(const Value& value);
std::set<SourceId> sources_read(const Select& select);
bool is_correlated(const auto& tree) { return !sources_read(tree).empty(); }
/// Counts the sources at any depth that are this part of WITH.
size_t reads_of(const Common& part, const Select& select);
/// True if the query's own FROM has it.
bool reads_directly(const Common& part, const Select& select);
/// True if the recursive term can run for one row of the part at a time, as it does in SQLite.
bool is_row_by_row(const Common& part, const Select& step);

/// Returns the items of a FROM from left to right, with the sides of each join in its place.
std::vector<const From*> leaves_of(std::span<const From> from);
/// True if a clause of a query with this FROM reads a column of an outer query.
bool reads_outer(const Value& value, std::span<const From> from);

}  // namespace ddb::pg::queries
