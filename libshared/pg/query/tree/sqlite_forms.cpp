#include "pg/query/tree/sqlite_forms.hpp"

#include <algorithm>
#include <array>

#include "pg/query/tree/build.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

/// Functions of function_table.cpp that every connection has under the same name.
constexpr auto namesakes = std::to_array<std::string_view>({"abs",       "ceil",   "ceiling",     "floor",
                                                            "round",     "trunc",  "sign",        "sqrt",
                                                            "exp",       "ln",     "log",         "log10",
                                                            "power",     "pow",    "mod",         "pi",
                                                            "random",    "sin",    "cos",         "tan",
                                                            "asin",      "acos",   "atan",        "atan2",
                                                            "sinh",      "cosh",   "tanh",        "asinh",
                                                            "acosh",     "atanh",  "degrees",     "radians",
                                                            "length",    "lower",  "upper",       "substr",
                                                            "substring", "ltrim",  "rtrim",       "replace",
                                                            "format",    "date",   "json_object", "json_array_length",
                                                            "md5",       "digest", "sha224",      "sha256",
                                                            "sha384",    "sha512", "count",       "min",
                                                            "max",       "sum",    "avg"});
/// Those that every connection has with PostgreSQL's meaning.
constexpr auto typed_namesakes = std::to_array<std::string_view>(
    {"nextval", "currval", "lastval", "setval", "to_tsvector", "to_tsquery", "plainto_tsquery", "phraseto_tsquery",
     "websearch_to_tsquery", "setweight", "strip", "numnode", "tsquery_phrase"});

bool is_postgres_function(std::string_view name) {
  if (name.starts_with("pg_") || name.starts_with("current_") || name == "session_user" || name == "greatest" || name == "least")
    return true;
  return !signatures_of(name).empty() && std::ranges::count(namesakes, name) + std::ranges::count(typed_namesakes, name) == 0;
}

Value without_idle_nodes(const Value& value) {
  const bool casts_leaf = value.op == Op::affinity && value.operands[0].operands.empty() &&
                          value.name == (value.operands[0].op == Op::number ? "numeric" : "text");
  if (casts_leaf || value.op == Op::parentheses) return without_idle_nodes(value.operands[0]);
  return mapped(value, {.value = without_idle_nodes});
}

}  // namespace

std::string_view sqlite_function_like(std::string_view function) {
  static constexpr std::pair<std::string_view, std::string_view> renamed[]{{"btrim", "trim"},
                                                                           {"char_length", "length"},
                                                                           {"character_length", "length"},
                                                                           {"jsonb_array_length", "json_array_length"},
                                                                           {"json_build_object", "json_object"},
                                                                           {"jsonb_build_object", "json_object"},
                                                                           {"json_build_array", "json_array"},
                                                                           {"jsonb_build_array", "json_array"},
                                                                           {"json_typeof", "json_type"},
                                                                           {"jsonb_typeof", "json_type"}};
  return look_up(renamed, function).value_or(std::ranges::count(namesakes, function) > 0 ? function : "");
}

std::string postgres_function_in(const Value& rewritten) {
  std::string found;
  any_node(rewritten, [&](const Value& one) {
    if (found.empty() && (one.op == Op::call || one.op == Op::collate) && is_postgres_function(one.name)) found = one.name;
    return !found.empty();
  });
  return found;
}

bool computes_the_same(const Value& a, const Value& b) { return same(without_idle_nodes(a), without_idle_nodes(b)); }

std::optional<Value> like_as_glob(const Value& text, const Value& pattern, bool negate, char escape) {
  if (pattern.form != Form::untyped && pattern.form != Form::constant) return std::nullopt;
  const std::string& like = pattern.literal;
  std::string glob;
  for (size_t i = 0; i < like.size(); ++i) {
    const bool itself = like[i] == escape;
    if (itself && ++i == like.size()) return std::nullopt;
    const char c = like[i];
    if (!itself && (c == '%' || c == '_')) glob += c == '%' ? '*' : '?';
    else if (c == '*' || c == '?' || c == '[') ((glob += '[') += c) += ']';
    else glob += c;
  }
  return infix(text, negate ? Operator::not_glob : Operator::glob, glob);
}

Value regexp_match(const Value& text, const Value& pattern, bool negate, bool ignores_case) {
  return infix(text, negate ? Operator::not_regexp : Operator::regexp,
               ignores_case ? infix("(?i)", Operator::concatenate, pattern, oid::text) : pattern);
}

Value json_type_name(const Value& document) {
  static constexpr std::pair<const char*, const char*> names[]{
      {"text", "string"}, {"integer", "number"}, {"real", "number"}, {"true", "boolean"}, {"false", "boolean"}};
  Value out = call("json_type", oid::text, {document});
  for (const auto& [of_sqlite, of_postgres] : names) out = called("replace", out, oid::text, {of_sqlite, of_postgres});
  return out;
}

Value hash_as_uuid(const Value& hash) {
  Value out = called("substr", hash, oid::text, {1, 8});
  for (const int first : {9, 13, 17, 21}) {
    const Value part = first < 21 ? called("substr", hash, oid::text, {first, 4}) : called("substr", hash, oid::text, {first});
    out = infix(infix(out, Operator::concatenate, "-", oid::text), Operator::concatenate, part, oid::uuid);
  }
  return parenthesized(std::move(out));
}

}  // namespace ddb::pg::queries
