#include "pg/session/policies.hpp"

#include <fmt/format.h>

#include "base/rule.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg {

namespace {

/// Names are looked up each time, so a function or a type of anybody else could take the place of what the policy means.
std::shared_ptr<const sql::Schema> trusted_part(const sql::Schema& schema, const sql::Table& table, const sql::Access& roles) {
  const auto owner_of = [&](uint64_t object) { return schema.access ? schema.access->owner_of(object) : sql::everybody; };
  sql::Schema out = schema;
  const auto is_untrusted = [&](const auto& entry) {
    const uint64_t owner = owner_of(entry.first);
    const sql::Role* const role = roles.find(owner);
    const bool trusted = owner == sql::everybody || owner == owner_of(table.id) || (role != nullptr && role->superuser);
    return DDB_KEEPS("SE13.trusted") && !trusted;
  };
  std::erase_if(out.types, is_untrusted);
  std::erase_if(out.routines, is_untrusted);
  if (has_partitioned_tables(out)) add_partition_tables(out);
  return sql::sealed(std::move(out));
}

}  // namespace

std::string policy_query(const sql::Schema& schema, const std::string& table, std::string_view expression) {
  return fmt::format("SELECT 1 FROM {} AS {} WHERE ({}\n)", bound_name(schema, table),
                     sql::quote_name(place_of(schema, table).name), expression);
}

SqlResult<Policies::Condition> Policies::condition(const sql::Schema& schema, const sql::Table& table,
                                                   std::string_view expression, std::string_view prefix) {
  const auto trusted = trusted_part(schema, table, roles_of(environment_));
  const std::string text = policy_query(schema, table.name, expression);
  const auto tree = Tree::of(text);
  Condition out;
  const auto done =
      Reading{.text = text, .schema = *trusted, .alias_prefix = prefix}.with_context([&](const queries::Context& context) {
        if (!tree) queries::stop(tree.error());
        const queries::Select query = translate_query(tree->root(), text.size(), context);
        if (!query.where || query.from.size() != 1) queries::unsupported("this condition", std::string_view::npos);
        out = {.sql = print(*query.where), .alias = queries::sql_name(query.from.front().id)};
      });
  if (!done)
    return refuse("0A000",
                  fmt::format("a policy of table \"{}\" cannot be evaluated: {}", table.name, done.error().error.message),
                  "it can call functions that belong to a superuser or to the table's owner");
  will_run_(out.sql);
  return out;
}

SqlResult<void> Policies::admits(const std::string& table) const {
  if (DDB_KEEPS("SE13.definition") && needs_ > 0)
    return refuse("0A000", "row-level security of table " + table + " is not supported here: a definition needs all rows",
                  "use a role that the policies do not apply to");
  if (environment_.settings->is_on("row_security") || !DDB_KEEPS("SE13.off")) return {};
  return refuse("42501", fmt::format("query would be affected by row-level security policy for table \"{}\"", table));
}

}  // namespace ddb::pg
