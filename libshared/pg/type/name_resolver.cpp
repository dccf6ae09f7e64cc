#include "pg/type/name_resolver.hpp"

#include <algorithm>

#include "pg/type/namespaces.hpp"
#include "pg/type/system_relations.hpp"
#include "pg/type/types.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg {

std::string NameResolver::relation(std::string_view space, std::string_view name) const {
  if (is_temporary_space(schema_, space)) return stored_name(temporary_schema, name);
  if (space == "main" && find_namespace(schema_, space) == nullptr) return std::string{name};
  if (!space.empty()) return sql::twin_or_same(schema_, stored_name(space, name));
  std::string in_other_case;
  for (const std::string& one : path_) {
    if (one == "pg_catalog" && find_system_relation(name) != nullptr) break;
    std::string found = sql::twin_or_same(schema_, stored_name(one, name));
    if (one.starts_with("pg_") && !has_temporary(schema_, found)) continue;
    const std::string spelling = sql::stored_spelling(schema_, found);
    if (spelling == found || (spelling.empty() && sql::find_sequence(schema_, sql::quote_name(found)))) return found;
    if (!spelling.empty() && in_other_case.empty()) in_other_case = std::move(found);
  }
  return in_other_case.empty() ? sql::twin_or_same(schema_, std::string{name}) : in_other_case;
}

std::string NameResolver::type(std::string_view space, std::string_view name) const {
  std::string found = relation(space, name);
  const bool is_hidden = space.empty() && schema_.find_table(found) != nullptr && checked_type(name) != oid::unknown;
  return is_hidden ? std::string{name} : found;
}

std::string NameResolver::routine(std::string_view name) const {
  for (const std::string& space : path_) {
    if (space.starts_with("pg_")) continue;  // a temporary function is only found with its schema
    std::string stored = stored_name(space, name);
    const std::string begin = stored + "(";
    if (std::ranges::any_of(schema_.views, [&](const auto& entry) { return entry.second.name.starts_with(begin); }))
      return stored;
  }
  return std::string{name};
}

}  // namespace ddb::pg
