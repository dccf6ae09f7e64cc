// JSON that is looked into, and made of values and rows; and rows as records.
#include <algorithm>
#include <array>

#include "pg/query/type_rules.hpp"
#include "pg/translate/translator.hpp"
#include "pg/translate/typing.hpp"

namespace ddb::pg {

namespace {

/// As a row has it: char(n) with its spaces.
std::string shown_column(const std::string& table, const std::string& column, const Kind& kind) {
  const std::string name = sql::quote_name(table) + "." + sql::quote_name(column);
  const bool filled = kind.type == oid::bpchar && kind.modifier > 4;
  return filled ? "rpad(" + name + ", " + std::to_string(kind.modifier - 4) + ")" : name;
}

}  // namespace

/// -> and ->>, #> and #>>. SQLite's operators take a key as a path: '2020-01-01' and 'a.b' are none.
void Typing::json(Part& left, size_t at, size_t tokens, std::string_view op, Part& right) {
  const uint32_t type = left.kind.type == oid::json ? oid::json : oid::jsonb;
  Part all = left;
  all.last = right.last;
  change(at, at + tokens, ",");
  if (!op.starts_with('#') && left.kind.type == oid::jsonb && is_integer(right.kind.type)) call(left, "pg_json_as_list");
  wrap(all, op.starts_with('#') ? "pg_json_at(" : "pg_json_get(", ")");
  const bool text = op.ends_with(">>");
  if (text) wrap(all, type == oid::json ? "pg_json_words(" : "pg_json_text(", ")");
  left.kind = {.type = text ? uint32_t{oid::text} : type};
}

/// Of a table's row an object, of all else what to_json() says.
void Typing::as_json(Part& part, bool in_lines) {
  const std::string type = std::to_string(part.form == Form::text ? uint32_t{oid::text} : part.kind.type);
  if (part.form != Form::row) {
    with_spaces(part);
    const bool array = type_of(part.kind.type).category == 'A';
    part.kind.type == oid::numeric&& part.form != Form::parameter ? exactly(part) : settle(part);
    wrap(part, "pg_to_json(", ", " + type + (in_lines && array ? ", 1)" : ")"));
    part.kind = {.type = oid::json};
    part.level = atom;
    return;
  }
  constexpr size_t columns_max = 60;  // SQLite's functions take 127 arguments
  const Source& source = *part.source;
  expect(source.columns.size() <= columns_max);
  std::string row = in_lines ? "char(10, 32) || " : "";
  row += source.lacking ? "pg_json_row_or_null(" : "pg_json_row(";
  for (size_t i = 0; i < source.columns.size(); ++i) {
    const auto& [name, kind] = source.columns[i];
    const std::string column = shown_column(source.name, name, kind);
    const int32_t scale = kind.type == oid::numeric && !kind.exact && kind.modifier >= 4 ? (kind.modifier - 4) & 0x7ff : -1;
    row += (i == 0 ? "" : ", ") + sql::quote_text(name) + ", pg_to_json(" +
           (scale < 0 ? column : "pg_numeric(" + column + ", " + std::to_string(scale) + ")") + ", " + std::to_string(kind.type) +
           ")";
  }
  change(part.first, part.last, row + ")");
  part.form = Form::other;
  part.kind = {.type = oid::json, .nullable = source.lacking};
}

void Typing::as_record(Part& part) {
  constexpr size_t columns_max = 120;  // SQLite's functions take 127 arguments
  const Source& source = *part.source;
  expect(source.columns.size() <= columns_max);
  std::string row;
  for (const auto& [name, kind] : source.columns) {
    const std::string column = shown_column(source.name, name, kind);
    const char* const text = kind.type == oid::boolean       ? "pg_letter("
                             : kind.type == oid::float4      ? "pg_text4("
                             : is_real(kind.type)            ? "pg_text8("
                             : kind.type == oid::timestamptz ? "pg_local("
                                                             : "(";
    const int32_t scale = kind.type == oid::numeric && !kind.exact && kind.modifier >= 4 ? (kind.modifier - 4) & 0x7ff : -1;
    row += (row.empty() ? "" : ", ") +
           (scale < 0 ? text + column + ")" : "pg_numeric(" + column + ", " + std::to_string(scale) + ")");
  }
  // An outer join has found no row where there is not even a key.
  const std::string nothing = "'(" + std::string(source.columns.size() - 1, ',') + ")'";
  change(part.first, part.last, source.lacking ? "nullif(pg_record(" + row + "), " + nothing + ")" : "pg_record(" + row + ")");
  part.form = Form::other;
  part.kind = {.type = source.type, .nullable = source.lacking};
  part.renamed = true;
}

/// json_build_object() and its like, and jsonb's: that is written otherwise where it is shown.
bool Typing::makes_json(Part& out, const std::string& function, std::vector<Part>& given, size_t name) {
  const bool binary = function.starts_with("jsonb_") || function == "to_jsonb";
  const std::string plain = function.starts_with("jsonb_")                          ? "json_" + function.substr(6)
                            : function == "to_jsonb" || function == "array_to_json" ? "to_json"
                                                                                    : function;
  static constexpr std::array<std::string_view, 6> makers{"json_build_object", "json_build_array", "json_agg",
                                                          "json_object_agg",   "to_json",          "row_to_json"};
  if (std::ranges::count(makers, plain) == 0) return false;
  const bool one = plain == "to_json" || plain == "row_to_json";
  const bool row = one && !given.empty() && given.front().form == Form::row;
  expect(!one || !given.empty());
  if (!ok_) return true;
  const bool nullable = one && given.front().kind.nullable;
  const std::string type = std::to_string(given.empty()                      ? 0
                                          : given.front().form == Form::text ? uint32_t{oid::text}
                                                                             : given.front().kind.type);
  for (size_t i = 0; i < given.size(); ++i) {
    const bool key = plain.contains("object") && i % 2 == 0;
    if (key) as_text(given[i]);
    else if (!one || row) as_json(given[i], plain == "json_agg");
    else given[i].kind.type == oid::numeric&& given[i].form != Form::parameter ? exactly(given[i]) : settle(given[i]);
    if (one && !row) with_spaces(given[i]);
    if (row) break;
  }
  if (one) {
    change(name, name + 1, row ? "" : "pg_to_json_or_null");
    if (!row) wrap({.first = given.front().first, .last = given.front().last}, "", ", " + type);
  }
  if (plain == "json_build_object") change(name, name + 1, "pg_json_object");
  if (plain == "json_build_array") change(name, name + 1, "pg_json_list");
  if (plain == "json_object_agg") change(name, name + 1, "pg_json_object_agg");
  out.kind = {.type = binary ? oid::jsonb : oid::json, .nullable = nullable || plain.ends_with("_agg")};
  return true;
}

}  // namespace ddb::pg
