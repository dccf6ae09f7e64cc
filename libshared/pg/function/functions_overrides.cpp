// Functions in whose place SQLite has others with other answers: LIKE that minds case, letters beyond ASCII, and values as text.
#include <fmt/format.h>

#include <algorithm>

#include "base/text.hpp"
#include "pg/function/call.hpp"
#include "pg/function/kernels.hpp"
#include "pg/type/array.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/json.hpp"
#include "pg/type/letters.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/styled_text.hpp"
#include "pg/type/types.hpp"
#include "pg/type/utf8.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// From 1 on, or before it; a length that is negative is an error.
SqlResult<std::string_view> substring_of(std::string_view text, int64_t from, std::optional<int64_t> wanted) {
  const int64_t start = std::clamp<int64_t>(from, -INT32_MAX, INT32_MAX);
  const int64_t length = std::min<int64_t>(wanted.value_or(INT32_MAX), INT32_MAX);
  if (length < 0) return refuse(SqlState::substring_error, "negative substring length not allowed");
  (void)take_characters(text, start - 1);
  return take_characters(text, start + length - std::max<int64_t>(start, 1));
}

/// overlay(text PLACING other FROM start [FOR length])
void overlay(const Call& call, std::string_view text, std::string_view other, int64_t start, std::optional<int64_t> length) {
  if (start < 1) return call.fail(SqlState::substring_error, "negative substring length not allowed");
  const bool of_bytes = call.type(0) == SQLITE_BLOB;
  const auto place = [&](int64_t count) {
    return std::min(of_bytes ? static_cast<size_t>(std::max<int64_t>(count, 0)) : behind_characters(text, 0, count), text.size());
  };
  const int64_t kept = std::min<int64_t>(start - 1, INT32_MAX);
  const int64_t gone = std::min<int64_t>(length.value_or(of_bytes ? std::ssize(other) : characters_in(other)), INT32_MAX);
  std::string out = fmt::format("{}{}{}", text.substr(0, place(kept)), other, text.substr(place(kept + gone)));
  of_bytes ? call.give(codec::Blob{std::move(out)}) : call.give(out);
}

// LIKE.

enum class Likeness : uint8_t { yes, no, never };  // never: nor if what stands before began later

Likeness matches(std::string_view text, std::string_view pattern, std::string_view escape) {
  while (!pattern.empty()) {
    sql::spend();
    if (pattern.front() == '%' && escape != "%") {
      while (!pattern.empty() && (pattern.front() == '%' || pattern.front() == '_')) {
        if (pattern.front() == '_') {
          if (text.empty()) return Likeness::never;
          (void)take_utf8(text);
        }
        pattern.remove_prefix(1);
      }
      if (pattern.empty()) return Likeness::yes;
      const bool is_plain = static_cast<signed char>(pattern.front()) > 0 && !escape.starts_with(pattern.front());
      for (;; (void)take_utf8(text)) {
        if (is_plain) text.remove_prefix(std::min(text.find(pattern.front()), text.size()));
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

SqlResult<bool> like_case(std::string_view text, std::string_view pattern, std::optional<std::string_view> given) {
  const std::string_view escape = given.value_or("\\");
  if (characters_in(escape) > 1)
    return refuse(SqlState::invalid_escape_sequence, "invalid escape string: it must be empty or one character");
  size_t escapes = 0;
  for (std::string_view rest = pattern; !escape.empty() && rest.ends_with(escape); rest.remove_suffix(escape.size())) ++escapes;
  if (escapes % 2 == 1) return refuse(SqlState::invalid_escape_sequence, "LIKE pattern must not end with escape character");
  return matches(text, pattern, escape) == Likeness::yes;
}
SqlResult<bool> like_nocase(std::string_view text, std::string_view pattern, std::optional<std::string_view> escape) {
  return like_case(lower_letters(text), lower_letters(pattern), escape);
}
SqlResult<bool> like_bytes(std::string_view text, std::string_view pattern, std::optional<std::string_view> escape) {
  const auto characters = [](std::string_view bytes) {
    std::string out;
    for (const char byte : bytes) append_utf8(out, static_cast<uint8_t>(byte));
    return out;
  };
  return like_case(characters(text), characters(pattern), characters(escape.value_or("\\")));
}

// Values as text.

void truth(const Call& call) { call.give(call.integer(0) != 0 ? "true" : "false"); }
void letter(const Call& call) { call.give(call.integer(0) != 0 ? "t" : "f"); }
template <uint32_t type>
std::string real_text(const Call& call) {
  return text_of_value(type, call.view(0));
}
/// As numeric takes a double: with the digits that are sure, 15, or 6 of a float4.
template <int count>
void sure_digits(const Call& call) {
  if (call.type(0) != SQLITE_FLOAT) return call.give_value(call.view(0));
  const auto number = Decimal::of(std::string_view{fmt::format("{:.{}g}", call.real(0), count)});
  number ? call.give(*number) : call.give(infinity_text(call.real(0)));
}
/// A shape has the name, the type and the shape of each field.
std::vector<Field> fields_in_shape(std::string_view shape) {
  const Array parts = shape.starts_with('{') && !holds_arrays(shape) ? array_of(shape) : Array{};
  std::vector<Field> out;
  for (size_t i = 0; i + 2 < parts.size(); i += 3)
    out.push_back({.name = {},
                   .type = number_in<uint32_t>(parts[i + 1].value_or("")).value_or(0),
                   .parts = fields_in_shape(parts[i + 2].value_or(""))});
  return out;
}
/// pg_local(x[, type]): a moment as clocks in the session's time zone show it, or those of an array or a range.
/// pg_local(text, shape): such a text in the session's styles. Releases up to 0.4.0 return it as it is.
std::string local(const Call& call, std::string_view, std::optional<uint32_t> type) {
  if (type == oid::unknown && call.zone().styles() != Styles{})
    if (const auto fields = fields_in_shape(call.bytes(1)); !fields.empty())
      return styled_text(call.text(0), fields.front().type, call.zone(), fields.front().parts);
  return text_of_value(type.value_or(oid::timestamptz), call.view(0), call.zone());
}
/// A jsonb whose elements are asked for by number: a value that has none is its own first one.
std::string json_list(const std::string& text) {
  return trimmed(text).starts_with('[') || trimmed(text).starts_with('{') ? text : "[" + text + "]";
}

/// As json_build_object() and its like write it.
std::string json_spaced(std::string_view json) {
  std::string out;
  bool inside = false;  // a string
  for (size_t i = 0; i < json.size(); ++i) {
    if (json[i] == '"') inside = !inside;
    if (inside && json[i] == '\\') out += json[i++];
    out += !inside && json[i] == ':' ? " : " : !inside && json[i] == ',' ? ", " : std::string(1, json[i]);
  }
  return out;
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
    if (same) return call.give(1);
  }
  if (!nulls) call.give(0);
}
Json jsonb(Json parsed) { return parsed; }
void json(const Call& call, const Json&) { call.give(call.bytes(0)); }
SqlResult<codec::Value> varchar(std::string text, int32_t length) {
  return fitted(std::move(text), {.oid = oid::varchar, .modifier = length + 4});
}

}  // namespace

constinit const FunctionList answer_functions{
    Function{"pg_lower", strict<lower_letters>},
    Function{"pg_upper", strict<upper_letters>},
    Function{"pg_initcap", strict<capital_letters>},
    Function{"initcap", 1, strict<capital_letters>},
    Function{"pg_substr", strict<substring_of>}.in_batches(sql::report::substring_kernel),
    Function{"pg_overlay", strict<overlay>},
    Function{"pg_like", 2, strict<like_case>}.in_batches(kernels::with<kernels::like, batch::PatternKind::like>),
    Function{"pg_like_bytes", -1, strict<like_bytes>},
    Function{"pg_like", 3, strict<like_case>},
    Function{"pg_ilike", 2, strict<like_nocase>}.in_batches(kernels::with<kernels::like, batch::PatternKind::ilike>),
    Function{"pg_ilike", 3, strict<like_nocase>},
    Function{"pg_truth", 1, strict<truth>},
    Function{"pg_letter", 1, strict<letter>},
    Function{"pg_text4", 1, strict<real_text<oid::float4>>},
    Function{"pg_text8", 1, strict<real_text<oid::float8>>},
    Function{"pg_digits", 1, strict<sure_digits<15>>},
    Function{"pg_digits4", 1, strict<sure_digits<6>>},
    Function{"pg_local", 1, strict<local>}.needing(Needs::moment),
    Function{"pg_local", 2, strict<local>}.needing(Needs::moment),
    Function{"pg_json_text", 1, strict<text_of_json>},
    Function{"pg_json_as_list", 1, strict<json_list>},
    Function{"pg_jsonb", 1, strict<jsonb>},
    Function{"pg_json", 1, strict<json>},
    Function{"pg_json_spaced", 1, strict<json_spaced>},
    Function{"pg_any", 2, entry<any>},
    Function{"pg_varchar", 2, strict<varchar>},
};

}  // namespace ddb::pg
