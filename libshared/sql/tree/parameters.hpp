// Replaces the parameters of a tree.
#pragma once

#include <vector>

#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// The nodes of the statement's parameters, from left to right.
std::vector<const SyntaxNode*> parameter_nodes(const ParsedStatement& s);

/// Gives each parameter its number, so that it keeps its value if a pass copies, moves or drops others.
void number_parameters(const ParsedStatement& s, Replacements& changes);
StatementPtr with_numbered_parameters(const ParsedStatement& s);
/// Returns the same statement if all have their numbers.
StatementPtr with_numbered_parameters(const StatementPtr& statement);

}  // namespace ddb::sql
