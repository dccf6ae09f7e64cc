// Prints a bound text with the names that its references have now.
#pragma once

#include <cstdint>
#include <string>

#include "sql/parse/reference.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// How the name of an object outside public is written.
enum class Spelling : uint8_t {
  qualified,  // shop.item
  stored,     // "shop.item", as the definitions of routines, triggers and types have it
};

/// Relations and results keep the names by which the rest of the text knows them: SELECT b AS a FROM u AS t.
/// `schema` has the objects under their new names. Any references are safe, though they may not fit the text.
std::string printed_text(const sql::BoundText& text, const sql::Schema& schema, Spelling spelling = Spelling::qualified);
/// The same of SELECT with one expression, which gets no AS.
std::string printed_expression(const sql::BoundText& select, const sql::Schema& schema, Spelling spelling);

/// A query without stars whose results have these names; nullopt: it reads no relation, or has clauses that may name a result.
std::optional<std::string> with_result_names(const std::string& query, const std::vector<std::string>& names);

}  // namespace ddb::pg
