#include "pg/type/enumeration.hpp"

#include <algorithm>

#include "base/cause.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

std::optional<Enumeration> Enumeration::of(const sql::SchemaObject& view) {
  const auto* const stored = sql::object_as<sql::EnumDescriptor>(view);
  return stored == nullptr ? std::nullopt : std::optional{Enumeration{view.name, stored->labels}};
}

std::optional<Enumeration> Enumeration::find(const sql::Schema& schema, std::string_view name) {
  const sql::SchemaObject* view = schema.find_type(name);
  return view == nullptr ? std::nullopt : of(*view);
}

std::optional<Enumeration> Enumeration::find(const sql::Schema& schema, uint32_t type) {
  for (const auto& [id, view] : schema.types)
    if (type_of_enumeration(view.name) == type) return of(view);
  return std::nullopt;
}

uint32_t Enumeration::type() const { return type_of_enumeration(name); }

std::optional<size_t> Enumeration::place(std::string_view label) const {
  const auto found = std::ranges::find(labels, label);
  return found == labels.end() ? std::nullopt : std::optional{static_cast<size_t>(found - labels.begin())};
}

SqlResult<std::string> Enumeration::value(const std::string& label) const {
  if (place(label)) return label;
  return refuse(Error{SqlState::invalid_text_representation, "invalid input value for enum " + name + ": \"" + label + "\""}.with(
      Cause::no_such_label, {.name = label}));
}

/// SQLite makes numbers of such texts in a column with this word in its type.
SqlResult<void> Enumeration::check_storable() const {
  const auto number = [](const std::string& label) {
    return !label.empty() && label.find_first_not_of("0123456789+-.eE ") == std::string::npos;
  };
  if (!sql::to_lower(name).contains("int") || std::ranges::none_of(labels, number)) return {};
  return refuse("0A000", "labels that are numbers are not supported in a type with \"int\" in its name",
                "give the type another name");
}

std::string enumeration_collation(uint32_t type) { return "pg_enum_" + std::to_string(type); }

}  // namespace ddb::pg
