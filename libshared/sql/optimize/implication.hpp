// Proves that the conditions of a query imply those of a partial index. A wrong proof would lose rows, so in doubt there is none.
#pragma once

#include <span>

#include "sql/optimize/rewrite.hpp"

namespace ddb::sql::optimize {

/// True if each row of `source` that passes all these `terms` of the block also passes the hidden_conditions() of the index.
/// The answer may depend on parameters, and then leaves guards.
bool implies_index(Rewrite& rewrite, const Block& block, std::span<const SyntaxNode* const> terms, const Source& source,
                   const Index& index);

}  // namespace ddb::sql::optimize
