#include "pg/session/policies.hpp"

#include <fmt/format.h>

#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "base/rule.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/schema_memo.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg {

namespace {

/// Names are looked up each time, so a function or a type of anybody else could take the place of what the policy means.
std::set<uint64_t> untrusted_objects(const sql::Schema& schema, const sql::Table& table, const sql::Access& roles) {
  const auto owner_of = [&](uint64_t object) { return schema.access ? schema.access->owner_of(object) : sql::everybody; };
  std::set<uint64_t> out;
  const auto add_untrusted = [&](const sql::ObjectMap& objects) {
    for (const auto& [id, object] : objects) {
      const uint64_t owner = owner_of(id);
      const sql::Role* const role = roles.find(owner);
      const bool trusted = owner == sql::everybody || owner == owner_of(table.id) || (role != nullptr && role->superuser);
      if (DDB_KEEPS("SE13.trusted") && !trusted) out.insert(id);
    }
  };
  add_untrusted(schema.types);
  add_untrusted(schema.routines);
  return out;
}

/// Tables whose owners trust the same objects share it, until the schema changes.
std::shared_ptr<const sql::Schema> trusted_part(const sql::Schema& schema, const sql::Table& table, const sql::Access& roles) {
  const std::set<uint64_t> untrusted = untrusted_objects(schema, table, roles);
  return schema.derived<sql::SchemaMemo<std::set<uint64_t>, sql::Schema>>()->of(untrusted, [&] {
    sql::Schema out = schema;
    const auto is_untrusted = [&](const auto& entry) { return untrusted.contains(entry.first); };
    std::erase_if(out.types, is_untrusted);
    std::erase_if(out.routines, is_untrusted);
    if (has_partitioned_tables(out)) add_partition_tables(out);
    return sql::sealed(std::move(out));
  });
}

using BoundCondition = SqlResult<Policies::Condition>;
/// By the id of the table, the prefix of the aliases, and the expression.
using BoundConditions = sql::SchemaMemo<std::tuple<uint64_t, std::string, std::string>, BoundCondition, sql::kept_conditions_max>;

BoundCondition bound_condition(const std::string& query_text, const sql::Schema& trusted, std::string_view prefix) {
  const auto tree = Tree::of(query_text);
  Policies::Condition out;
  const auto done =
      Reading{.text = query_text, .schema = trusted, .alias_prefix = prefix}.with_context([&](const queries::Context& context) {
        if (!tree) queries::stop(tree.error());
        const queries::Select query = translate_query(tree->root(), query_text.size(), context);
        if (!query.where || query.from.size() != 1) queries::unsupported("this condition", std::string_view::npos);
        out = {.sql = print(*query.where), .alias = queries::sql_name(query.from.front().id)};
      });
  return done ? BoundCondition{std::move(out)} : std::unexpected(done.error());
}

}  // namespace

std::string policy_query(const sql::Schema& schema, const std::string& table, std::string_view expression) {
  return fmt::format("SELECT 1 FROM {} AS {} WHERE ({}\n)", bound_name(schema, table),
                     sql::quote_name(place_of(schema, table).name), expression);
}

SqlResult<Policies::Condition> Policies::condition(const sql::Schema& schema, const sql::Table& table,
                                                   std::string_view expression, std::string_view prefix) {
  const auto trusted = trusted_part(schema, table, roles_of(environment_));
  const auto bound = trusted->derived<BoundConditions>()->of({table.id, std::string{prefix}, std::string{expression}}, [&] {
    return std::make_shared<const BoundCondition>(
        bound_condition(policy_query(schema, table.name, expression), *trusted, prefix));
  });
  if (!*bound)
    return refuse("0A000",
                  fmt::format("a policy of table \"{}\" cannot be evaluated: {}", table.name, bound->error().error.message),
                  "it can call functions that belong to a superuser or to the table's owner");
  will_run_((*bound)->sql);
  return *bound;
}

SqlResult<void> Policies::admits(const std::string& table) const {
  if (DDB_KEEPS("SE13.definition") && needs_ > 0)
    return refuse("0A000", "row-level security of table " + table + " is not supported here: a definition needs all rows",
                  "use a role that the policies do not apply to");
  if (environment_.settings->is_on("row_security") || !DDB_KEEPS("SE13.off")) return {};
  return refuse("42501", fmt::format("query would be affected by row-level security policy for table \"{}\"", table));
}

}  // namespace ddb::pg
