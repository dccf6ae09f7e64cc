#include "pg/type/bits.hpp"

#include <fmt/format.h>

#include "base/assert.hpp"
#include "pg/type/cut.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

SqlResult<std::string> bits_of(std::string_view text) {
  const std::string lower = sql::to_lower(text);
  const bool hexadecimal = lower.starts_with('x');
  std::string out;
  for (const char c : std::string_view{lower}.substr(hexadecimal || lower.starts_with('b') ? 1 : 0)) {
    const size_t digit = std::string_view{"0123456789abcdef"}.substr(0, hexadecimal ? 16 : 2).find(c);
    if (digit == std::string_view::npos)
      return refuse("22P02", fmt::format("\"{}\" is not a valid {} digit", c, hexadecimal ? "hexadecimal" : "binary"));
    out += fmt::format("{:0{}b}", digit, hexadecimal ? 4 : 1);
  }
  return out;
}

SqlResult<std::string> fitted_bits(std::string bits, uint32_t type, int32_t length) {
  if (length < 0 || std::ssize(bits) == length || (type == oid::varbit && std::ssize(bits) < length)) return bits;
  if (type == oid::varbit) return refuse("22001", fmt::format("bit string too long for type bit varying({})", length));
  return refuse("22026", fmt::format("bit string length {} does not match type bit({})", bits.size(), length));
}

Bytes packed_bits(std::string_view bits) {
  Bytes out;
  put_big_endian(out, bits.size());
  for (size_t i = 0; i < bits.size(); ++i) {
    if (i % 8 == 0) out += '\0';
    if (bits[i] == '1') out.back() = static_cast<char>(out.back() | 0x80 >> i % 8);
  }
  return out;
}

SqlResult<std::string> unpacked_bits(BytesView bytes) {
  Cut in{bytes};
  const size_t count = in.number();
  const BytesView packed = in.take((count + 7) / 8);
  if (!in.done()) return refuse("22P03", "invalid length in external bit string");
  std::string out;
  DDB_ASSERT(count <= 8 * packed.size());
  for (size_t i = 0; i < count; ++i) out += (packed[i / 8] & 0x80 >> i % 8) != 0 ? '1' : '0';
  return out;
}

bool declares_numeric_bits(std::string_view declared) {
  const sql::ParsedStatement type = sql::parse_statement(declared);
  return type.is(0, "varbit") || (type.is(0, "bit") && type.is_any(1, {"(", "varying"}));
}

}  // namespace ddb::pg
