// Functions of bytea: encode() and decode(), and single bytes.
#include <md5.h>
#include <openssl/sha.h>
#include <sha1.h>
#include <sha2.h>

#include <array>
#include <bit>

#include "pg/function/call.hpp"
#include "pg/type/encoding.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view base64_letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view hex_letters = "0123456789abcdef";

/// Lines have 76 letters.
std::string to_base64(std::string_view bytes) {
  std::string out;
  size_t line = 0;
  for (size_t i = 0; i < bytes.size(); i += 3) {
    uint32_t group = 0;
    for (size_t at = i; at < i + 3; ++at) group = group << 8 | (at < bytes.size() ? static_cast<uint8_t>(bytes[at]) : 0);
    if (line == 76) out += '\n', line = 0;
    for (size_t letter = 0; letter < 4; ++letter, ++line)
      out += i + letter > bytes.size() ? '=' : base64_letters[group >> (18 - 6 * letter) & 63];
  }
  return out;
}

std::optional<std::string> of_base64(std::string_view text) {
  std::string out;
  uint32_t group = 0;
  int bits = 0;
  for (const char c : text) {
    if (c == ' ' || c == '\n' || c == '\r' || c == '\t' || c == '=') continue;
    const size_t value = base64_letters.find(c);
    if (value == base64_letters.npos) return std::nullopt;
    group = group << 6 | static_cast<uint32_t>(value);
    bits += 6;
    if (bits < 8) continue;
    bits -= 8;
    out += static_cast<char>(group >> bits & 0xff);
  }
  return out;
}

std::string escaped_bytes(std::string_view bytes) {
  std::string out;
  for (const char c : bytes) {
    const auto byte = static_cast<uint8_t>(c);
    if (c == '\\') out += "\\\\";
    else if (byte == 0 || byte > 0x7f)
      (((out += '\\') += static_cast<char>('0' + (byte >> 6))) += static_cast<char>('0' + (byte >> 3 & 7))) +=
          static_cast<char>('0' + (byte & 7));
    else out += c;
  }
  return out;
}

void encode(const Call& call) {
  const std::string format = sql::to_lower(call.text(1));
  std::string bytes = call.text(0);
  if (call.type(0) == SQLITE_TEXT) {  // a literal, which is bytea's text
    auto read = bytea_of(bytes);
    if (!read) return call.fail(read.error().error.message);
    bytes = *std::move(read);
  }
  if (format == "base64") return call.give(to_base64(bytes));
  if (format == "escape") return call.give(escaped_bytes(bytes));
  if (format != "hex") return call.fail("unrecognized encoding: \"" + format + "\"");
  std::string out;
  for (const char c : bytes) (out += hex_letters[static_cast<uint8_t>(c) >> 4]) += hex_letters[c & 15];
  call.give(out);
}

void decode(const Call& call) {
  const std::string format = sql::to_lower(call.text(1));
  const std::string text = call.text(0);
  std::optional<std::string> out;
  if (format == "base64") out = of_base64(text);
  else if (format == "hex" || format == "escape") {
    auto read = bytea_of(format == "hex" ? "\\x" + text : text);
    if (read) out = *std::move(read);
  } else {
    return call.fail("unrecognized encoding: \"" + format + "\"");
  }
  if (!out) return call.fail("invalid " + format + " data");
  call.give_value(codec::BlobView{*out});
}

/// a || b, of which one may be a literal.
void join_bytes(const Call& call) {
  std::string out;
  for (int i = 0; i < 2; ++i) {
    auto bytes = call.type(i) == SQLITE_TEXT ? bytea_of(call.text(i)) : SqlResult<Bytes>{call.text(i)};
    if (!bytes) return call.fail(bytes.error().error.message);
    out += *bytes;
  }
  call.give_value(codec::BlobView{out});
}
/// Argument i, which may be a literal; nullopt: it is no bytea, which has been told.
std::optional<Bytes> bytes_at(const Call& call, int i) {
  auto read = call.type(i) == SQLITE_TEXT ? bytea_of(call.text(i)) : SqlResult<Bytes>{call.text(i)};
  if (read) return *std::move(read);
  return call.fail(read.error().error.message), std::nullopt;
}
/// Argument 1, if it is a place below `size`; else that has been told.
std::optional<size_t> place_below(const Call& call, size_t size) {
  const int64_t at = call.integer(1);
  if (at >= 0 && at < static_cast<int64_t>(size)) return static_cast<size_t>(at);
  call.fail("index " + std::to_string(at) + " out of valid range, 0.." + std::to_string(static_cast<int64_t>(size) - 1));
  return std::nullopt;
}
void get_byte(const Call& call) {
  const auto bytes = bytes_at(call, 0);
  if (const auto at = bytes ? place_below(call, bytes->size()) : std::nullopt)
    call.give(int64_t{static_cast<uint8_t>((*bytes)[*at])});
}
void set_byte(const Call& call) {
  auto bytes = bytes_at(call, 0);
  const auto at = bytes ? place_below(call, bytes->size()) : std::nullopt;
  if (!at) return;
  (*bytes)[*at] = static_cast<char>(call.integer(2));
  call.give_value(codec::BlobView{*bytes});
}
void get_bit(const Call& call) {  // of each byte the lowest comes first
  const auto bytes = bytes_at(call, 0);
  if (const auto at = bytes ? place_below(call, bytes->size() * 8) : std::nullopt)
    call.give(int64_t{static_cast<uint8_t>((*bytes)[*at / 8]) >> (*at % 8) & 1});
}
void set_bit(const Call& call) {
  auto bytes = bytes_at(call, 0);
  const auto at = bytes ? place_below(call, bytes->size() * 8) : std::nullopt;
  if (!at) return;
  const int64_t bit = call.integer(2);
  if (bit != 0 && bit != 1) return call.fail("new bit must be 0 or 1");
  const uint32_t mask = uint32_t{1} << (*at % 8), was = static_cast<uint8_t>((*bytes)[*at / 8]);
  (*bytes)[*at / 8] = static_cast<char>(bit == 1 ? was | mask : was & ~mask);
  call.give_value(codec::BlobView{*bytes});
}
void bit_count(const Call& call) {
  int64_t out = 0;
  const auto bytes = bytes_at(call, 0);
  for (const char c : bytes.value_or(Bytes{})) out += std::popcount(static_cast<uint8_t>(c));
  if (bytes) call.give(out);
}
/// pg_btrim_bytes(value, bytes) and its like: without those of them that it begins, or ends, with.
template <bool start, bool end>
void trim_bytes(const Call& call) {
  const auto value = bytes_at(call, 0), gone = value ? bytes_at(call, 1) : std::nullopt;
  if (!gone) return;
  std::string_view left = *value;
  while (start && !left.empty() && gone->contains(left.front())) left.remove_prefix(1);
  while (end && !left.empty() && gone->contains(left.back())) left.remove_suffix(1);
  call.give_value(codec::BlobView{left});
}
/// libmd's, which returns digits.
using Digest = char* (*)(const uint8_t*, size_t, char*);
constexpr std::array<std::pair<std::string_view, Digest>, 5> digests{
    {{"md5", MD5Data}, {"sha1", SHA1Data}, {"sha256", SHA256Data}, {"sha384", SHA384Data}, {"sha512", SHA512Data}}};

void give_digest(const Call& call, Digest digest, const std::string& data) {
  std::array<char, SHA512_DIGEST_STRING_LENGTH> digits{};
  digest(reinterpret_cast<const uint8_t*>(data.data()), data.size(), digits.data());
  call.give_value(codec::BlobView{*bytea_of(std::string{"\\x"} + digits.data())});
}
/// OpenSSL's: libmd has none of this length.
void give_sha224(const Call& call, const std::string& data) {
  Bytes out(SHA224_DIGEST_LENGTH, '\0');
  SHA224(reinterpret_cast<const uint8_t*>(data.data()), data.size(), reinterpret_cast<uint8_t*>(out.data()));
  call.give_value(codec::BlobView{out});
}
void sha224(const Call& call) {
  const auto bytes = call.type(0) == SQLITE_TEXT ? bytea_of(call.text(0)) : SqlResult<Bytes>{call.text(0)};
  bytes ? give_sha224(call, *bytes) : call.fail(bytes.error().error.message);
}
/// digest('text', 'sha256')
void digest(const Call& call) {
  const std::string wanted = sql::to_lower(call.text(1));
  if (wanted == "sha224") return give_sha224(call, call.text(0));
  const auto* const found = std::ranges::find(digests, wanted, &std::pair<std::string_view, Digest>::first);
  found == digests.end() ? call.fail("Cannot use \"" + wanted + "\": No such hash algorithm")
                         : give_digest(call, found->second, call.text(0));
}
/// sha256('\\xdeadbeef')
template <Digest digest>
void digest_of_bytes(const Call& call) {
  const auto bytes = call.type(0) == SQLITE_TEXT ? bytea_of(call.text(0)) : SqlResult<Bytes>{call.text(0)};
  bytes ? give_digest(call, digest, *bytes) : call.fail(bytes.error().error.message);
}
std::optional<Encoding> encoding_of(const Call& call) {
  const auto encoding = Encoding::named(call.text(1));
  if (!encoding) call.fail("invalid encoding name \"" + call.text(1) + "\"");
  return encoding;
}
/// convert_from('\\xc3a9', 'UTF8')
void convert_from(const Call& call) {
  const auto encoding = encoding_of(call);
  if (!encoding) return;
  const auto bytes = call.type(0) == SQLITE_TEXT ? bytea_of(call.text(0)) : SqlResult<Bytes>{call.text(0)};
  if (!bytes) return call.fail(bytes.error().error.message);
  const auto text = encoding->to_utf8(*bytes);
  if (!text) return call.fail(text.error().error.message);
  const auto sound = check_utf8(*text);
  sound ? call.give(*text) : call.fail(sound.error().error.message);
}
void convert_to(const Call& call) {
  const auto encoding = encoding_of(call);
  if (!encoding) return;
  const auto bytes = encoding->from_utf8(call.text(0));
  bytes ? call.give_value(codec::BlobView{*bytes}) : call.fail(bytes.error().error.message);
}
void bit_length(const Call& call) { call.give(static_cast<int64_t>(call.text(0).size()) * 8); }

/// From a place that counts from 1, so many; SQLite's makes NULL of nothing.
void part_of_bytes(const Call& call) {
  const std::string bytes = call.text(0);
  const int64_t size = std::ssize(bytes);
  if (call.count() > 2 && call.integer(2) < 0) return call.fail("negative substring length not allowed");
  const auto place = [&](int i) { return std::clamp<int64_t>(call.integer(i), INT32_MIN, INT32_MAX); };
  const int64_t first = std::clamp<int64_t>(place(1) - 1, 0, size);
  const int64_t end = call.count() > 2 ? std::clamp<int64_t>(place(1) - 1 + place(2), first, size) : size;
  call.give_value(codec::BlobView{std::string_view{bytes}.substr(static_cast<size_t>(first), static_cast<size_t>(end - first))});
}

/// PostgreSQL's variant of Bob Jenkins's lookup3, as on little-endian machines. Programs make numbers for advisory locks with it.
void hash_text(const Call& call) {
  std::string text = call.text(0);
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
  call.give(int64_t{static_cast<int32_t>(state[2])});
}

constexpr std::array of_bytes{
    Function{"hashtext", strict<hash_text>},
    Function{"pg_substr_bytes", strict<part_of_bytes>},
    Function{"encode", strict<encode>},
    Function{"decode", strict<decode>},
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
    Function{"digest", strict<digest>}.steadily(),
    Function{"sha224", strict<sha224>}.steadily(),
    Function{"sha256", strict<digest_of_bytes<SHA256Data>>}.steadily(),
    Function{"sha384", strict<digest_of_bytes<SHA384Data>>}.steadily(),
    Function{"sha512", strict<digest_of_bytes<SHA512Data>>}.steadily(),
};

}  // namespace

std::span<const Function> byte_functions() { return of_bytes; }

}  // namespace ddb::pg
