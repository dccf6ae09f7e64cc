// Spares a statement's text the lexer if it cannot have a rare clause.
#pragma once

#include <string_view>

#include "sql/parse/possible_names.hpp"

namespace ddb::sql {

/// False if the text has no AS OF SYSTEM TIME. True proves nothing.
inline bool may_have_as_of(std::string_view sql) { return may_name(sql, "system"); }

}  // namespace ddb::sql
