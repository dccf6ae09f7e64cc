// What a text uses whose names cannot be bound, as far as its parse tree tells. That may be too much, so no column or label is renamed by it.
#pragma once

#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/schema_text/reference.hpp"

namespace ddb::pg::depend {

/// `own`: the relation that the text belongs to, or nothing. Only the references to relations and routines have offsets.
std::vector<sql::Reference> suggested_references(std::string_view sql, std::string_view own, const sql::Schema& schema);

}  // namespace ddb::pg::depend
