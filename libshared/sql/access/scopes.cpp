#include "sql/access/scopes.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/access/hidden_objects.hpp"
#include "sql/bind/sources.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/function_traits.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::sql {

namespace {

/// Everybody may call a new function, so leniency would open one that runs as its owner to all roles.
SqlResult<void> check_scope_of_function(const Rights& rights, const Schema& schema, const SchemaObject& function) {
  const uint64_t scope = scope_of(schema, function.name);
  const bool is_exact = runs_as_owner(function) && !rights.may(Right::execute, function.id);
  if (is_exact ? rights.holds(Right::usage, scope) : rights.may_in(Right::usage, scope)) return {};
  return std::unexpected(denied_in(schema, scope, Right::usage));
}

/// `name`: nullopt if the statement computes it, so that it may be any function.
SqlResult<void> check_scope_of_call(const Rights& rights, const Schema& schema, const std::optional<std::string>& name) {
  if (name) {
    const SchemaObject* const function = schema.find_routine(*name);
    return function == nullptr ? SqlResult<void>{} : check_scope_of_function(rights, schema, *function);
  }
  for (const auto& [id, routine] : schema.routines) {
    if (auto may = check_scope_of_function(rights, schema, routine); !may) return may;
  }
  return {};
}

/// Stored names; some may be those of other things. A name outside public is recognized anywhere.
std::vector<std::string> relations_in_definition(const Schema& schema, const ParsedStatement& s, const DefinitionNames& named) {
  std::vector<std::string> names;
  for (const SourceName& source : sources_of(s)) names.push_back(s.name(source.name));
  names.insert(names.end(), named.targets.begin(), named.targets.end());
  for (const std::string& name : named.others)
    if (scope_of(schema, name) != public_schema) names.push_back(name);
  names.emplace_back(stored_name_of_object(schema, object_changed_by(s, schema)));
  return names;
}

}  // namespace

std::optional<uint64_t> find_scope(const Schema& schema, std::string_view name) {
  if (name == "public") return public_schema;
  if (const SchemaObject* const found = schema.find_namespace(name)) return found->id;
  return name == "main" ? std::optional{public_schema} : std::nullopt;
}

uint64_t scope_of(const Schema& schema, std::string_view stored) {
  const ObjectPlace place = place_of(schema, stored);
  return place.schema.empty() ? the_database : find_scope(schema, place.schema).value_or(public_schema);
}

std::string_view scope_name(const Schema& schema, uint64_t id) {
  if (id == public_schema) return "public";
  return schema.namespaces.contains(id) ? schema.namespaces.at(id).identity.name : std::string_view{};
}

std::string_view stored_name_of_object(const Schema& schema, uint64_t id) {
  if (schema.tables.contains(id)) return schema.tables.at(id).name;
  return schema.objects().contains(id) ? schema.objects().at(id).name : std::string_view{};
}

std::string describe_object(const Schema& schema, uint64_t id) {
  if (id == the_database) return "the database";
  if (const std::string_view scope = scope_name(schema, id); !scope.empty()) return fmt::format("schema {}", scope);
  const std::string name{stored_name_of_object(schema, id)};
  if (schema.tables.contains(id))
    return (materialized_query_of(schema, schema.tables.at(id)) != nullptr ? "materialized view " : "table ") + name;
  if (schema.views.contains(id)) {
    const auto* const query = object_as<MaterializedQuery>(schema.views.at(id));
    return query != nullptr ? "materialized view " + query->table : "view " + name;
  }
  if (schema.routines.contains(id)) return "function " + name;
  if (schema.types.contains(id)) return "type " + name;
  return name.empty() ? "" : "extension " + name;
}

bool is_closed(const Access& grants, uint64_t scope) {
  return std::ranges::any_of(grants.revocations,
                             [&](const Revocation& one) { return one.object == scope && has(one.rights, Right::usage); });
}

SqlError denied_in(const Schema& schema, uint64_t scope, Right right) {
  const std::string name{scope_name(schema, scope)};
  return to_sql_error(
      access_error(SqlState::insufficient_privilege, "permission denied for " + (name.empty() ? "database" : "schema " + name),
                   fmt::format("its owner can GRANT {} ON {}", to_string(right), name.empty() ? "DATABASE" : "SCHEMA " + name)));
}

SqlResult<void> check_scope(const Rights& rights, const Schema& schema, std::string_view stored, Right right) {
  const uint64_t scope = scope_of(schema, stored);
  return rights.may_in(right, scope) ? SqlResult<void>{} : std::unexpected(denied_in(schema, scope, right));
}

SqlResult<void> check_scopes_of_calls(const Rights& rights, const Schema& schema, const ParsedStatement& s) {
  for (const NamingCall& call : naming_calls(s)) {
    const auto name = call.name ? std::optional{s.name(*call.name)} : std::nullopt;
    SqlResult<void> may;
    if (is_routine_call(call.function)) may = check_scope_of_call(rights, schema, name);
    if (const auto found = call.names_sequence && name ? find_sequence(schema, *name) : std::nullopt)
      may = check_scope(rights, schema, found->table->name, Right::usage);
    if (!may) return may;
  }
  return {};
}

SqlResult<void> check_scopes_of_definition(const Rights& rights, const Schema& schema, const ParsedStatement& s,
                                           bool is_temporary) {
  const DefinitionNames named = DefinitionNames::of(s);
  for (const std::string& name : relations_in_definition(schema, s, named)) {
    if (schema.find_table(name) == nullptr && schema.find_object(name) == nullptr) continue;
    if (auto may = check_scope(rights, schema, name, Right::usage); !may) return may;
  }
  if (auto may = check_scopes_of_calls(rights, schema, s); !may) return may;
  const bool creates = s.head.kind == StatementKind::create && s.head.tag != "CREATE INDEX" && s.head.tag != "CREATE TRIGGER";
  if (is_temporary) {
    if (!creates || rights.holds(Right::temporary, the_database)) return {};
    return std::unexpected(denied_in(schema, the_database, Right::temporary));
  }
  const std::string name = s.head.object.empty() ? "" : s.head.object.back();
  if (creates) return check_scope(rights, schema, name, Right::create);
  const bool moves = named.renamed_to && scope_of(schema, *named.renamed_to) != scope_of(schema, name);
  return moves ? check_scope(rights, schema, *named.renamed_to, Right::create) : SqlResult<void>{};
}

SqlResult<void> may_call(const Rights& rights, const Schema& schema, std::string_view function) {
  const SchemaObject* const routine = rights.everything() ? nullptr : schema.find_routine(function);
  if (routine == nullptr || rights.may_execute(routine->id)) return {};
  return refuse(denied("function", function, Right::execute));
}

SqlResult<void> may_truncate(const Rights& rights, const Schema& schema, uint64_t relation) {
  const std::string_view name = stored_name_of_object(schema, relation);
  if (auto may = check_scope(rights, schema, name, Right::usage); !may) return may;
  if (schema.tables.contains(relation) && materialized_query_of(schema, schema.tables.at(relation)) != nullptr &&
      !rights.owns(relation))
    return refuse(access_error(SqlState::insufficient_privilege, fmt::format("must be owner of materialized view {}", name)));
  return rights.may(Right::truncate, relation) ? SqlResult<void>{} : refuse(denied("table", name, Right::truncate));
}

SqlResult<void> check_connect(const Rights& rights, std::string_view database) {
  if (rights.holds(Right::connect, the_database)) return {};
  SqlError error = denied_in({}, the_database, Right::connect);
  if (!database.empty()) error.error.message += fmt::format(" \"{}\"", database);
  return std::unexpected(std::move(error));
}

}  // namespace ddb::sql
