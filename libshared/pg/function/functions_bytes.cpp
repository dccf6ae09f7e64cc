// Strings of bytes and of bits: encode_bytes() and decode_bytes(), digests, and single places.
#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <bit>

#include "codec/base64.hpp"
#include "pg/function/call.hpp"
#include "pg/type/bits.hpp"
#include "pg/type/encoding.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/numeric.hpp"
#include "pg/type/partition_hash.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

/// An argument of type bytea, which is a text if it is a literal.
struct Bytea : Bytes {};
static bool read_argument(const Call& call, int i, Bytea& out) {
  return call.take<Bytes>(call.type(i) == SQLITE_TEXT ? bytea_of(call.bytes(i)) : call.text(i), out);
}
static bool read_argument(const Call& call, int i, Encoding& out) {
  const auto named = Encoding::named(call.bytes(i));
  return call.take(named ? SqlResult<Encoding>{*named}
                         : refuse(SqlState::invalid_parameter_value, "invalid encoding name \"" + call.text(i) + "\""),
                   out);
}

namespace {

/// A newline follows each 57 bytes, which are 76 letters.
std::string base64_lines(std::string_view bytes) {
  constexpr size_t line_bytes = 57;
  std::string out;
  for (size_t at = 0; at < bytes.size(); at += line_bytes) {
    sql::spend(line_bytes);
    out += codec::to_base64(bytes.substr(at, line_bytes));
    if (at + line_bytes <= bytes.size()) out += '\n';
  }
  return out;
}

std::optional<std::string> of_base64(std::string_view text) {
  std::string digits{text};
  std::erase_if(digits, [](char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t' || c == '='; });
  return codec::from_base64_digits(digits);
}

std::string escaped_bytes(std::string_view bytes) {
  std::string out;
  for (const char c : bytes) {
    sql::spend();
    const auto byte = static_cast<uint8_t>(c);
    if (c == '\\') out += "\\\\";
    else if (byte == 0 || byte > 0x7f) out += fmt::format("\\{:03o}", byte);
    else out += c;
  }
  return out;
}

SqlResult<std::string> encode_bytes(const Bytea& bytes, std::string_view name) {
  const std::string format = sql::to_lower(name);
  if (format == "base64") return base64_lines(bytes);
  if (format == "escape") return escaped_bytes(bytes);
  if (format == "hex") return to_hex(bytes);
  return refuse(SqlState::invalid_parameter_value, "unrecognized encoding: \"" + format + "\"");
}

SqlResult<codec::Blob> decode_bytes(const std::string& text, std::string_view name) {
  const std::string format = sql::to_lower(name);
  if (format == "base64") {
    if (auto bytes = of_base64(text)) return codec::Blob{*std::move(bytes)};
  } else if (format != "hex" && format != "escape") {
    return refuse(SqlState::invalid_parameter_value, "unrecognized encoding: \"" + format + "\"");
  } else if (auto bytes = bytea_of(format == "hex" ? "\\x" + text : text)) {
    return codec::Blob{*std::move(bytes)};
  }
  return refuse(SqlState::invalid_parameter_value, "invalid " + format + " data");
}

codec::Blob join_bytes(const Bytea& a, const Bytea& b) { return {a + b}; }

std::unexpected<SqlError> beyond_bytes(size_t at, size_t size) {
  return refuse(SqlState::array_subscript_error,
                fmt::format("index {} out of valid range, 0..{}", static_cast<int64_t>(at), static_cast<int64_t>(size) - 1));
}
SqlResult<int> get_byte(const Bytea& bytes, size_t at) {
  if (at >= bytes.size()) return beyond_bytes(at, bytes.size());
  return static_cast<uint8_t>(bytes[at]);
}
SqlResult<codec::Blob> set_byte(Bytea bytes, size_t at, char byte) {
  if (at >= bytes.size()) return beyond_bytes(at, bytes.size());
  bytes[at] = byte;
  return codec::Blob{std::move(bytes)};
}
SqlResult<int> get_bit(const Bytea& bytes, size_t at) {  // of each byte the lowest comes first
  if (at >= bytes.size() * 8) return beyond_bytes(at, bytes.size() * 8);
  return bytes[at / 8] >> at % 8 & 1;
}
SqlResult<codec::Blob> set_bit(Bytea bytes, size_t at, uint64_t bit) {
  if (at >= bytes.size() * 8) return beyond_bytes(at, bytes.size() * 8);
  if (bit > 1) return refuse(SqlState::invalid_parameter_value, "new bit must be 0 or 1");
  bytes[at / 8] = static_cast<char>((bytes[at / 8] & ~(1 << at % 8)) | static_cast<int>(bit) << at % 8);
  return codec::Blob{std::move(bytes)};
}
int64_t bit_count(const Bytea& bytes) {
  int64_t out = 0;
  for (const char c : bytes) out += std::popcount(static_cast<uint8_t>(c));
  return out;
}
template <bool start, bool end>
codec::Blob trim_bytes(const Bytea& value, const Bytea& gone) {
  return {Bytes{trimmed_of(value, gone, start, end)}};
}

SqlResult<codec::Blob> digest(std::string_view data, std::string_view name) {
  const std::string wanted = sql::to_lower(name);
  static constexpr std::array<std::string_view, 6> known{"md5", "sha1", "sha224", "sha256", "sha384", "sha512"};
  std::array<uint8_t, EVP_MAX_MD_SIZE> out{};
  size_t size = 0;
  if (std::ranges::count(known, wanted) == 0 ||
      EVP_Q_digest(nullptr, wanted.c_str(), nullptr, data.data(), data.size(), out.data(), &size) != 1)
    return refuse(SqlState::invalid_parameter_value, "Cannot use \"" + wanted + "\": No such hash algorithm");
  return codec::Blob{{out.begin(), out.begin() + size}};
}
template <int bits>
SqlResult<codec::Blob> sha(const Bytea& bytes) {
  return digest(bytes, "sha" + std::to_string(bits));
}

SqlResult<std::string> convert_from(const Bytea& bytes, const Encoding& encoding) {
  const auto text = encoding.to_utf8(bytes);
  const auto sound = check_utf8(text.value_or(""));
  return sound ? text : std::unexpected(sound.error());
}
void convert_to(const Call& call, std::string_view text, const Encoding& encoding) {
  const auto bytes = encoding.from_utf8(text);
  bytes ? call.give(codec::Blob{*bytes}) : call.fail(bytes.error());
}

/// pg_hash_remainder(modulus, type, value, ...), which the conditions of hash partitions call.
void hash_remainder(const Call& call) {
  SqlResult<uint64_t> hash = 0;
  for (int i = 2; hash && i < call.count(); i += 2)
    if (!call.null(i)) hash = partition_hash(*hash, static_cast<uint32_t>(call.integer(i - 1)), call.view(i));
  if (!hash) return call.fail(hash.error());
  if (call.integer(0) > 0) call.give(*hash % static_cast<uint64_t>(call.integer(0)));
}

/// float8send() and its like.
void binary_form(const Call& call, std::string_view, std::string_view name) {
  const auto type = std::ranges::find(types(), name, &Type::name);
  codec::Blob out;
  const auto put = put_binary(out.bytes, type == types().end() ? oid::text : type->oid, call.view(0));
  put ? call.give(out) : call.fail(put.error());
}
SqlResult<std::string> char_of_number(int64_t number) {
  if (!std::in_range<int8_t>(number)) return refuse(SqlState::numeric_value_out_of_range, "\"char\" out of range");
  return char_text(static_cast<int8_t>(number));
}
/// Of version 3 or 5 (RFC 4122, section 4.3).
SqlResult<std::string> uuid_of_name(std::string_view space, std::string_view name, int number) {
  auto hash = digest(uuid_bytes(space).value_or("").append(name), number == 3 ? "md5" : "sha1");
  if (!hash) return std::unexpected(hash.error());
  Bytes& bytes = hash->bytes;
  bytes[6] = static_cast<char>((bytes[6] & 0x0f) | (number & 0x0f) << 4);
  bytes[8] = static_cast<char>((bytes[8] & 0x3f) | 0x80);
  return *uuid_text(bytes.substr(0, 16));
}
/// Of version 1, with a random sequence and node (RFC 4122, section 4.5).
std::string uuid_of_clock(const Call& call) {
  constexpr uint64_t ticks_at_1970 = 0x01b2'1dd2'1381'4000;
  const uint64_t ticks = ticks_at_1970 + 10 * static_cast<uint64_t>(call.environment().unix_microseconds());
  uint64_t drawn = 0;
  sqlite3_randomness(sizeof drawn, &drawn);
  return fmt::format("{:08x}-{:04x}-1{:03x}-{:04x}-{:012x}", ticks & 0xffff'ffff, ticks >> 32 & 0xffff, ticks >> 48 & 0xfff,
                     drawn >> 50 | 0x8000, (drawn & 0xffff'ffff'ffff) | 0x0300'0000'0000);
}
size_t bit_length(std::string_view bytes) { return bytes.size() * 8; }

/// From a place that counts from 1, so many; SQLite's makes NULL of nothing.
SqlResult<codec::Blob> part_of_bytes(std::string_view bytes, int64_t from, std::optional<int64_t> count) {
  if (count && *count < 0) return refuse(SqlState::substring_error, "negative substring length not allowed");
  const int64_t start = std::clamp<int64_t>(from, INT32_MIN, INT32_MAX) - 1, size = std::ssize(bytes);
  const int64_t first = std::clamp<int64_t>(start, 0, size);
  const int64_t end = count ? std::clamp<int64_t>(start + std::min<int64_t>(*count, INT32_MAX), first, size) : size;
  return codec::Blob{{bytes.begin() + first, bytes.begin() + end}};
}

/// PostgreSQL's variant of Bob Jenkins's lookup3, as on little-endian machines. Programs make numbers for advisory locks with it.
int32_t hash_text(std::string text) {
  const size_t whole = text.size() / 12 * 12;
  std::array<uint32_t, 3> state{};
  state.fill(0x9e3779b9 + static_cast<uint32_t>(text.size()) + 3923095);
  if (text.size() > whole + 8) text.insert(whole + 8, 1, '\0');  // the lowest byte of the last word stays free
  text.resize(whole + 12);
  const auto word = [&](size_t i) -> uint32_t& { return state.at(i % 3); };
  for (size_t at = 0;; at += 12) {
    for (size_t i = 0; i < 12; ++i) word(i / 4) += uint32_t{static_cast<uint8_t>(text[at + i])} << 8 * (i % 4);
    if (at == whole) break;
    for (size_t i = 0; const int turn : {4, 6, 8, 16, 19, 4}) {
      word(i) = (word(i) - word(i + 2)) ^ std::rotl(word(i + 2), turn);
      word(i + 2) += word(i + 1);
      ++i;
    }
  }
  for (size_t i = 2; const int turn : {14, 11, 25, 16, 4, 14, 24}) {
    word(i) = (word(i) ^ word(i + 2)) - std::rotl(word(i + 2), turn);
    ++i;
  }
  return static_cast<int32_t>(state[2]);
}

// Bit strings, which are texts of 0 and 1.

/// Earlier releases declared a column so that SQLite stores numbers in it.
void bits_as_number(const Call& call, std::string_view bits) {
  constexpr size_t digits_max = 18;
  if (call.type(0) == SQLITE_TEXT && (bits.size() > digits_max || (bits.size() > 1 && bits.front() == '0')))
    return call.fail(refuse("0A000", "this column would keep these bits as a number, and change them: create it again"));
  call.give_value(call.view(0));
}

/// `size`: how many bits the integer has.
SqlResult<int64_t> number_of_bits(const std::string& bits, int64_t size) {
  if (std::ssize(bits) > size)
    return refuse(SqlState::numeric_value_out_of_range, size == 64 ? "bigint out of range" : "integer out of range");
  const uint64_t number = std::strtoull(bits.c_str(), nullptr, 2);
  return size == 64 ? static_cast<int64_t>(number) : int64_t{static_cast<int32_t>(number)};
}

/// So many of its last bits.
SqlResult<std::string> bits_of_number(int64_t number, size_t count) {
  if (count > result_bytes_max) return refuse(SqlState::program_limit_exceeded, "requested length too large");
  std::string out;
  while (count-- > 0) out += (number >> std::min<size_t>(count, 63) & 1) != 0 ? '1' : '0';
  return out;
}

/// `how`: AND, OR or XOR.
SqlResult<std::string> combined_bits(std::string bits, std::string_view other, const std::string& how) {
  if (bits.size() != other.size()) return refuse("22026", "cannot " + how + " bit strings of different sizes");
  for (size_t i = 0; i < bits.size(); ++i) {
    const int set = (bits[i] == '1' ? 1 : 0) + (other[i] == '1' ? 1 : 0);
    bits[i] = (how == "AND" ? set == 2 : how == "OR" ? set > 0 : set == 1) ? '1' : '0';
  }
  return bits;
}

SqlResult<int> bit_at(std::string_view bits, size_t at) {
  return at < bits.size() ? SqlResult<int>{bits[at] == '1' ? 1 : 0} : beyond_bytes(at, bits.size());
}
SqlResult<std::string> with_bit_at(std::string bits, size_t at, uint64_t bit) {
  if (at >= bits.size()) return beyond_bytes(at, bits.size());
  if (bit > 1) return refuse(SqlState::invalid_parameter_value, "new bit must be 0 or 1");
  return bits[at] = static_cast<char>('0' + bit), bits;
}

std::string shifted_bits(const std::string& bits, int64_t to_the_left) {
  const size_t places = std::min(static_cast<size_t>(std::abs(to_the_left)), bits.size());
  const std::string zeros(places, '0');
  return to_the_left > 0 ? bits.substr(places) + zeros : zeros + bits.substr(0, bits.size() - places);
}

}  // namespace

constinit const FunctionList byte_functions{
    Function{"pg_hash_remainder", -1, entry<hash_remainder>},
    Function{"hashtext", strict<hash_text>},
    Function{"pg_substr_bytes", strict<part_of_bytes>},
    Function{"encode", strict<encode_bytes>},
    Function{"decode", strict<decode_bytes>},
    Function{"pg_bytes", strict<join_bytes>},
    Function{"get_byte", strict<get_byte>},
    Function{"set_byte", strict<set_byte>},
    Function{"get_bit", strict<get_bit>},
    Function{"set_bit", strict<set_bit>},
    Function{"bit_count", strict<bit_count>},
    Function{"pg_btrim_bytes", strict<trim_bytes<true, true>>},
    Function{"pg_ltrim_bytes", strict<trim_bytes<true, false>>},
    Function{"pg_rtrim_bytes", strict<trim_bytes<false, true>>},
    Function{"bit_length", strict<bit_length>},
    Function{"convert_from", strict<convert_from>},
    Function{"convert_to", strict<convert_to>},
    Function{"pg_send", 2, strict<binary_form>},
    Function{"pg_char", 1, strict<char_of_number>},
    Function{"pg_char_number", 1, strict<char_number>},
    Function{"pg_uuid_of_name", 3, strict<uuid_of_name>},
    Function{"uuid_generate_v1mc", entry<uuid_of_clock>}.needing(Needs::moment),
    Function{"pg_get_bit", strict<bit_at>},
    Function{"pg_set_bit", strict<with_bit_at>},
    Function{"pg_bits", 1, strict<bits_of>},
    Function{"pg_fitted_bits", 3, strict<fitted_bits>},
    Function{"pg_stored_bits", 1, entry<bits_as_number>},
    Function{"pg_bits_number", 2, strict<number_of_bits>},
    Function{"pg_number_bits", 2, strict<bits_of_number>},
    Function{"pg_combined_bits", 3, strict<combined_bits>},
    Function{"pg_shifted_bits", strict<shifted_bits>},
    Function{"digest", strict<digest>}.steadily(),
    Function{"sha224", strict<sha<224>>}.steadily(),
    Function{"sha256", strict<sha<256>>}.steadily(),
    Function{"sha384", strict<sha<384>>}.steadily(),
    Function{"sha512", strict<sha<512>>}.steadily(),
};

}  // namespace ddb::pg
