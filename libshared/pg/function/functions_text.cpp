// PostgreSQL's functions of text and numbers that SQLite has not. Places and lengths count characters.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>

#include "base/text.hpp"
#include "codec/key.hpp"
#include "pg/function/call.hpp"
#include "pg/function/kernels.hpp"
#include "pg/type/array.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/numeric.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/utf8.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/query.hpp"
#include "sql/slt.hpp"

namespace ddb::pg {

namespace {

std::string_view first_characters(std::string_view text, int64_t count) { return take_characters(text, count); }

/// The order is SQLite's, which keys have. NULLs do not count.
template <bool greatest>
void extreme(const Call& call) {
  int best = -1;
  Bytes best_key;
  for (int i = 0; i < call.count(); ++i) {
    if (call.null(i)) continue;
    Bytes key;
    codec::append_key_part(key, call.view(i));
    if (best < 0 || (greatest ? key > best_key : key < best_key)) best = i, best_key = std::move(key);
  }
  if (best >= 0) call.give_value(call.view(best));
}

/// pg_greatest(collation, a, b), and pg_least(): by SQLite, which knows the collation.
template <bool greatest>
void extreme_by(const Call& call) {
  std::string values;
  for (int i = 1; i < call.count(); ++i) values += values.empty() ? "(?)" : ", (?)";
  const std::string sql = fmt::format("SELECT {}(column1 COLLATE {}) FROM (VALUES {})", greatest ? "max" : "min",
                                      sql::quote_name(call.text(0)), values);
  const auto query = sql::Query::prepare(call.db(), sql);
  if (!query) return call.fail(query.error());
  for (int i = 1; i < call.count(); ++i) query->bind(i, call.view(i));
  if (query->step() == SQLITE_ROW) call.give_value(query->column(0));
  else call.fail(sql::sqlite_error(call.db()));
}

std::string concat(const Call& call) { return joined_texts(call.texts(0), ""); }
std::string concat_ws(const Call& call, std::string_view separator) { return joined_texts(call.texts(1), separator); }

/// A negative length leaves so many out on the other side.
std::string_view left(std::string_view text, int64_t wanted) {
  return first_characters(text, wanted < 0 ? characters_in(text) + wanted : wanted);
}
std::string_view right(std::string_view text, int64_t wanted) {
  (void)take_characters(text, wanted < 0 ? -std::max(wanted, -INT64_MAX) : characters_in(text) - wanted);
  return text;
}

SqlResult<std::string> repeat(std::string_view text, int64_t times) {
  if (!text.empty() && std::cmp_greater(times, result_bytes_max / text.size()))
    return refuse(SqlState::program_limit_exceeded, "requested length too large");
  const size_t size = text.size() * static_cast<size_t>(std::max<int64_t>(times, 0));
  std::string out{text.substr(0, size)};
  out.reserve(size);
  while (out.size() < size) out.append(out, 0, size - out.size());
  sql::spend(size);
  return out;
}

/// Cut, or filled up with another text over and over.
template <bool before>
SqlResult<std::string> pad(const std::string& text, int64_t wanted, std::optional<std::string_view> given) {
  const std::string_view filling = given.value_or(" ");
  const int64_t missing = std::max<int64_t>(wanted, 0) - characters_in(text), each = characters_in(filling);
  if (missing <= 0 || each == 0) return std::string{first_characters(text, wanted)};
  if (wanted > static_cast<int64_t>(result_bytes_max) / 4)
    return refuse(SqlState::program_limit_exceeded, "requested length too large");
  std::string fill;
  for (int64_t have = 0; have < missing; have += each) sql::spend(), fill += first_characters(filling, missing - have);
  return before ? fill + text : text + fill;
}

std::string reverse(std::string_view text) {
  std::string out(text.size(), '\0');
  while (!text.empty()) {
    const std::string_view character = take_characters(text, 1);
    sql::spend();
    character.copy(out.data() + text.size(), character.size());
  }
  return out;
}

/// From 1 on; from the end where it is negative.
SqlResult<std::string_view> split_part(std::string_view text, std::string_view separator, int64_t wanted) {
  if (wanted == 0) return refuse(SqlState::invalid_parameter_value, "field position must not be zero");
  const auto parts = split_at(text, separator);
  const auto place = static_cast<size_t>(wanted < 0 ? wanted + std::ssize(parts) : wanted - 1);
  return place < parts.size() ? parts[place] : "";
}

/// position(part IN text); strpos(text, part)
template <int text_at>
int64_t place(const Call& call) {
  const std::string_view text = call.bytes(text_at);
  const size_t at = find_part(text, call.bytes(1 - text_at));
  return at == text.npos ? 0
                         : (call.type(text_at) == SQLITE_BLOB ? static_cast<int64_t>(at) : characters_in(text.substr(0, at))) + 1;
}

/// trim(BOTH 'x' FROM text): what is to go comes first.
template <bool start, bool end>
void trim_sides(const Call& call, std::string_view gone, std::string_view text) {
  if (call.type(1) == SQLITE_BLOB) return call.give_value(codec::BlobView{trimmed_of(text, gone, start, end)});
  while (start && !text.empty() && gone.contains(first_characters(text, 1)))
    sql::spend(gone.size()), (void)take_characters(text, 1);
  for (size_t at = text.size(); end && at-- > 0;) {
    if (!begins_character(text[at])) continue;
    sql::spend(gone.size());
    if (!gone.contains(text.substr(at))) break;
    text = text.substr(0, at);
  }
  call.give(text);
}

size_t octet_length(std::string_view text) { return text.size(); }
bool starts_with(std::string_view text, std::string_view start) { return text.starts_with(start); }
/// Of an address, which may have the length of its network's mask behind it.
std::string_view host(std::string_view address) { return address.substr(0, address.find('/')); }
int64_t mask_length(const std::string& address) {
  const size_t slash = address.find('/');
  return slash != std::string::npos ? std::strtoll(address.c_str() + slash + 1, nullptr, 10) : address.contains(':') ? 128 : 32;
}

std::string quote_nullable(std::optional<std::string_view> text) { return text ? shown_literal(*text) : "NULL"; }

SqlResult<std::string> chr(int64_t code) {
  if (code == 0) return refuse(SqlState::program_limit_exceeded, "null character not permitted");
  if (code < 0) return refuse(SqlState::invalid_parameter_value, "character number must be positive");
  if (code > 0x10ffff || (code >= 0xd800 && code < 0xe000))
    return refuse(SqlState::program_limit_exceeded, "requested character not valid for encoding: " + std::to_string(code));
  std::string out;
  append_utf8(out, static_cast<uint32_t>(code));
  return out;
}
uint32_t ascii(std::string_view text) { return text.empty() ? 0 : take_utf8(text); }
std::string hexadecimal(uint64_t number) { return fmt::format("{:x}", number); }

/// Letter by letter; those that `to` is too short for go.
std::string translate(std::string_view text, std::string_view from, std::string_view to) {
  std::string out;
  while (!text.empty()) {
    const std::string_view letter = take_characters(text, 1);
    const size_t at = from.find(letter);
    sql::spend(1 + from.size());
    std::string_view others = to;
    if (at != from.npos) (void)take_characters(others, characters_in(from.substr(0, at)));
    out += at == from.npos ? letter : first_characters(others, 1);
  }
  return out;
}

/// parse_ident('"A".b'): the names that points part. A second argument that is false allows anything behind them.
SqlResult<Array> parse_identifier(std::string_view text, std::optional<bool> alone) {
  const auto belongs = [](char c) { return (c & 0x80) != 0 || c == '_' || c == '$' || is_ascii_letter(c) || sql::is_digit(c); };
  const auto refused = [&] {
    return refuse(SqlState::invalid_parameter_value, fmt::format("string is not a valid identifier: \"{}\"", text));
  };
  constexpr std::string_view spaces = " \t\n\r\f";
  std::string_view rest = text;
  Array out;
  do {
    rest = trimmed_of(rest, spaces, true, false);
    const size_t quoted = quoted_size(rest);
    if (quoted == 0 && (rest.empty() || rest.front() == '$' || sql::is_digit(rest.front()))) return refused();
    out.emplace_back(quoted > 0 ? sql::unquote(rest.substr(0, quoted)) : sql::to_lower(take_while(rest, belongs)));
    if (out.back() == "") return refused();
    rest = trimmed_of(rest.substr(quoted), spaces, true, false);
  } while (take_prefix(rest, "."));
  return rest.empty() || alone == false ? SqlResult<Array>{out} : refused();
}

void random_uuid(const Call& call) {
  std::array<unsigned char, 16> bytes{};
  sqlite3_randomness(bytes.size(), bytes.data());
  bytes[6] = static_cast<unsigned char>((bytes[6] & 0x0f) | 0x40);
  bytes[8] = static_cast<unsigned char>((bytes[8] & 0x3f) | 0x80);
  call.give(uuid_text(Bytes{bytes.begin(), bytes.end()}));
}
SqlResult<void> set_seed(const Call& call, double seed) {
  if (!(std::abs(seed) <= 1)) return refuse(SqlState::invalid_parameter_value, "the seed must be from -1 to 1");
  const auto split_mix = [&](uint64_t step) {
    uint64_t bits = static_cast<uint64_t>(static_cast<int64_t>(seed * (0x1p52 - 1))) + step * 0x9e3779b97f4a7c15;
    bits = (bits ^ bits >> 30) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ bits >> 27) * 0x94d049bb133111eb;
    return bits ^ bits >> 31;
  };
  call.environment().note_effect();
  call.environment().settings->random_state().emplace(split_mix(1), split_mix(2));
  return {};
}
/// At least 0, below 1.
void random(const Call& call) {
  if (auto& state = call.environment().settings->random_state()) {  // xoroshiro128**, so that a seed gives PostgreSQL's numbers
    const uint64_t first = state->first, mixed = first ^ state->second;
    *state = {std::rotl(first, 24) ^ mixed ^ (mixed << 16), std::rotl(mixed, 37)};
    return call.give_value(static_cast<double>(std::rotl(first * 5, 7) * 9 >> 12) * 0x1p-52);
  }
  uint64_t bits = 0;
  sqlite3_randomness(sizeof bits, &bits);
  call.give_value(static_cast<double>(bits >> 11) * 0x1p-53);
}

}  // namespace

constinit const FunctionList text_functions{
    Function{"greatest", -1, entry<extreme<true>>}.in_batches(
        kernels::with<kernels::extreme, batch::Op::greater, codec::Collation::binary>),
    Function{"least", -1, entry<extreme<false>>}.in_batches(
        kernels::with<kernels::extreme, batch::Op::less, codec::Collation::binary>),
    Function{"pg_greatest", -1, entry<extreme_by<true>>},
    Function{"pg_least", -1, entry<extreme_by<false>>},
    Function{"concat", entry<concat>},
    Function{"concat_ws", entry<concat_ws>},
    Function{"pg_left", strict<left>}.in_batches(kernels::left),
    Function{"pg_right", strict<right>},
    Function{"lpad", strict<pad<true>>},
    Function{"rpad", strict<pad<false>>}.in_batches(kernels::right_pad),
    Function{"repeat", strict<repeat>},
    Function{"reverse", strict<reverse>},
    Function{"split_part", strict<split_part>},
    Function{"pg_position", 2, strict<place<1>>},
    Function{"strpos", strict<place<0>>}.in_batches(kernels::operation_kernel<batch::Op::position>),
    Function{"char_length", strict<characters_in>}.in_batches(kernels::operation_kernel<batch::Op::length>),
    Function{"character_length", strict<characters_in>},
    Function{"octet_length", strict<octet_length>},
    Function{"starts_with", strict<starts_with>},
    Function{"host", strict<host>},
    Function{"masklen", strict<mask_length>},
    Function{"md5", strict<sql::md5>}.steadily(),
    Function{"quote_ident", strict<shown_identifier>},
    Function{"quote_literal", strict<shown_literal>},
    Function{"gen_random_uuid", entry<random_uuid>}.needing(Needs::moment),
    Function{"quote_nullable", entry<quote_nullable>},
    Function{"chr", strict<chr>},
    Function{"ascii", strict<ascii>},
    Function{"to_hex", strict<hexadecimal>},
    Function{"translate", strict<translate>},
    Function{"parse_ident", strict<parse_identifier>},
    Function{"uuid_generate_v4", entry<random_uuid>}.needing(Needs::moment),
    Function{"uuid_generate_v1", entry<random_uuid>}.needing(Needs::moment),
    Function{"setseed", with_effect<strict<set_seed>>}.needing(Needs::session),
    Function{"pg_random", entry<random>}.needing(Needs::moment),
    Function{"pg_btrim", 2, strict<trim_sides<true, true>>},
    Function{"pg_ltrim", 2, strict<trim_sides<true, false>>},
    Function{"pg_rtrim", 2, strict<trim_sides<false, true>>},
};

}  // namespace ddb::pg
