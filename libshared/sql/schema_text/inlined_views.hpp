// Puts the queries of temporary views into a statement, where their tables can get their policies (SE13). Such a view has its reader's rights.
#pragma once

#include <span>
#include <string>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// `temporary`: the definitions of the session's temporary objects. SQLite must have accepted the statement, so no view reads itself.
/// A view stays as it is where its query would mean something else.
std::string with_inlined_views(const ParsedStatement& s, std::span<const std::string> temporary);

}  // namespace ddb::sql
