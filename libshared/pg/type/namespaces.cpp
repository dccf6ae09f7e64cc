#include "pg/type/namespaces.hpp"

#include <algorithm>

#include "pg/type/identifier.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg {

Place place_of(const sql::Schema& schema, std::string_view stored) {
  if (stored.starts_with(temporary_prefix) && schema.find_view(stored) == nullptr &&
      (schema.find_table(stored) == nullptr || has_temporary(schema, stored)))
    return {temporary_schema, stored.substr(temporary_prefix.size())};
  const size_t point = stored.find('.');
  const bool in_public = point == stored.npos || find_namespace(schema, stored.substr(0, point)) == nullptr;
  Place out = in_public ? Place{"public", stored} : Place{stored.substr(0, point), stored.substr(point + 1)};
  for (const std::string_view mark : sql::twin_marks)
    if (out.name.starts_with(mark)) out.name.remove_prefix(mark.size());
  return out;
}

std::string stored_name(std::string_view schema, std::string_view name) {
  if (schema == temporary_schema) return std::string{temporary_prefix}.append(name);
  return (schema == "public" ? std::string{} : std::string{schema} + ".") + std::string{name};
}

std::string bound_name(std::string_view stored) { return "public." + sql::quote_name(stored); }

bool has_temporary(const sql::Schema& schema, std::string_view stored) {
  const sql::Table* table = schema.find_table(stored);
  if (table == nullptr) table = schema.find_table_of_index(stored);
  return table != nullptr && table->id >= temporary_ids;
}

bool is_temporary_space(const sql::Schema& schema, std::string_view space) {
  return space == "pg_temp" || space == temporary_schema || (space == "temp" && find_namespace(schema, space) == nullptr);
}

std::string without_temporary_prefixes(std::string message) {
  for (size_t at = message.find(temporary_prefix); at != std::string::npos; at = message.find(temporary_prefix, at))
    message.erase(at, temporary_prefix.size());
  return message;
}

std::string shown_place(const Place& place, bool with_schema) {
  return (with_schema ? shown_identifier(place.schema) + "." : "") + shown_identifier(place.name);
}

std::string shown_name(const sql::Schema& schema, std::string_view stored, const std::vector<std::string>& path) {
  const Place place = place_of(schema, stored);
  const auto hides = [&](const std::string& other) {
    const std::string name = sql::twin_or_same(schema, stored_name(other, place.name));
    return other != place.schema && (schema.find_table(name) != nullptr || schema.find_view(name) != nullptr);
  };
  const auto found = std::ranges::find(path, place.schema);
  const bool is_first = found != path.end() ? std::none_of(path.begin(), found, hides) : place.schema == "public";
  const bool visible =
      place.schema == temporary_schema || (is_first && !has_temporary(schema, stored_name(temporary_schema, place.name)));
  return visible ? std::string{place.name} : std::string{place.schema} + "." + std::string{place.name};
}

const sql::View* find_namespace(const sql::Schema& schema, std::string_view name) {
  return name.empty() ? nullptr : schema.find_view(std::string{name} + ".");
}

std::string_view namespace_of(const sql::View& view) {
  const std::string_view name = view.name;
  return name.ends_with('.') ? name.substr(0, name.size() - 1) : std::string_view{};
}

bool has_namespaces(const sql::Schema& schema) {
  return std::ranges::any_of(schema.views, [](const auto& entry) { return !namespace_of(entry.second).empty(); });
}

std::vector<std::string> path_of(std::string_view setting, std::string_view user, const sql::Schema& schema) {
  std::vector<std::string> out;
  const sql::ParsedStatement s = sql::parse_statement(setting);
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (!s.is_name(i) && s.tokens[i].kind != sql::TokenKind::string) continue;
    std::string name = s.name(i);
    if (name == "$user") name = user;
    if (name == "public" || find_namespace(schema, name) != nullptr) out.push_back(std::move(name));
  }
  return out;
}

std::vector<std::string> path_with_temporaries(std::string_view setting, std::string_view user, const sql::Schema& schema) {
  std::vector<std::string> out = path_of(setting, user, schema);
  if (schema.tables.empty() || schema.tables.rbegin()->first < temporary_ids) return out;
  for (const sql::Token& token : sql::tokenize(setting)) {
    if (!sql::same_name(sql::unquote(setting.substr(token.offset, token.size)), "pg_temp")) continue;
    const auto place = std::ssize(path_of(setting.substr(0, token.offset), user, schema));
    out.insert(out.begin() + place, {"pg_catalog", std::string{temporary_schema}});
    return out;
  }
  out.emplace(out.begin(), temporary_schema);
  return out;
}

std::string creation_schema(const std::vector<std::string>& path) {
  const auto found = std::ranges::find_if(path, [](const std::string& space) { return !space.starts_with("pg_"); });
  return found == path.end() ? "public" : *found;
}

}  // namespace ddb::pg
