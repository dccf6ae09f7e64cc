#include "backup/successors.hpp"

#include <algorithm>
#include <ranges>

#include "sql/access/scopes.hpp"

namespace ddb::backup {

bool Successors::Relation::is_succeeded_by(uint64_t other, const sql::Schema& schema, const sql::Access& roles) const {
  return other != 0 && !statements.empty() && std::ranges::includes(statements_of(schema, roles, other), statements);
}

void Successors::watch(const Prerequisites& needed) {
  for (const auto& [id, name] : needed.relations()) relations_.try_emplace(id, Relation{id, name});
}

void Successors::see(const sql::Schema& schema, const sql::Access& roles) {
  for (Relation& relation : relations_ | std::views::values) {
    if (!schema.tables.contains(relation.id) && !schema.views.contains(relation.id)) {
      const uint64_t namesake = id_of_name(schema, relation.name);
      if (!relation.is_succeeded_by(namesake, schema, roles)) continue;
      relation.id = namesake;
    }
    relation.name = sql::stored_name_of_object(schema, relation.id);
    relation.statements = statements_of(schema, roles, relation.id);
  }
}

std::optional<std::string> Successors::first_namesake(const Prerequisites& needed, const sql::Schema& last,
                                                      const sql::Access& roles) const {
  for (const auto& [id, name] : needed.relations()) {
    const Relation& relation = relations_.at(id);
    const uint64_t namesake = id_of_name(last, name);
    if (namesake != 0 && namesake != relation.id && !relation.is_succeeded_by(namesake, last, roles))
      return sql::describe_object(last, namesake) + " has been replaced by one with another definition or other rights";
  }
  return std::nullopt;
}

}  // namespace ddb::backup
