#include "pg/session/policies.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <vector>

#include "pg/catalog/catalog.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/catalog/row_security.hpp"

namespace ddb::pg {

namespace {

/// Names are looked up each time, so a function or a type of anybody else could take the place of what the policy means.
std::shared_ptr<const sql::Schema> trusted_part(const sql::Schema& schema, const sql::Table& table, const sql::Access& roles) {
  const auto owner_of = [&](uint64_t object) { return schema.access ? schema.access->owner_of(object) : sql::everybody; };
  sql::Schema out = schema;
  std::erase_if(out.views, [&](const auto& entry) {
    const uint64_t owner = owner_of(entry.first);
    const sql::Role* const role = roles.find(owner);
    const bool trusted = owner == sql::everybody || owner == owner_of(table.id) || (role != nullptr && role->superuser);
    return !trusted && !is_relation(entry.second) && namespace_of(entry.second).empty();
  });
  return sql::sealed(std::move(out));
}

/// Whether a SECURITY DEFINER function is reached that names a table with row-level security, itself or by way of others and of views.
/// `within`: the text belongs to one. `seen`: what has been looked at so.
bool reaches_definer(std::string_view text, bool within, const sql::Schema& schema,
                     std::set<std::pair<std::string, bool>>& seen) {
  const sql::ParsedStatement s = sql::parse_statement(text);
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const std::string name = s.is_identifier(i) ? sql::to_lower(s.name(i)) : "";
    if (name.empty() || !seen.emplace(name, within).second) continue;
    const auto is_named = [&](std::string_view stored) {
      stored = stored.substr(0, stored.find('('));
      return sql::same_name(stored.substr(stored.find('.') + 1), name);
    };
    for (const auto& [id, table] : schema.tables)
      if (within && is_named(table.name) && sql::RowSecurity::of(schema, table.name).enabled) return true;
    for (const auto& [id, view] : schema.views) {
      if (!is_named(view.name)) continue;
      const auto routine = Routine::of(view);
      if (reaches_definer(routine ? routine->body : view.sql, within || (routine && routine->definer), schema, seen)) return true;
    }
  }
  return false;
}

bool reaches_definer(std::string_view text, const sql::Schema& schema) {
  std::set<std::pair<std::string, bool>> seen;
  return reaches_definer(text, false, schema, seen);
}

}  // namespace

bool Policies::calls_definer_of_rows(std::string_view text) {
  if (environment_.role == sql::everybody) return false;
  if (auto schema = environment_.whole_schema(); schema != searched_) {
    const auto may_be = [](const auto& entry) { return sql::to_lower(entry.second.sql).contains("definer"); };
    has_both_ = std::ranges::any_of(schema->views, may_be) && sql::has_security_notes(*schema);
    searched_ = std::move(schema);
  }
  return has_both_ && reaches_definer(text, *searched_);
}

std::string policy_query(const sql::Schema& schema, const std::string& table, std::string_view expression) {
  return fmt::format("SELECT 1 FROM {} AS {} WHERE ({}\n)", sql::quote_name(table), sql::quote_name(place_of(schema, table).name),
                     expression);
}

SqlResult<Policies::Condition> Policies::condition(const sql::Schema& schema, const sql::Table& table,
                                                   std::string_view expression, std::string_view prefix) {
  const auto trusted = trusted_part(schema, table, roles_of(environment_));
  const auto query =
      read_query({.text = policy_query(schema, table.name, expression), .schema = *trusted, .alias_prefix = prefix});
  const std::string why = !query                       ? query.error().error.message
                          : !query->parameters.empty() ? "it has parameters"
                          : !query->by_tree            ? "PostgreSQL's grammar refuses it"
                                                       : "";
  const sql::ParsedStatement s = sql::parse_statement(query ? std::string_view{query->sql} : std::string_view{});
  const size_t where = sql::find_word(s, {0, s.tokens.size()}, "WHERE");
  if (!why.empty() || where == s.tokens.size() || !sql::parameter_names(s).empty())
    return refuse("0A000", fmt::format("a policy of table \"{}\" cannot be evaluated: {}", table.name, why),
                  "it can call functions of a single SELECT that belong to a superuser or to the table's owner");
  will_run_(query->sql);
  return Condition{.sql = std::string{s.cut({where + 1, s.tokens.size()})},
                   .alias = std::string{s.at(where - 1)},
                   .by_definer = reaches_definer(expression, *trusted)};
}

SqlResult<void> Policies::admits(const std::string& table) const {
  if (needs_ > 0)
    return refuse("42501",
                  "permission denied for table " + table +
                      ": row-level security applies to this role, and a definition or a SECURITY DEFINER function needs all rows",
                  "use a role that the policies do not apply to");
  if (environment_.settings->is_on("row_security")) return {};
  return refuse("42501", fmt::format("query would be affected by row-level security policy for table \"{}\"", table));
}

}  // namespace ddb::pg
