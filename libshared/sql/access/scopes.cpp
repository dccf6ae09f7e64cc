#include "sql/access/scopes.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/access/statement.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/sources.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::sql {

namespace {

/// Everybody may call a new function, so leniency would open one that runs as its owner to all roles.
SqlResult<void> check_scope_of_function(const Rights& rights, const Schema& schema, const View& function) {
  const uint64_t scope = scope_of(schema, function.name);
  const bool is_exact = runs_as_owner(function) && !rights.may(Right::execute, function.id);
  if (is_exact ? rights.holds(Right::usage, scope) : rights.may_in(Right::usage, scope)) return {};
  return std::unexpected(denied_in(schema, scope, Right::usage));
}

/// `name`: nullopt if the statement computes it, so that it may be any function.
SqlResult<void> check_scope_of_call(const Rights& rights, const Schema& schema, const std::optional<std::string>& name) {
  if (name) {
    const View* const function = schema.find_view(*name);
    return function == nullptr ? SqlResult<void>{} : check_scope_of_function(rights, schema, *function);
  }
  for (const auto& [view, routine] : objects_of<RoutineDescriptor>(schema)) {
    if (auto may = check_scope_of_function(rights, schema, view); !may) return may;
  }
  return {};
}

bool owns_table(const Rights& rights, const Schema& schema, std::string_view stored) {
  const Table* const table = schema.find_table(stored);
  return table != nullptr && rights.owns(table->id);
}

/// Stored names; some may be those of other things. A name outside public is recognized anywhere, by its point.
std::vector<std::string> relations_in_definition(const Schema& schema, const ParsedStatement& s) {
  std::vector<std::string> names;
  for (const SourceName& source : sources_of(s)) names.push_back(s.name(source.name));
  for (size_t i = 1; i < s.tokens.size(); ++i) {
    const bool is_target = s.is(i - 1, "INTO") || s.is(i - 1, "UPDATE") || s.is(i - 1, "REFERENCES");
    if (is_target || (s.is_identifier(i) && s.at(i).contains('.'))) names.push_back(s.name(i));
  }
  const uint64_t changed = object_changed_by(s, schema);
  if (schema.tables.contains(changed)) names.push_back(schema.tables.at(changed).name);
  if (schema.views.contains(changed)) names.push_back(schema.views.at(changed).name);
  return names;
}

}  // namespace

std::optional<uint64_t> find_scope(const Schema& schema, std::string_view name) {
  if (name == "public") return public_schema;
  const View* const view = schema.find_view(std::string{name} + ".");
  if (view != nullptr) return view->id;
  return name == "main" ? std::optional{public_schema} : std::nullopt;
}

uint64_t scope_of(const Schema& schema, std::string_view stored) {
  const size_t point = stored.find('.');
  if (point == std::string_view::npos || point == 0) return public_schema;
  if (point + 1 == stored.size()) return schema.find_table(stored) == nullptr ? the_database : public_schema;
  const View* const view = schema.find_view(stored.substr(0, point + 1));
  return view == nullptr ? public_schema : view->id;
}

std::string_view scope_name(const Schema& schema, uint64_t id) {
  if (id == public_schema) return "public";
  const auto view = schema.views.find(id);
  if (view == schema.views.end() || scope_of(schema, view->second.name) != the_database) return {};
  return std::string_view{view->second.name}.substr(0, view->second.name.size() - 1);
}

bool is_closed(const Access& grants, uint64_t scope) {
  return std::ranges::any_of(grants.revocations,
                             [&](const Revocation& one) { return one.object == scope && has(one.rights, Right::usage); });
}

SqlError denied_in(const Schema& schema, uint64_t scope, Right right) {
  const std::string name{scope_name(schema, scope)};
  return {{Code::refused,
           "permission denied for " + (name.empty() ? "database" : "schema " + name),
           fmt::format("its owner can GRANT {} ON {}", to_string(right), name.empty() ? "DATABASE" : "SCHEMA " + name),
           {}},
          "42501",
          std::nullopt};
}

SqlResult<void> check_scope(const Rights& rights, const Schema& schema, std::string_view stored, Right right) {
  const uint64_t scope = scope_of(schema, stored);
  // DROP SCHEMA ... CASCADE drops the schema before its tables, which then seem to be in public.
  if (right == Right::usage && scope == public_schema && stored.contains('.') && owns_table(rights, schema, stored)) return {};
  return rights.may_in(right, scope) ? SqlResult<void>{} : std::unexpected(denied_in(schema, scope, right));
}

SqlResult<void> check_scopes_of_calls(const Rights& rights, const Schema& schema, const ParsedStatement& s) {
  SqlResult<void> may;
  for (size_t i = 0; may && i + 3 < s.tokens.size(); ++i) {
    if (!s.symbol(i + 1, "(") || !s.is_name(i)) continue;
    const std::string function = to_lower(s.name(i));
    const bool is_literal = s.tokens[i + 2].kind == TokenKind::string && (s.symbol(i + 3, ",") || s.symbol(i + 3, ")"));
    if (function.starts_with("pg_call")) {
      may = check_scope_of_call(rights, schema, is_literal ? std::optional{s.name(i + 2)} : std::nullopt);
    } else if (is_literal && (function == "nextval" || function == "setval" || function == "currval")) {
      if (const auto found = find_sequence(schema, s.name(i + 2)))
        may = check_scope(rights, schema, found->table->name, Right::usage);
    }
  }
  return may;
}

SqlResult<void> check_scopes_of_definition(const Rights& rights, const Schema& schema, const ParsedStatement& s,
                                           bool is_temporary) {
  for (const std::string& name : relations_in_definition(schema, s)) {
    if (schema.find_table(name) == nullptr && schema.find_view(name) == nullptr) continue;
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
  const size_t last = s.tokens.size() - 1;
  const bool moves = s.is(last - 2, "RENAME") && s.is(last - 1, "TO") && scope_of(schema, s.name(last)) != scope_of(schema, name);
  return moves ? check_scope(rights, schema, s.name(last), Right::create) : SqlResult<void>{};
}

SqlResult<void> check_connect(const Rights& rights, std::string_view database) {
  if (rights.holds(Right::connect, the_database)) return {};
  SqlError error = denied_in({}, the_database, Right::connect);
  if (!database.empty()) error.error.message += fmt::format(" \"{}\"", database);
  return std::unexpected(std::move(error));
}

}  // namespace ddb::sql
