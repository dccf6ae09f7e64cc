#include "pg/type/defaults.hpp"

#include <algorithm>

#include "pg/type/numbers.hpp"
#include "pg/type/types.hpp"
#include "pg/type/values.hpp"
#include "pg/type/zone.hpp"
#include "sql/parse/head.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/definition_text.hpp"

namespace ddb::pg {

std::string nextval_text(std::string_view sequence) {
  const bool plain = sequence.find_first_not_of("abcdefghijklmnopqrstuvwxyz_0123456789") == sequence.npos;
  return "nextval(" + sql::quote_text(plain ? std::string{sequence} : sql::quote_name(sequence)) + ")";
}

/// Of SQLite's own types, as datetime, it stays what SQLite has.
std::string own_moment(const sql::Column& column) {
  if (!sql::equal_nocase(column.default_sql, "CURRENT_TIMESTAMP") && !sql::equal_nocase(column.default_sql, "CURRENT_DATE"))
    return {};
  const std::string type = sql::to_lower(column.type);
  if (!type.starts_with("timestamp") && type != "date") return {};
  const DeclaredType declared = declared_type(type);
  if (sql::equal_nocase(column.default_sql, "CURRENT_DATE") && declared.oid != oid::date && is_moment(declared.oid))
    return "(pg_" + std::string{type_of(declared.oid).name} + "(pg_current_date()))";
  const std::string places = declared.modifier < 0 ? "" : ", " + std::to_string(declared.modifier) + ")";  // timestamp(3) rounds
  const std::string open = places.empty() ? "(" : "(pg_places(";
  switch (declared.oid) {
    case oid::timestamptz: return open + "pg_current_timestamp()" + places + ")";
    case oid::timestamp: return open + "pg_localtimestamp()" + places + ")";
    case oid::date: return "(pg_current_date())";
    default: return {};
  }
}

std::optional<std::string> typed_default(std::string_view declared, std::string_view text) {
  const uint32_t type = checked_type(declared);
  if (type == oid::unknown || is_enumeration(type) || type_of(type).category == 'S') return std::nullopt;
  const DeclaredType kind = declared_type(declared);
  const auto value = type == oid::numeric || is_time(type) || kind.drops_zeros ? take_fitted(text, kind, Format::text)
                                                                               : take_value(text, type, Format::text);
  if (!value) return std::nullopt;
  if (type == oid::boolean) return *value == codec::Value{int64_t{1}} ? "TRUE" : "FALSE";
  if (const auto* const blob = std::get_if<codec::Blob>(&*value)) return "x'" + to_hex(blob->bytes) + "'";
  if (const auto* const written = std::get_if<std::string>(&*value); written != nullptr && (type != oid::numeric || kind.exact))
    return *written == text ? std::nullopt : std::optional{sql::quote_text(*written)};
  const std::string number = text_of_value(type == oid::money ? oid::numeric : type, codec::to_view(*value), Zone{});
  return number == "Infinity" ? "9e999" : number == "-Infinity" ? "-9e999" : number;
}

std::string with_typed_defaults(const sql::Table& table, std::string_view create) {
  if (std::ranges::all_of(table.columns, &std::string::empty, &sql::Column::default_sql)) return std::string{create};
  sql::TableText text{create};
  const sql::ParsedStatement& s = text.statement();
  for (const sql::Column& column : table.columns) {
    const sql::TableDescriptor::Column& declared = text.declared().column(column.name);
    const auto [first, last] = declared.default_value;
    if (first + 1 != last) continue;
    const bool is_text = s.tokens[first].kind == sql::TokenKind::string;
    if (const std::string typed = is_text ? typed_default(column.type, s.name(first)).value_or("") : own_moment(column);
        !typed.empty())
      text.set_value(text.default_of(declared), typed);
  }
  return text.print();
}

}  // namespace ddb::pg
