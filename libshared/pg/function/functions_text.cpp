// PostgreSQL's functions of text and numbers that SQLite has not. Places and lengths count characters.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <vector>

#include "codec/key.hpp"
#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/utf8.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/query.hpp"
#include "sql/slt.hpp"

namespace ddb::pg {

namespace {

/// Where each character begins, and the end.
std::vector<size_t> characters(std::string_view text) {
  std::vector<size_t> out;
  for (size_t i = 0; i < text.size(); ++i)
    if ((static_cast<unsigned char>(text[i]) & 0xc0) != 0x80) out.push_back(i);
  out.push_back(text.size());
  return out;
}
int64_t length(std::string_view text) { return static_cast<int64_t>(characters(text).size()) - 1; }

/// Characters [first, last), as far as there are any.
std::string_view part(std::string_view text, int64_t first, int64_t last) {
  const auto begins = characters(text);
  const auto size = static_cast<int64_t>(begins.size()) - 1;
  first = std::clamp<int64_t>(first, 0, size);
  last = std::clamp<int64_t>(last, first, size);
  return text.substr(begins[static_cast<size_t>(first)], begins[static_cast<size_t>(last)] - begins[static_cast<size_t>(first)]);
}

/// The order is SQLite's, which keys have. NULLs do not count.
void extreme(const Call& call, bool greatest) {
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
void greatest(const Call& call) { extreme(call, true); }
void least(const Call& call) { extreme(call, false); }

/// pg_greatest(collation, a, b), and pg_least(): by SQLite, which knows the collation.
void extreme_by(const Call& call, std::string_view function) {
  std::string values;
  for (int i = 1; i < call.count(); ++i) values += values.empty() ? "(?)" : ", (?)";
  const std::string sql =
      "SELECT " + std::string{function} + "(column1 COLLATE " + sql::quote_name(call.text(0)) + ") FROM (VALUES " + values + ")";
  const auto query = sql::Query::prepare(sqlite3_context_db_handle(call.context()), sql);
  if (!query) return call.fail(query.error().message);
  for (int i = 1; i < call.count(); ++i) query->bind(i, call.view(i));
  if (query->step() == SQLITE_ROW) call.give_value(query->column(0));
}
void greatest_by(const Call& call) { extreme_by(call, "max"); }
void least_by(const Call& call) { extreme_by(call, "min"); }

void joined(const Call& call, int first, const std::string& separator) {
  std::string out;
  bool any = false;
  for (int i = first; i < call.count(); ++i) {
    if (call.null(i)) continue;
    if (std::exchange(any, true)) out += separator;
    out += call.text(i);
  }
  call.give(out);
}
void concat(const Call& call) { joined(call, 0, ""); }
void concat_ws(const Call& call) {
  if (!call.null(0)) joined(call, 1, call.text(0));
}

/// A negative length leaves so many out on the other side.
void left(const Call& call) {
  const std::string text = call.text(0);
  const int64_t wanted = call.integer(1);
  call.give(part(text, 0, wanted < 0 ? length(text) + std::max<int64_t>(wanted, -INT32_MAX) : wanted));
}
void right(const Call& call) {
  const std::string text = call.text(0);
  const int64_t wanted = std::clamp<int64_t>(call.integer(1), -INT32_MAX, INT32_MAX);
  call.give(part(text, wanted < 0 ? -wanted : length(text) - wanted, INT64_MAX));
}

void repeat(const Call& call) {
  const std::string text = call.text(0);
  const auto times = static_cast<size_t>(std::max<int64_t>(call.integer(1), 0));
  if (!text.empty() && times > result_bytes_max / text.size()) return call.fail("requested length too large");
  std::string out;
  for (size_t i = 0; i < times && !text.empty(); ++i) out += text;
  call.give(out);
}

/// Cut, or filled up with another text over and over.
void pad(const Call& call, bool before) {
  const std::string text = call.text(0);
  const std::string filling = call.count() > 2 ? call.text(2) : " ";
  const int64_t wanted = std::max<int64_t>(call.integer(1), 0);
  const int64_t missing = wanted - length(text);
  if (missing <= 0 || filling.empty()) return call.give(part(text, 0, wanted));
  if (wanted > static_cast<int64_t>(result_bytes_max) / 4) return call.fail("requested length too large");
  std::string fill;
  const int64_t each = length(filling);
  for (int64_t have = 0; have < missing; have += each) fill += part(filling, 0, missing - have);
  call.give(before ? fill + text : text + fill);
}
void lpad(const Call& call) { pad(call, true); }
void rpad(const Call& call) { pad(call, false); }

void reverse(const Call& call) {
  const std::string text = call.text(0);
  const auto begins = characters(text);
  std::string out;
  for (size_t i = begins.size() - 1; i > 0; --i) out += std::string_view{text}.substr(begins[i - 1], begins[i] - begins[i - 1]);
  call.give(out);
}

/// From 1 on; from the end where it is negative.
void split_part(const Call& call) {
  const std::string text = call.text(0);
  const std::string separator = call.text(1);
  int64_t wanted = call.integer(2);
  if (wanted == 0) return call.fail("field position must not be zero");
  std::vector<std::string_view> parts;
  std::string_view rest = text;
  for (size_t at = separator.empty() ? rest.npos : rest.find(separator); at != rest.npos; at = rest.find(separator)) {
    parts.push_back(rest.substr(0, at));
    rest.remove_prefix(at + separator.size());
  }
  parts.push_back(rest);
  if (wanted < 0) wanted += static_cast<int64_t>(parts.size()) + 1;
  call.give(wanted > 0 && wanted <= static_cast<int64_t>(parts.size()) ? parts[static_cast<size_t>(wanted) - 1]
                                                                       : std::string_view{});
}

/// position(part IN text); strpos(text, part)
void place(const Call& call, int part_at, int text_at) {
  const std::string text = call.text(text_at);
  const size_t at = text.find(call.text(part_at));
  const bool bytes = call.type(text_at) == SQLITE_BLOB;
  call.give(at == text.npos ? int64_t{0} : (bytes ? static_cast<int64_t>(at) : length(std::string_view{text}.substr(0, at))) + 1);
}
void position(const Call& call) { place(call, 0, 1); }
void strpos(const Call& call) { place(call, 1, 0); }

/// trim(BOTH 'x' FROM text): what is to go comes first.
void trim_sides(const Call& call, bool start, bool end) {
  const std::string all = call.text(0);
  const std::string text = call.text(1);
  if (call.type(1) == SQLITE_BLOB) {
    std::string_view rest = text;
    while (start && !rest.empty() && all.contains(rest.front())) rest.remove_prefix(1);
    while (end && !rest.empty() && all.contains(rest.back())) rest.remove_suffix(1);
    return call.give_value(codec::BlobView{rest});
  }
  const auto begins = characters(text);
  const auto gone = [&](size_t i) { return all.contains(std::string_view{text}.substr(begins[i], begins[i + 1] - begins[i])); };
  size_t first = 0;
  size_t last = begins.size() - 1;
  while (start && first < last && gone(first)) ++first;
  while (end && last > first && gone(last - 1)) --last;
  call.give(std::string_view{text}.substr(begins[first], begins[last] - begins[first]));
}
void trim_both(const Call& call) { trim_sides(call, true, true); }
void trim_start(const Call& call) { trim_sides(call, true, false); }
void trim_end(const Call& call) { trim_sides(call, false, true); }

void char_length(const Call& call) { call.give(length(call.text(0))); }
void octet_length(const Call& call) { call.give(static_cast<int64_t>(call.text(0).size())); }
void starts_with(const Call& call) { call.give(int64_t{call.text(0).starts_with(call.text(1))}); }
/// Of an address, which may have the length of its network's mask behind it.
void host(const Call& call) { call.give(call.text(0).substr(0, call.text(0).find('/'))); }
void mask_length(const Call& call) {
  const std::string address = call.text(0);
  const size_t slash = address.find('/');
  const int64_t whole = address.contains(':') ? 128 : 32;
  call.give(slash == std::string::npos ? whole : std::strtoll(address.c_str() + slash + 1, nullptr, 10));
}

void md5(const Call& call) { call.give(sql::md5(call.text(0))); }
void quote_ident(const Call& call) { call.give(shown_identifier(call.text(0))); }
void quote_literal(const Call& call) { call.give(shown_literal(call.text(0))); }

void quote_nullable(const Call& call) { call.give(call.null(0) ? "NULL" : shown_literal(call.text(0))); }

void chr(const Call& call) {
  const int64_t code = call.integer(0);
  if (code == 0) return call.fail("null character not permitted");
  if (code < 0) return call.fail("character number must be positive");
  if (code > 0x10ffff || (code >= 0xd800 && code < 0xe000))
    return call.fail("requested character not valid for encoding: " + std::to_string(code));
  std::string out;
  append_utf8(out, static_cast<uint32_t>(code));
  call.give(out);
}
void ascii(const Call& call) {
  const std::string text = call.text(0);
  std::string_view rest = text;
  call.give(rest.empty() ? int64_t{0} : int64_t{take_utf8(rest)});
}
void hexadecimal(const Call& call) { call.give(fmt::format("{:x}", static_cast<uint64_t>(call.integer(0)))); }

/// translate(text, from, to): letter by letter; those that `to` is too short for go.
void translate(const Call& call) {
  const std::string text = call.text(0);
  const std::string from = call.text(1);
  const std::string to = call.text(2);
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const uint32_t letter = take_utf8(rest);
    std::string_view old = from;
    std::string_view fresh = to;
    uint32_t found = letter;
    bool gone = false;
    while (!old.empty()) {
      const bool wanted = take_utf8(old) == letter;
      const uint32_t other = fresh.empty() ? 0 : take_utf8(fresh);
      if (!wanted) continue;
      gone = other == 0;
      found = other;
      break;
    }
    if (!gone) append_utf8(out, found);
  }
  call.give(out);
}

/// parse_ident('"A".b'): the names that points part. A second argument that is false allows anything behind them.
void parse_identifier(const Call& call) {
  const std::string text = call.text(0);
  const auto refused = [&] { call.fail("string is not a valid identifier: \"" + text + "\""); };
  const auto starts = [](char c) { return (c & 0x80) != 0 || c == '_' || ((c | 32) >= 'a' && (c | 32) <= 'z'); };
  const auto next = [&](size_t at) { return at < text.size() ? text[at] : '\0'; };
  const auto behind_space = [&](size_t at) { return std::min(text.find_first_not_of(" \t\n\r\f", at), text.size()); };
  Array out;
  for (size_t at = behind_space(0);; at = behind_space(at + 1)) {
    std::string name;
    if (next(at) == '"') {
      for (++at; at < text.size() && (text[at] != '"' || next(at + 1) == '"'); ++at) {
        name += text[at];
        if (text[at] == '"') ++at;
      }
      if (at == text.size() || name.empty()) return refused();
      ++at;
    } else {
      const size_t first = at;
      while (starts(next(at)) || (at > first && (sql::is_digit(next(at)) || next(at) == '$'))) ++at;
      name = sql::to_lower(std::string_view{text}.substr(first, at - first));
      if (name.empty()) return refused();
    }
    out.emplace_back(std::move(name));
    at = behind_space(at);
    if (next(at) == '.') continue;
    if (at < text.size() && (call.count() < 2 || call.integer(1) != 0)) return refused();
    return call.give(array_text(out));
  }
}

void random_uuid(const Call& call) {
  std::array<unsigned char, 16> bytes{};
  sqlite3_randomness(bytes.size(), bytes.data());
  bytes[6] = static_cast<unsigned char>((bytes[6] & 0x0f) | 0x40);
  bytes[8] = static_cast<unsigned char>((bytes[8] & 0x3f) | 0x80);
  std::string out;
  for (size_t i = 0; i < bytes.size(); ++i)
    out += fmt::format("{}{:02x}", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "", bytes[i]);
  call.give(out);
}
/// At least 0, below 1.
void random(const Call& call) {
  uint64_t bits = 0;
  sqlite3_randomness(sizeof bits, &bits);
  call.give_value(static_cast<double>(bits >> 11) * 0x1p-53);
}

constexpr std::array of_text{
    Function{"greatest", -1, entry<greatest>},
    Function{"least", -1, entry<least>},
    Function{"pg_greatest", -1, entry<greatest_by>},
    Function{"pg_least", -1, entry<least_by>},
    Function{"concat", entry<concat>},
    Function{"concat_ws", entry<concat_ws>},
    Function{"pg_left", strict<left>},
    Function{"pg_right", strict<right>},
    Function{"lpad", strict<lpad>},
    Function{"rpad", strict<rpad>},
    Function{"repeat", strict<repeat>},
    Function{"reverse", strict<reverse>},
    Function{"split_part", strict<split_part>},
    Function{"pg_position", 2, strict<position>},
    Function{"strpos", strict<strpos>},
    Function{"char_length", strict<char_length>},
    Function{"character_length", strict<char_length>},
    Function{"octet_length", strict<octet_length>},
    Function{"starts_with", strict<starts_with>},
    Function{"host", strict<host>},
    Function{"masklen", strict<mask_length>},
    Function{"md5", strict<md5>}.steadily(),
    Function{"quote_ident", strict<quote_ident>},
    Function{"quote_literal", strict<quote_literal>},
    Function{"gen_random_uuid", entry<random_uuid>}.needing(Needs::moment),
    Function{"quote_nullable", entry<quote_nullable>},
    Function{"chr", strict<chr>},
    Function{"ascii", strict<ascii>},
    Function{"to_hex", strict<hexadecimal>},
    Function{"translate", strict<translate>},
    Function{"parse_ident", strict<parse_identifier>},
    Function{"uuid_generate_v4", entry<random_uuid>}.needing(Needs::moment),
    Function{"uuid_generate_v1", entry<random_uuid>}.needing(Needs::moment),
    Function{"pg_random", entry<random>}.needing(Needs::moment),
    Function{"pg_btrim", 2, strict<trim_both>},
    Function{"pg_ltrim", 2, strict<trim_start>},
    Function{"pg_rtrim", 2, strict<trim_end>},
};

}  // namespace

std::span<const Function> text_functions() { return of_text; }

}  // namespace ddb::pg
