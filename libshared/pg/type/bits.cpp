#include "pg/type/bits.hpp"

#include <fmt/format.h>

#include <utility>

#include "pg/type/types.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

constexpr size_t bits_header = 4;  // bytes

}  // namespace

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
  Bytes out(bits_header + (bits.size() + 7) / 8, '\0');
  for (size_t i = 0; i < bits_header; ++i) out[i] = static_cast<char>(bits.size() >> 8 * (bits_header - 1 - i));
  for (size_t i = 0; i < bits.size(); ++i)
    if (char& byte = out[bits_header + i / 8]; bits[i] == '1') byte = static_cast<char>(byte | 0x80 >> i % 8);
  return out;
}

SqlResult<std::string> unpacked_bits(BytesView bytes) {
  size_t count = 0;
  for (const char byte : bytes.substr(0, bits_header)) count = count << 8 | static_cast<uint8_t>(byte);
  if (bytes.size() != bits_header + (count + 7) / 8) return refuse("22P03", "invalid length in external bit string");
  std::string out;
  for (size_t i = 0; i < count; ++i) out += (bytes[bits_header + i / 8] & 0x80 >> i % 8) != 0 ? '1' : '0';
  return out;
}

}  // namespace ddb::pg
