// Translates a statement that is too long for one tree because of its lists: of IN, of = ANY (ARRAY[...]) or of VALUES.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "pg/query/query.hpp"

namespace ddb::pg {

/// Has `write` translate each statement of ../parse/list_parts.hpp, with Context::keeps_tree, and joins their trees.
/// nullopt: these differ in more than their lists, as when the parts have different types. A part without a tree is returned as it is.
std::optional<SqlResult<queries::Written>> write_long_list(
    std::string_view statement, const std::function<SqlResult<queries::Written>(std::string_view)>& write);

}  // namespace ddb::pg
