// A statement that is too long for one tree because of its lists: of IN, of ARRAY or of VALUES.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "pg/query/query.hpp"

namespace ddb::pg {

/// Has `write` translate the statement several times, each with the first and last item of each long list and a part of the others, and
/// joins the parts. nullopt: the translations differ in more than their lists, as when the parts have different types.
std::optional<SqlResult<queries::Written>> write_long_list(
    std::string_view statement, const std::function<SqlResult<queries::Written>(std::string_view)>& write);

}  // namespace ddb::pg
