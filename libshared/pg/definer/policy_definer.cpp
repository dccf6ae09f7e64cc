#include "pg/definer/policy_definer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/rule.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/define/materialized.hpp"
#include "pg/define/names.hpp"
#include "pg/parse/folding.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/translate/temporary_names.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/edits.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::pg {

namespace {

/// A policy means the same to every session, so names that `path` finds outside of public get their schema.
std::string with_schemas(const std::string& expression, const std::string& table, const sql::Schema& schema,
                         const std::vector<std::string>& path) {
  constexpr std::string_view head = "SELECT (", tail = "\n)";
  const std::string query = folded(policy_query(schema, table, expression));
  const std::string select = folded(std::string{head}.append(expression).append(tail));
  const auto bound = [&](const std::string& text) {
    return stored_query(text, {.text = "", .schema = schema, .path = path}, true);
  };
  const auto resolved = [&](const std::vector<std::string>& schemas) {
    const auto translated = [&]() -> std::optional<std::string> {
      const auto stored = bound(query);
      return stored ? std::optional{stored->sql} : std::nullopt;
    };
    const std::string named = qualified_names(select, schema, schemas, Spelling::qualified, translated);
    return named.substr(head.size(), named.size() - head.size() - tail.size());
  };
  std::string found = resolved(path);
  if (found == resolved({})) return expression;
  // What is refused as it was written must not pass with other names, such as a function's namesake.
  if (auto written = bound(query); !written && bound(policy_query(schema, table, found))) must(unplaced(std::move(written)));
  return found;
}

/// Only as a part of another statement is the query bound as a policy. Its other errors are found when it is planned.
void check_user_is_unambiguous(const std::string& query, const sql::Schema& schema) {
  const auto tree = Tree::of(query);
  if (!tree) return;
  const auto bound = Reading{.text = query, .schema = schema, .alias_prefix = "policy_"}.with_context(
      [&](const queries::Context& context) { (void)translate_query(tree->root(), query.size(), context); });
  if (!bound && bound.error().sqlstate == "42702") stop("42702", bound.error().error.message);
}

}  // namespace

void PolicyDefiner::may_secure(const std::string& table) {
  const auto schema = with_temporaries();
  const sql::Table* const found = schema->find_table(table);
  if (!has_relation(*schema, table)) stop("42P01", is_missing("relation", table));
  if (found == nullptr || sql::Sequence::of(*found) || find_query(*schema, table) != nullptr)
    stop("42809", "\"" + table + "\" is not a table");
  if (found->id >= temporary_ids) stop("0A000", "row-level security is not supported for temporary tables");
  lock(table);
}

void PolicyDefiner::step(const std::string& table, const SwitchRowSecurity& change) {
  may_secure(table);
  const auto schema = this->schema();
  const sql::Policy wanted{.kind = change.of_force ? sql::Policy::Kind::forced : sql::Policy::Kind::enabled};
  std::vector<std::string> statements;
  for (const sql::Policy* const one : schema->policies_on(table))
    if (one->kind == wanted.kind) statements.push_back("DROP TRIGGER " + sql::quote_name(one->trigger));
  execute(statements);
  if (change.on) store(sql::new_policy(wanted, *schema, table));
}

/// With the names of its roles, if these exist and its expressions make sense.
sql::Policy PolicyDefiner::checked(const std::string& table, sql::Policy policy) {
  if (policy.command == "insert" && !policy.visible.empty()) stop("42601", "only WITH CHECK expression allowed for INSERT");
  if ((policy.command == "select" || policy.command == "delete") && !policy.check.empty())
    stop("42601", "WITH CHECK cannot be applied to SELECT or DELETE");
  if (policy.roles.empty() || std::ranges::count(policy.roles, "public") > 0) policy.roles = {"public"};
  const Environment& environment = state().environment;
  for (std::string& role : policy.roles) {
    if (role.empty()) role = environment.user;
    if (role != "public" && role != environment.user && roles_of(environment).find(role) == nullptr)
      stop("42704", is_missing("role", role));
  }
  const auto schema = this->schema();
  for (std::string* const expression : {&policy.visible, &policy.check}) {
    if (expression->empty()) continue;
    if (const auto path = schemas().search_path(*schema); path && DDB_KEEPS("SE13.path"))
      *expression = with_schemas(*expression, table, *schema, *path);
    check_user_is_unambiguous(policy_query(*schema, table, *expression), *schema);
    const auto query = planner().read_own(policy_query(*schema, table, *expression));
    if (query && names_temporary((*query)->sql(), *with_temporaries()))
      stop("0A000", "a policy cannot read a temporary relation", "name the stored one with its schema");
    const auto planned = query ? planner().describe(**query) : std::unexpected(query.error());
    // Other roles run it, and hear of what ddb lacks; a dump with such a policy can still be loaded.
    if (!planned && !is_named({"42501", "0A000", "42P17"}, planned.error().sqlstate)) must(unplaced(planned));
  }
  return policy;
}

void PolicyDefiner::step(const std::string& table, const ChangePolicy& change) {
  using Change = ChangePolicy::Kind;
  may_secure(table);
  const auto schema = this->schema();
  const auto all = policies_of(*schema, table);
  const auto words = [&](const std::string& name) { return fmt::format("policy \"{}\" for table \"{}\"", name, table); };
  const sql::Policy& said = change.policy;
  const std::string& made = change.kind == Change::create ? said.name : change.new_name;
  if (std::ranges::count(all, made, &sql::Policy::name) > 0) stop("42710", words(made) + " already exists");
  const auto old = std::ranges::find(all, said.name, &sql::Policy::name);
  if (change.kind != Change::create && old == all.end())
    return skip(change.if_exists, "42704", words(said.name) + " does not exist");
  std::vector<std::string> statements;
  if (old != all.end()) statements.push_back("DROP TRIGGER " + sql::quote_name(old->trigger));
  if (change.kind == Change::drop) return execute(statements);
  sql::Policy next = old == all.end() ? said : *old;
  if (!change.new_name.empty()) next.name = change.new_name;
  if (!said.roles.empty()) next.roles = said.roles;
  if (!said.visible.empty()) next.visible = said.visible;
  if (!said.check.empty()) next.check = said.check;
  next = sql::new_policy(checked(table, std::move(next)), *schema, table);
  execute(statements);
  store(next);
}

}  // namespace ddb::pg
