// What a rule must know before it narrows the queries within an INSERT, UPDATE or DELETE.
#pragma once

#include <string_view>

#include "sql/optimize/rewrite.hpp"

namespace ddb::sql::optimize {

/// True if the node calls that function of sql/parse/internal_names.hpp.
bool is_internal_call(const ParsedStatement& s, const SyntaxNode& node, std::string_view quoted_name);
/// True if the statement loads the rows of this table for a change. A search of it would then lock what it finds.
bool is_loaded(const ParsedStatement& s, const Table& table);
/// True if another order of its rows may give it other results, beyond the rounding of sums.
bool may_depend_on_order(Rewrite& rewrite, const Block& block);
/// True if a change has read all rows of this node before it writes one. Its other subqueries may run again between two writes, and
/// then keys from their first run would be stale.
bool is_read_before_writes(const ParsedStatement& s, const SyntaxNode& node);

}  // namespace ddb::sql::optimize
