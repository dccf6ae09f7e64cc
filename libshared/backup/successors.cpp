#include "backup/successors.hpp"

#include <algorithm>
#include <ranges>

#include "sql/access/scopes.hpp"

namespace ddb::backup {

namespace {

/// nullptr: the schema has no such table or view.
const std::string* definition_of(const sql::Schema& schema, uint64_t id) {
  if (schema.tables.contains(id)) return &schema.tables.at(id).sql;
  return schema.views.contains(id) ? &schema.views.at(id).sql : nullptr;
}

}  // namespace

/// The definition alone rules out most, and statements_of() reads the whole schema.
bool Successors::Relation::is_succeeded_by(uint64_t other, const sql::Schema& schema, const sql::Access& roles) const {
  const std::string* const definition = definition_of(schema, other);
  return definition != nullptr && statements.contains(*definition) &&
         std::ranges::includes(statements_of(schema, roles, other), statements);
}

void Successors::watch(const Prerequisites& needed) {
  for (const auto& [id, name] : needed.targets()) relations_.try_emplace(id, Relation{id, name});
}

void Successors::see(const sql::Schema& was, const sql::Schema& is, const sql::Access& roles) {
  for (Relation& relation : relations_ | std::views::values) {
    if (definition_of(was, relation.id) == nullptr) {
      const uint64_t namesake = was.relation_id(relation.name);
      if (!relation.is_succeeded_by(namesake, was, roles)) continue;
      relation.id = namesake;
    }
    if (definition_of(is, relation.id) != nullptr) relation.name = sql::stored_name_of_object(is, relation.id);
    else relation.statements = statements_of(was, roles, relation.id);
  }
}

std::optional<std::string> Successors::first_namesake(const Prerequisites& needed, const sql::Schema& last,
                                                      const sql::Access& roles) const {
  for (const auto& [id, name] : needed.targets()) {
    const Relation& relation = relations_.at(id);
    const uint64_t namesake = last.relation_id(name);
    if (namesake == 0 && relation.name != name) return name + " has been renamed to " + relation.name;
    if (namesake != 0 && namesake != relation.id && !relation.is_succeeded_by(namesake, last, roles))
      return sql::describe_object(last, namesake) + " has been replaced by one with another definition or other rights";
  }
  return std::nullopt;
}

}  // namespace ddb::backup
