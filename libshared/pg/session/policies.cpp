#include "pg/session/policies.hpp"

#include <fmt/format.h>

#include "pg/catalog/catalog.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/rewriter.hpp"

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

}  // namespace

std::string policy_query(const sql::Schema& schema, const std::string& table, std::string_view expression) {
  return fmt::format("SELECT 1 FROM {} AS {} WHERE ({}\n)", bound_name(table), sql::quote_name(place_of(schema, table).name),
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
                  "it can call functions that belong to a superuser or to the table's owner");
  will_run_(query->sql);
  return Condition{.sql = std::string{s.cut({where + 1, s.tokens.size()})}, .alias = std::string{s.at(where - 1)}};
}

SqlResult<void> Policies::admits(const std::string& table) const {
  if (needs_ > 0)
    return refuse(
        "42501",
        "permission denied for table " + table + ": row-level security applies to this role, and a definition needs all rows",
        "use a role that the policies do not apply to");
  if (environment_.settings->is_on("row_security")) return {};
  return refuse("42501", fmt::format("query would be affected by row-level security policy for table \"{}\"", table));
}

}  // namespace ddb::pg
