// Converts values with several spellings to the canonical one: {a,b}, not { "a", "b" }. Rows of the first release hold what clients wrote.
#pragma once

#include "codec/value.hpp"

namespace ddb::pg {

/// Whether a value of the type can have several spellings.
bool has_canonical_text(uint32_t type);
/// Returns the canonical form; a value that is invalid for the type is unchanged. A real is rounded to float4, because SQLite's
/// clients store all digits in such a column.
codec::Value in_canonical_form(const codec::ValueView& value, uint32_t type);
/// A float4 as the first release stored it in a real column: 1.1, not 1.10000002384185791.
double written_real(double value);

}  // namespace ddb::pg
