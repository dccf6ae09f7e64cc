#include "pg/type/range_type.hpp"

#include "pg/type/definitions.hpp"
#include "pg/type/scan.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view element_column = "range_subtype";

std::string declared(std::string_view word, const RangeType& type) {
  return std::string{word} + " " + sql::quote_name(type.name) + "(" + std::to_string(type.element) + ")";
}

}  // namespace

std::optional<RangeType> RangeType::of(const sql::View& view) {
  if (!view.sql.contains(element_column)) return std::nullopt;
  return decoded(view.sql, [&]() -> std::optional<RangeType> {
    const sql::ParsedStatement s = sql::parse_statement(view.sql);
    size_t i = 0;
    while (i < s.tokens.size() && !s.symbol(i, "(")) ++i;
    if (i + 5 >= s.tokens.size() || s.name(i + 1) != element_column || !s.is(i + 4, "SELECT"))
      return std::nullopt;  // (...) AS SELECT 25
    const auto number = number_in<uint32_t>(s.at(i + 5));
    return number ? std::optional{RangeType{view.name, *number}} : std::nullopt;
  });
}

std::optional<RangeType> RangeType::find(const sql::Schema& schema, std::string_view name) {
  const sql::View* const view = schema.find_view(name);
  return view == nullptr ? std::nullopt : of(*view);
}

std::optional<RangeType> RangeType::find(const sql::Schema& schema, uint32_t type) {
  for (const auto& [id, view] : schema.views)
    if (type_of_made_range(view.name, element_of_range(type)) == type) return of(view);
  return std::nullopt;
}

std::string RangeType::create_text() const {
  return "CREATE VIEW " + sql::quote_name(name) + " (" + std::string{element_column} + ") AS SELECT " + std::to_string(element);
}

std::string RangeType::declaration() const { return declared(range_word, *this); }

std::string RangeType::array_declaration() const { return declared(range_array_word, *this); }

uint32_t RangeType::type() const { return type_of_made_range(name, element); }

}  // namespace ddb::pg
