#include "pg/type/namespaces.hpp"

#include <algorithm>

#include "pg/type/identifier.hpp"
#include "sql/catalog/twin_names.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

Place place_of(const sql::Schema& schema, std::string_view stored) {
  for (auto at = schema.tables.rbegin(); at != schema.tables.rend() && at->first >= temporary_ids; ++at)
    if (sql::same_name(at->second.name, stored)) return {temporary_schema, stored};
  const size_t point = stored.find('.');
  const bool in_public = point == stored.npos || find_namespace(schema, stored.substr(0, point)) == nullptr;
  Place out = in_public ? Place{"public", stored} : Place{stored.substr(0, point), stored.substr(point + 1)};
  for (const std::string_view mark : sql::twin_marks)
    if (out.name.starts_with(mark)) out.name.remove_prefix(mark.size());
  return out;
}

std::string stored_name(std::string_view schema, std::string_view name) {
  return (schema == "public" ? std::string{} : std::string{schema} + ".") + std::string{name};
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
  const bool visible = place.schema == temporary_schema ||
                       (found != path.end() ? std::none_of(path.begin(), found, hides) : place.schema == "public");
  return visible ? std::string{place.name} : std::string{place.schema} + "." + std::string{place.name};
}

const sql::View* find_namespace(const sql::Schema& schema, std::string_view name) {
  return name.empty() ? nullptr : schema.find_view(std::string{name} + ".");
}

std::string_view namespace_of(const sql::View& view) {
  const std::string_view name = view.name;
  return name.ends_with('.') ? name.substr(0, name.size() - 1) : std::string_view{};
}

std::string create_namespace(const std::string& name) {
  return "CREATE VIEW " + sql::quote_name(name + ".") + " (schema_name) AS SELECT " + sql::quote_text(name);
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

}  // namespace ddb::pg
