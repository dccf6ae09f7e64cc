// Patterns of CHECKs, indexes and triggers, which are stored in SQLite's words: its LIKE knows no case and no backslash, but GLOB
// knows the case, and every gateway has it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "pg/query/portable.hpp"

namespace ddb::pg {

using queries::glob_pattern, queries::json_kind_close, queries::json_kind_open;

/// LIKE's pattern for what GLOB's matches; nullopt: it has a set of characters.
std::optional<std::string> like_pattern(std::string_view glob);

/// An expression as PostgreSQL spells it: LIKE for GLOB, ILIKE for LIKE, ~ for REGEXP. GLOBs with sets of characters stay.
std::string in_postgres_words(std::string_view expression);

}  // namespace ddb::pg
