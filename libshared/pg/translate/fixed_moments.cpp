#include "pg/translate/fixed_moments.hpp"

#include <ranges>

#include "pg/query/bind/resolutions.hpp"
#include "pg/query/parts.hpp"
#include "pg/translate/binding.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// The type of the items of an array, of the ends of ranges, or of both; any other type itself.
uint32_t innermost_type(uint32_t type) {
  if (type_of(type).element != oid::unknown) type = type_of(type).element;
  if (is_multirange(type)) type = range_of_multirange(type);
  return is_range(type) ? element_of_range(type) : type;
}

/// True if each moment in a literal begins with its year, so that DateStyle does not matter.
bool has_years_first(std::string_view literal) {
  constexpr std::string_view punctuation = "{}[](),\"\\ ";
  for (size_t at = literal.find_first_not_of(punctuation); at != literal.npos;
       at = literal.find_first_not_of(punctuation, literal.find(',', at)))
    if (literal.substr(at).find_first_not_of("0123456789") != 4) return false;
  return true;
}

}  // namespace

std::optional<std::string> fixed_moment_text(const std::string& literal, uint32_t type, const Zone& zone) {
  const uint32_t inner = innermost_type(type);
  if (!is_moment(inner) || is_named_moment(literal) || (inner != oid::timestamptz && has_years_first(literal)))
    return std::nullopt;
  const auto moment = take_value(literal, type, Format::text, zone);
  if (!moment || !std::holds_alternative<std::string>(*moment)) return std::nullopt;
  std::string fixed = text_of_value(type, codec::to_view(*moment), Zone{});
  return fixed == literal ? std::nullopt : std::optional{std::move(fixed)};
}

void fix_moments(const Reading& reading, const Node& expression, const sql::Table& table, const std::vector<std::string>& rows,
                 SourceEditor& editor, const sql::Column* column) {
  const std::vector<const Node*> constants = nodes_with(expression, "sval");
  const std::vector<const Node*> calls = nodes_with(expression, "funcname");
  if (constants.empty() && (calls.empty() || reading.schema.routines.empty())) return;
  queries::Resolutions found;
  const auto bound = reading.with_context([&](queries::Context context) {
    context.resolutions = &found;
    queries::Site site{.column = column};
    for (const std::string& row : rows) site.rows.push_back(bound_row(table, row, context));
    queries::bind_part(expression, reading.text.size(), context, std::move(site));
  });
  if (!bound) return;
  for (const Node* const call : calls)
    if (hides_behind_built_in(*call, found, reading.schema)) editor.qualify(*call, "public");
  for (const auto& literal : std::views::reverse(found.literals))  // of a node that is bound twice, the last type counts
    for (const Node* const constant : constants)                   // other literals are those of views and functions
      if (constant->offset() == literal.offset && (*constant)["sval"].text() == literal.text)
        if (const auto text = fixed_moment_text(literal.text, literal.type, reading.zone))
          editor.replace_string(*constant, *text);
}

void fix_moments_of_domain(const Reading& reading, const Node& expression, std::string_view type, SourceEditor& editor) {
  sql::Table table;
  sql::Column& value = table.columns.emplace_back();
  value.id = 1, value.name = "value", value.type = as_declared(type_of(type_written(reading.schema, type).oid).name);
  const bool is_default = nodes_with(expression, "fields").empty() && is_moment(declared_type(value.type).oid);
  fix_moments(reading, expression, table, {""}, editor, is_default ? &value : nullptr);
}

}  // namespace ddb::pg
