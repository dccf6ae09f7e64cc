// Converts values with several spellings to the canonical one: {a,b}, not { "a", "b" }. Rows of the first release hold what clients wrote.
#pragma once

#include "codec/value.hpp"

namespace ddb::pg {

/// The type has such.
bool has_canonical_text(uint32_t type);
/// The value as it is kept now; what is none of the type stays. Of a real, the number that four bytes hold: a column that SQLite's clients
/// fill has all digits, and keeps them.
codec::Value in_canonical_form(const codec::ValueView& value, uint32_t type);
/// A float4 as the first release stored it in a real column: 1.1, not 1.10000002384185791.
double written_real(double value);

}  // namespace ddb::pg
