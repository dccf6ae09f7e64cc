// The parser of syntax_tree.hpp: recursive descent, with precedence climbing for operators.
#pragma once

#include <deque>

#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

/// Returns SyntaxTree::nodes(). They point at each other, so the result may be moved but not copied.
std::deque<SyntaxNode> parse_nodes(const ParsedStatement& s);

}  // namespace ddb::sql
