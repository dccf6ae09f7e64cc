// A literal of a date or a timestamp is read by the session's TimeZone and DateStyle. A definition keeps the moment that its own session read.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/source_editor.hpp"
#include "pg/translate/reading.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg {

/// Returns a text that every session reads as `zone` reads this one; nullopt: this one is such a text, or is no moment.
std::optional<std::string> fixed_moment_text(const std::string& literal, uint32_t type, const Zone& zone);

/// Replaces such literals in an expression of reading.text. It is about rows of `table` with the names `rows`, and `column` stores it,
/// unless that is nullptr. An expression with an error stays as it is. Calls get the schema that hides_behind_built_in() asks for.
void fix_moments(const Reading& reading, const Node& expression, const sql::Table& table, const std::vector<std::string>& rows,
                 SourceEditor& editor, const sql::Column* column = nullptr);
/// The same for the CHECK or DEFAULT of a domain over the type that is written so.
void fix_moments_of_domain(const Reading& reading, const Node& expression, std::string_view type, SourceEditor& editor);

}  // namespace ddb::pg
