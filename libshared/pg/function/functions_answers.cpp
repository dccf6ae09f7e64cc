// Functions in whose place SQLite has others with other answers: LIKE that minds case, letters beyond ASCII, and values as text.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/json.hpp"
#include "pg/type/letters.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/types.hpp"
#include "pg/type/utf8.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

void to_lower(const Call& call) { call.give(lower_letters(call.text(0))); }
void to_upper(const Call& call) { call.give(upper_letters(call.text(0))); }
void to_capitals(const Call& call) { call.give(capital_letters(call.text(0))); }

/// From 1 on, or before it; a length that is negative is an error.
void substring_of(const Call& call) {
  const std::string text = call.text(0);
  const int64_t start = std::clamp<int64_t>(call.integer(1), -INT32_MAX, INT32_MAX);
  const int64_t length = call.count() > 2 ? std::clamp<int64_t>(call.integer(2), -1, INT32_MAX) : INT32_MAX;
  if (length < 0) return call.fail("negative substring length not allowed");
  std::string_view rest = text;
  for (int64_t at = 1; at < start && !rest.empty(); ++at) (void)take_utf8(rest);
  const char* const begin = rest.data();
  for (int64_t at = std::max<int64_t>(start, 1); at < start + length && !rest.empty(); ++at) (void)take_utf8(rest);
  call.give(std::string_view{begin, static_cast<size_t>(rest.data() - begin)});
}

/// overlay(text PLACING other FROM start [FOR length])
void overlay(const Call& call) {
  const std::string text = call.text(0);
  const std::string other = call.text(1);
  const int64_t start = call.integer(2);
  if (start < 1) return call.fail("negative substring length not allowed");
  if (call.type(0) == SQLITE_BLOB) {
    const size_t before = std::min(static_cast<size_t>(start - 1), text.size());
    const int64_t gone = std::max<int64_t>(call.count() > 3 ? call.integer(3) : static_cast<int64_t>(other.size()), 0);
    const std::string rest = text.substr(std::min(before + static_cast<size_t>(gone), text.size()));
    return call.give_value(codec::BlobView{text.substr(0, before) + other + rest});
  }
  const auto letters = [](std::string_view of) { return std::ranges::count_if(of, [](char c) { return (c & 0xc0) != 0x80; }); };
  const int64_t length = call.count() > 3 ? call.integer(3) : letters(other);
  std::string_view rest = text;
  for (int64_t at = 1; at < start && !rest.empty(); ++at) (void)take_utf8(rest);
  const std::string before = text.substr(0, text.size() - rest.size());
  for (int64_t at = 0; at < length && !rest.empty(); ++at) (void)take_utf8(rest);
  call.give(before + other + std::string{rest});
}

// LIKE.

enum class Likeness : uint8_t { yes, no, never };  // never: nor if what stands before began later

Likeness matches(std::string_view text, std::string_view pattern, std::string_view escape) {
  while (!pattern.empty()) {
    if (pattern.front() == '%' && escape != "%") {
      while (!pattern.empty() && (pattern.front() == '%' || pattern.front() == '_')) {
        if (pattern.front() == '_') {
          if (text.empty()) return Likeness::never;
          (void)take_utf8(text);
        }
        pattern.remove_prefix(1);
      }
      if (pattern.empty()) return Likeness::yes;
      for (;; (void)take_utf8(text)) {
        const Likeness found = matches(text, pattern, escape);
        if (found != Likeness::no) return found;
        if (text.empty()) return Likeness::never;
      }
    }
    const bool any = pattern.front() == '_' && escape != "_";
    if (!any && !escape.empty() && pattern.front() == escape.front() && pattern.starts_with(escape))
      pattern.remove_prefix(escape.size());
    if (text.empty()) return Likeness::never;
    const uint32_t c = take_utf8(text);
    if (take_utf8(pattern) != c && !any) return Likeness::no;
  }
  return text.empty() ? Likeness::yes : Likeness::no;
}

void like(const Call& call, std::string text, std::string pattern) {
  const std::string escape = call.count() > 2 ? call.text(2) : "\\";
  std::string_view one = escape;
  if (!one.empty()) (void)take_utf8(one);
  if (!one.empty()) return call.fail("invalid escape string: it must be empty or one character");
  size_t escapes = 0;
  for (size_t end = pattern.size();
       !escape.empty() && end >= escape.size() && std::string_view{pattern}.substr(0, end).ends_with(escape);
       end -= escape.size())
    ++escapes;
  if (escapes % 2 == 1) return call.fail("LIKE pattern must not end with escape character");
  call.give(int64_t{matches(text, pattern, escape) == Likeness::yes});
}
void like_case(const Call& call) { like(call, call.text(0), call.text(1)); }
void like_nocase(const Call& call) { like(call, lower_letters(call.text(0)), lower_letters(call.text(1))); }

// Values as text.

void truth(const Call& call) { call.give(call.integer(0) != 0 ? "true" : "false"); }
void letter(const Call& call) { call.give(call.integer(0) != 0 ? "t" : "f"); }
template <uint32_t type>
void real_text(const Call& call) {
  Bytes out;
  put_text(out, type, call.view(0));
  call.give(out);
}
/// As numeric takes a double: with the digits that are sure, 15, or 6 of a float4.
template <int count>
void digits(const Call& call) {
  if (call.type(0) != SQLITE_FLOAT) return call.give_value(call.view(0));
  const auto number = Decimal::of(std::string_view{fmt::format("{:.{}g}", call.real(0), count)});
  if (!number) return call.give(infinity_text(call.real(0)));
  call.give(number->text());
}
/// pg_local(x[, type]): a moment as clocks in the session's time zone show it, or those of an array or a range.
void local(const Call& call) {
  Bytes out;
  put_text(out, call.count() > 1 ? static_cast<uint32_t>(call.integer(1)) : uint32_t{oid::timestamptz}, call.view(0),
           call.environment().settings->zone());
  call.give(out);
}
/// A jsonb whose elements are asked for by number: a value that has none is its own first one.
void json_list(const Call& call) {
  const std::string text = call.text(0);
  const size_t first = text.find_first_not_of(" \t\r\n");
  const bool nested = first != text.npos && (text[first] == '[' || text[first] == '{');
  call.give(nested ? text : "[" + text + "]");
}

void json_text(const Call& call) {
  if (const auto text = text_of_json(call.text(0))) call.give(*text);
}
/// As json_build_object() and its like write it.
void json_spaced(const Call& call) {
  std::string out;
  bool inside = false;  // a string
  const std::string json = call.text(0);
  for (size_t i = 0; i < json.size(); ++i) {
    if (json[i] == '"') inside = !inside;
    if (inside && json[i] == '\\') out += json[i++];
    out += !inside && json[i] == ':' ? " : " : !inside && json[i] == ',' ? ", " : std::string(1, json[i]);
  }
  call.give(out);
}
/// 2 = ANY (a)
void any(const Call& call) {
  if (call.null(1) || (call.null(0) && !array_of(call.text(1)).empty())) return;
  const std::string wanted = call.type(0) == SQLITE_BLOB ? "\\x" + to_hex(call.text(0)) : call.text(0);
  const bool real = call.type(0) == SQLITE_FLOAT;
  bool nulls = false;
  for (const auto& element : leaves_of(call.text(1))) {
    nulls = nulls || !element;
    const bool same =
        element && (*element == wanted || (real && std::strtod(element->c_str(), nullptr) == call.real(0)));  // 9.50
    if (same) return call.give(int64_t{1});
  }
  if (!nulls) call.give(int64_t{0});
}
void jsonb(const Call& call) {
  const auto text = jsonb_text(call.text(0));
  if (!text) return call.fail("invalid input syntax for type json: \"" + call.text(0) + "\"");
  call.give(*text);
}
void json(const Call& call) {
  const std::string text = call.text(0);
  if (!jsonb_text(text)) return call.fail("invalid input syntax for type json: \"" + text + "\"");
  call.give(text);
}
void varchar(const Call& call) {
  auto value = fitted(call.text(0), {.oid = oid::varchar, .modifier = static_cast<int32_t>(call.integer(1)) + 4});
  if (!value) return call.fail(value.error().error.message);
  call.give(std::get<std::string>(*value));
}

// Doubles.

constexpr std::array of_answers{
    Function{"pg_lower", strict<to_lower>},
    Function{"pg_upper", strict<to_upper>},
    Function{"pg_initcap", strict<to_capitals>},
    Function{"initcap", 1, strict<to_capitals>},
    Function{"pg_substr", strict<substring_of>},
    Function{"pg_overlay", strict<overlay>},
    Function{"pg_like", 2, strict<like_case>},
    Function{"pg_like", 3, strict<like_case>},
    Function{"pg_ilike", 2, strict<like_nocase>},
    Function{"pg_ilike", 3, strict<like_nocase>},
    Function{"pg_truth", 1, strict<truth>},
    Function{"pg_letter", 1, strict<letter>},
    Function{"pg_text4", 1, strict<real_text<oid::float4>>},
    Function{"pg_text8", 1, strict<real_text<oid::float8>>},
    Function{"pg_digits", 1, strict<digits<15>>},
    Function{"pg_digits4", 1, strict<digits<6>>},
    Function{"pg_local", 1, strict<local>}.needing(Needs::moment),
    Function{"pg_local", 2, strict<local>}.needing(Needs::moment),
    Function{"pg_json_text", 1, strict<json_text>},
    Function{"pg_json_as_list", 1, strict<json_list>},
    Function{"pg_jsonb", 1, strict<jsonb>},
    Function{"pg_json", 1, strict<json>},
    Function{"pg_json_spaced", 1, strict<json_spaced>},
    Function{"pg_any", 2, entry<any>},
    Function{"pg_varchar", 2, strict<varchar>},
};

}  // namespace

std::span<const Function> answer_functions() { return of_answers; }

}  // namespace ddb::pg
