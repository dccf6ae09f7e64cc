#include "pg/type/name_resolver.hpp"

#include <algorithm>

#include "pg/type/namespaces.hpp"
#include "pg/type/system_relations.hpp"
#include "pg/type/types.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg {

std::string NameResolver::relation(std::string_view space, std::string_view name) const {
  if (is_temporary_space(schema_, space)) return temporary_name(name);
  if (space == "main" && find_namespace(schema_, space) == nullptr) return std::string{name};
  if (!space.empty()) return sql::stored_name_of(schema_, {space, name});
  std::string in_other_case;
  for (const std::string& one : path_) {
    if (one == "pg_catalog" && find_system_relation(name) != nullptr) break;
    std::string found = sql::stored_name_of(schema_, {one, name});
    if (one.starts_with("pg_") && !has_temporary(schema_, found)) continue;
    const std::string spelling = sql::stored_spelling(schema_, found);
    if (spelling == found || (spelling.empty() && sql::find_sequence(schema_, sql::quote_name(found)))) return found;
    if (!spelling.empty() && in_other_case.empty()) in_other_case = std::move(found);
  }
  if (!in_other_case.empty()) return in_other_case;
  if (std::string stored = sql::stored_spelling(schema_, name); stored == name) return stored;
  if (std::string found = sql::stored_name_of(schema_, {"public", name}); sql::stored_spelling(schema_, found) == found)
    return found;
  return sql::twin_or_same(schema_, std::string{name});
}

std::string NameResolver::type(std::string_view space, std::string_view name) const {
  std::string found = relation(space, name);
  const bool is_hidden = space.empty() && schema_.find_table(found) != nullptr && checked_type(name) != oid::unknown;
  return is_hidden ? std::string{name} : found;
}

std::string NameResolver::routine(std::string_view name) const {
  for (const std::string& space : path_) {
    if (space.starts_with("pg_")) continue;  // a temporary function is only found with its schema
    for (const auto& [id, one] : schema_.routines)
      if (one.identity.place() == Place{space, name}) return std::string{sql::without_arguments(one.name)};
  }
  return sql::routine_twin_or_same(schema_, name);
}

}  // namespace ddb::pg
