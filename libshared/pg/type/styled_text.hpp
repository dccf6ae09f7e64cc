// The texts of values in a session's Styles. What is stored, also within arrays and records, always has the default ones.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "pg/type/field.hpp"
#include "pg/type/zone.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// True if the styles may change the text of this type, or of its elements or bounds. It does not look into records.
bool is_styled(uint32_t type, const Styles& styles);

/// Converts what put_text() writes. A text that is no value of the type stays. `parts`: as Field has them.
std::string styled_text(const std::string& text, uint32_t type, const Zone& zone, std::span<const Field> parts = {});

/// The other way, for a record or an array of them, which Composite::value() reads in UTC and the default styles. What is invalid stays.
std::string with_stored_times(const std::string& text, uint32_t type, const sql::Schema& schema, const Zone& zone);

}  // namespace ddb::pg
