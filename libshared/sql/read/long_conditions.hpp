// Conditions of many terms. SQLite reads a OR b OR c as ((a OR b) OR c): a tree as deep as the list is long, and the depth of
// expressions is limited, for the sake of stacks. Parentheses make it a tree of the same meaning that is as wide as it is deep.
#pragma once

#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// Of long lists of AND and OR behind WHERE, ON, HAVING and WHEN, and in parentheses. It must be the first to wrap them.
void balance_conditions(const ParsedStatement& s, Replacements& changes);

}  // namespace ddb::sql
