// Values of bit and bit varying, which are stored as texts of 0 and 1.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "pg/type/error.hpp"

namespace ddb::pg {

/// Of '101', 'b101' or 'x1f'. 22P02.
SqlResult<std::string> bits_of(std::string_view text);
/// For a column of this type and length; negative: any. 22026, 22001.
SqlResult<std::string> fitted_bits(std::string bits, uint32_t type, int32_t length);

/// The binary format: their number, and eight in each byte.
Bytes packed_bits(std::string_view bits);
/// 22P03.
SqlResult<std::string> unpacked_bits(BytesView bytes);

/// True for a column of bits as earlier releases declared it, which to SQLite is numeric.
bool declares_numeric_bits(std::string_view declared);

}  // namespace ddb::pg
