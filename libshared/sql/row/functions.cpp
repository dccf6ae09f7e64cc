#include "sql/row/functions.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string>
#include <string_view>

#include "base/text.hpp"
#include "codec/decimal_order.hpp"
#include "sql/parse/long_call.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/regexp/regexp.hpp"
#include "sql/rewrite/sqlite_bugs.hpp"
#include "sql/row/hashes.hpp"
#include "sql/row/ranges.hpp"
#include "sql/row/stable_results.hpp"
#include "sql/tsearch/functions.hpp"

namespace ddb::sql {

namespace {

std::string_view text_of(sqlite3_value* value) {
  const auto* text = reinterpret_cast<const char*>(sqlite3_value_text(value));
  return text == nullptr ? std::string_view{} : std::string_view{text, static_cast<size_t>(sqlite3_value_bytes(value))};
}

void result(sqlite3_context* context, const std::string& text) {
  sqlite3_result_text64(context, text.data(), text.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
}

/// text REGEXP pattern is regexp(pattern, text).
void regexp(sqlite3_context* context, int, sqlite3_value** arguments) try {
  const LongCall interruptible;
  if (sqlite3_value_type(arguments[0]) == SQLITE_NULL || sqlite3_value_type(arguments[1]) == SQLITE_NULL) return;
  const auto* compiled = static_cast<const RegExp*>(sqlite3_get_auxdata(context, 0));
  if (compiled == nullptr) {
    auto made = RegExp::compile(text_of(arguments[0]), {.fold = sqlite3_user_data(context) != nullptr});
    if (!made) return set_error(context, made.error());
    const bool matches = made->matches(text_of(arguments[1]));
    sqlite3_set_auxdata(context, 0, new RegExp{*std::move(made)}, [](void* old) { delete static_cast<RegExp*>(old); });
    return sqlite3_result_int(context, matches ? 1 : 0);
  }
  sqlite3_result_int(context, compiled->matches(text_of(arguments[1])) ? 1 : 0);
} catch (const Interrupted&) {
  sqlite3_result_error_code(context, SQLITE_INTERRUPT);
}

/// \XXXX, \+XXXXXX, \uXXXX, \UXXXXXXXX and \\.
void unistr(sqlite3_context* context, int, sqlite3_value** arguments) {
  if (sqlite3_value_type(arguments[0]) == SQLITE_NULL) return;
  const std::string_view text = text_of(arguments[0]);
  std::string out;
  for (size_t at = 0; at < text.size();) {
    if (text[at] != '\\') {
      out += text[at++];
      continue;
    }
    const char kind = at + 1 < text.size() ? text[at + 1] : '\0';
    if (kind == '\\') {
      out += '\\';
      at += 2;
      continue;
    }
    const size_t prefix = kind == '+' || kind == 'u' || kind == 'U' ? 2 : 1;
    const size_t digits = kind == '+' ? 6 : kind == 'U' ? 8 : 4;
    const std::string hex{text.substr(at + prefix, digits)};
    if (hex.size() != digits || hex.find_first_not_of("0123456789abcdefABCDEF") != hex.npos)
      return set_error(context, {SqlState::invalid_parameter_value, "invalid Unicode escape"});
    append_utf8(out, static_cast<uint32_t>(std::strtoul(hex.c_str(), nullptr, 16)));
    at += prefix + digits;
  }
  result(context, out);
}

std::string real_text(double value) {
  std::array<char, 64> text{};
  sqlite3_snprintf(text.size(), text.data(), "%!.15g", value);
  if (std::strtod(text.data(), nullptr) != value) sqlite3_snprintf(text.size(), text.data(), "%!.20e", value);
  return text.data();
}

/// As quote(), but what has control characters becomes a call of unistr().
std::string quoted(sqlite3_value* value) {
  switch (sqlite3_value_type(value)) {
    case SQLITE_NULL: return "NULL";
    case SQLITE_INTEGER: return std::to_string(sqlite3_value_int64(value));
    case SQLITE_FLOAT: return real_text(sqlite3_value_double(value));
    case SQLITE_BLOB: {
      constexpr std::string_view digits = "0123456789ABCDEF";
      const auto* bytes = static_cast<const uint8_t*>(sqlite3_value_blob(value));
      std::string out = "X'";
      for (int i = 0; i < sqlite3_value_bytes(value); ++i) (out += digits[bytes[i] >> 4]) += digits[bytes[i] & 15];
      return out += "'";
    }
    default: break;
  }
  const std::string_view text = text_of(value);
  const auto is_control = [](char c) { return c > 0 && c < ' '; };
  const bool escapes = std::ranges::any_of(text, is_control);
  std::string out = escapes ? "unistr('" : "'";
  for (const char c : text) {
    if (escapes && is_control(c)) {
      out += c < 16 ? "\\u000" : "\\u001";
      out += "0123456789abcdef"[c & 15];
    } else {
      out += c;
      if (c == '\'' || (escapes && c == '\\')) out += c;
    }
  }
  return out += escapes ? "')" : "'";
}

}  // namespace

void add_functions(sqlite3* db) {
  static char fold;  // any address
  constexpr int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
  const auto add = [&](const char* name, int arguments, void* data, void (*function)(sqlite3_context*, int, sqlite3_value**)) {
    sqlite3_create_function_v2(db, name, arguments, flags, data, function, nullptr, nullptr, nullptr);
  };
  use_stable_results(db);
  add("regexp", 2, nullptr, regexp);
  add("regexpi", 2, &fold, regexp);
  add("unistr", 1, nullptr, unistr);
  tsearch::add_functions(db);
  add_hashes(db);
  add_range_functions(db);
  add("set_new", 2, nullptr, [](sqlite3_context*, int, sqlite3_value**) {});  // write/new_values.hpp
  // As if it told something new each time: SQLite calls others before it knows whether they are wanted.
  sqlite3_create_function_v2(
      db, "raise_error", -1, SQLITE_UTF8 | SQLITE_INNOCUOUS, nullptr,
      [](sqlite3_context* context, int count, sqlite3_value** arguments) {
        const SqlState state = SqlState::parse(count > 1 ? text_of(arguments[1]) : "", SqlState::general_error);
        set_error(context, {state, std::string{count > 0 ? text_of(arguments[0]) : ""}});
      },
      nullptr, nullptr, nullptr);
  add_remedy_functions(db);
  add("pg_ahead", 1, nullptr,
      [](sqlite3_context* context, int, sqlite3_value** arguments) { sqlite3_result_value(context, arguments[0]); });
  // RT4. A session with an interpreter replaces these.
  for (const char* name : {"pg_call", "pg_call_stable"})
    sqlite3_create_function_v2(
        db, name, -1, SQLITE_UTF8 | SQLITE_INNOCUOUS, nullptr,
        [](sqlite3_context* context, int count, sqlite3_value** arguments) {
          const std::string function = count > 0 ? std::string{text_of(arguments[0])} : std::string{};
          set_error(context,
                    {SqlState::feature_not_supported, "function " + function + " needs a session, and cannot be called here"});
        },
        nullptr, nullptr, nullptr);
  for (const char* name : {"pg_fires", "pg_fire"})
    sqlite3_create_function_v2(
        db, name, -1, SQLITE_UTF8 | SQLITE_INNOCUOUS, nullptr,
        [](sqlite3_context* context, int count, sqlite3_value** arguments) {
          const std::string trigger = count > 0 ? std::string{text_of(arguments[0])} : std::string{};
          set_error(context,
                    {SqlState::feature_not_supported,
                     "trigger " + trigger + " runs PL/pgSQL, which sessions of PostgreSQL's clients do: connect by --pg"});
        },
        nullptr, nullptr, nullptr);
  add("unistr_quote", 1, nullptr,
      [](sqlite3_context* context, int, sqlite3_value** arguments) { result(context, quoted(arguments[0])); });
  sqlite3_create_collation_v2(
      db, "decimal", SQLITE_UTF8, nullptr,
      [](void*, int size_a, const void* a, int size_b, const void* b) {
        return codec::compare_decimals({static_cast<const char*>(a), static_cast<size_t>(size_a)},
                                       {static_cast<const char*>(b), static_cast<size_t>(size_b)});
      },
      nullptr);
}

}  // namespace ddb::sql
