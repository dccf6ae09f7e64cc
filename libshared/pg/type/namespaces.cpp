#include "pg/type/namespaces.hpp"

#include <algorithm>
#include <utility>

#include "pg/type/definitions.hpp"
#include "pg/type/identifier.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/parse/written_names.hpp"

namespace ddb::pg {

std::string temporary_name(std::string_view name) { return sql::plain_stored_name({temporary_schema, name}); }

std::string bound_name(const sql::Schema& schema, std::string_view stored) {
  const Place place = place_of(schema, stored);
  return sql::quote_name(place.schema) + "." + sql::quote_name(place.name);
}

std::string with_type_bound(const sql::Schema& schema, std::string_view words) {
  if (!has_namespaces(schema)) return std::string{words};
  const WrittenName type = WrittenName::of(words);
  const bool is_stored_name = type.schema.empty() && place_of(schema, type.name).name != type.name;
  return is_stored_name ? bound_name(schema, type.name) + type.rest : std::string{words};
}

bool has_temporary(const sql::Schema& schema, std::string_view stored) {
  const sql::Table* table = schema.find_table(stored);
  if (table == nullptr) table = schema.find_table_of_index(stored);
  return table != nullptr && table->id >= temporary_ids;
}

bool is_temporary_space(const sql::Schema& schema, std::string_view space) {
  return space == "pg_temp" || space == temporary_schema || (space == "temp" && find_namespace(schema, space) == nullptr);
}

std::string without_temporary_prefixes(std::string message) { return sql::without_mark(std::move(message), temporary_prefix); }

std::string shown_place(const Place& place, bool with_schema) {
  return (with_schema ? shown_identifier(place.schema) + "." : "") + shown_identifier(place.name);
}

std::string shown_name(const sql::Schema& schema, std::string_view stored, const std::vector<std::string>& path) {
  const Place place = place_of(schema, stored);
  const auto hides = [&](const std::string& other) {
    const std::string name = sql::stored_name_of(schema, {other, place.name});
    return other != place.schema && (schema.find_table(name) != nullptr || schema.find_object(name) != nullptr);
  };
  const auto found = std::ranges::find(path, place.schema);
  const bool is_first = found != path.end() ? std::none_of(path.begin(), found, hides) : place.schema == "public";
  const bool visible = place.schema == temporary_schema || (is_first && !has_temporary(schema, temporary_name(place.name)));
  return visible ? std::string{place.name} : std::string{place.schema} + "." + std::string{place.name};
}

static std::vector<std::string> listed_schemas(std::string_view setting) {
  return decoded(setting, [&] { return sql::listed_names(setting); });
}

static std::vector<std::string> existing_schemas(std::vector<std::string> names, std::string_view user,
                                                 const sql::Schema& schema) {
  std::ranges::replace(names, std::string_view{"$user"}, user);
  std::erase_if(names, [&](const std::string& name) { return name != "public" && find_namespace(schema, name) == nullptr; });
  return names;
}

std::vector<std::string> path_of(std::string_view setting, std::string_view user, const sql::Schema& schema) {
  return existing_schemas(listed_schemas(setting), user, schema);
}

std::vector<std::string> path_with_temporaries(std::string_view setting, std::string_view user, const sql::Schema& schema) {
  std::vector<std::string> out = path_of(setting, user, schema);
  if (schema.tables.empty() || schema.tables.rbegin()->first < temporary_ids) return out;
  const std::vector<std::string> listed = listed_schemas(setting);
  const auto own = std::ranges::find_if(listed, [](const std::string& name) { return sql::same_name(name, "pg_temp"); });
  if (own == listed.end()) return out.emplace(out.begin(), temporary_schema), out;
  const auto place = std::ssize(existing_schemas({listed.begin(), own}, user, schema));
  out.insert(out.begin() + place, {"pg_catalog", std::string{temporary_schema}});
  return out;
}

std::string creation_schema(const std::vector<std::string>& path) {
  const auto found = std::ranges::find_if(path, [](const std::string& space) { return !space.starts_with("pg_"); });
  return found == path.end() ? "public" : *found;
}

}  // namespace ddb::pg
