#include "sql/session/access_commands.hpp"

#include <algorithm>
#include <utility>

#include "sql/access/binder.hpp"
#include "sql/access/policy_roles.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/schema_text/policy_text.hpp"

namespace ddb::sql {

namespace {

/// These concern policies, or all databases.
bool needs_transaction(const AccessRequest& parsed) {
  const auto* const role = std::get_if<request::DefineRole>(&parsed);
  return std::holds_alternative<request::DropRoles>(parsed) || std::holds_alternative<request::OwnedBy>(parsed) ||
         (role != nullptr && !role->new_name.empty());
}

}  // namespace

Executed AccessCommands::run(const ParsedStatement& s, const AccessStatement& statement) {
  const auto parsed = parse_access(s);
  SqlResult<void> done;
  if (!parsed) done = refuse(parsed.error());
  else if (const auto* const wanted = std::get_if<request::SetRole>(&*parsed)) done = with_sqlstate(set_role(*wanted));
  else done = change(*parsed, statement.kind);
  Executed answer = done ? Executed{{.kind = StatementKind::other, .tag = statement.tag}} : std::unexpected(done.error());
  audit(statement.tag, s, answer);
  return answer;
}

Result<void> AccessCommands::set_role(const request::SetRole& wanted) {
  const auto roles = privileges_.roles();
  const auto next = roles ? bind_role(wanted, **roles, settings_.options.role) : std::unexpected(roles.error());
  if (!next) return std::unexpected(next.error());
  privileges_.set_role(*next);
  return {};
}

SqlResult<void> AccessCommands::change(const AccessRequest& parsed, AccessKind kind) {
  if (auto may = block_.check_writable(); !may) return may;
  if (const auto own = privileges_.rights(); !own) return refuse(own.error());
  const auto databases = databases_of(parsed, kind);
  if (!databases) return refuse(databases.error());
  if (block_.is_open() || stack_.is_running()) return change_in_transaction(parsed, *databases);
  if (databases->size() == 1 && !needs_transaction(parsed)) return with_sqlstate(change_at_once(parsed, *databases->front()));
  const Executed done = commands_.atomically([&] {
    const auto changed = change_in_transaction(parsed, *databases);
    return changed ? Executed{} : std::unexpected(changed.error());
  });
  return done ? SqlResult<void>{} : std::unexpected(done.error());
}

Result<AccessCommands::Database> AccessCommands::open_database(const std::string& name) {
  if (name.empty() || !settings_.options.open_database) return borrowed(catalog_);
  auto opened = settings_.options.open_database(name);
  if (!opened && opened.error().code == Code::not_found) opened.error().state = SqlState::invalid_catalog_name;
  return opened;
}

Result<std::vector<AccessCommands::Database>> AccessCommands::databases_of(const AccessRequest& parsed, AccessKind kind) {
  const auto main = privileges_.role_catalog();
  if (!main) return std::unexpected(main.error());
  std::vector<Database> all;
  for (const std::string& name : databases_named(parsed)) {
    auto database = open_database(name);
    if (!database) return std::unexpected(database.error());
    // In the main database every unknown name means that one (DB1), and a typo must not limit it.
    const bool may_be_typo =
        !name.empty() && settings_.options.open_database && database->get() == &catalog_ && *main == &catalog_;
    if (may_be_typo && std::holds_alternative<request::LimitSize>(parsed))
      return std::unexpected(
          Error{Code::not_found, "database \"" + name + "\" was not created", "the main one is CURRENT_CATALOG"}.with(
              SqlState::invalid_catalog_name));
    all.push_back(*std::move(database));
  }
  if (all.empty()) all.push_back(borrowed(kind == AccessKind::roles ? **main : catalog_));
  return all;
}

std::shared_ptr<const Schema> AccessCommands::schema_of(const Catalog& database) const {
  return &database == &catalog_ ? txn_.present_schema() : database.schema();
}

Result<AccessChange> AccessCommands::bind(const AccessRequest& parsed, const Catalog& database, const Schema& schema,
                                          const std::shared_ptr<const Access>& grants) {
  const auto main = privileges_.role_catalog();
  const auto known = main ? privileges_.roles() : std::unexpected(main.error());
  if (!known) return std::unexpected(known.error());
  const Access& roles = *main == &database ? *grants : **known;
  const Rights rights = Rights::of_session(&roles, grants, privileges_.role());
  auto bound = bind_access(parsed, {schema, *grants, roles, rights, [&] { return draw_role_id((*main)->meta(), roles); }});
  if (bound) bind_policies(schema, *grants, roles, *bound);
  return bound;
}

/// It binds to the version that it replaces, and so needs no draft and meets no conflict.
Result<void> AccessCommands::change_at_once(const AccessRequest& parsed, Catalog& database) {
  return database.change_access([&](const Schema& now, Access& access) {
    const auto bound = bind(parsed, database, now, access_of(now));
    const auto there = bound ? draft_.check_roles_exist(database, *bound) : std::unexpected(bound.error());
    return there ? apply_change(*bound, access) : there;
  });
}

SqlResult<void> AccessCommands::change_in_transaction(const AccessRequest& parsed, const std::vector<Database>& databases) {
  if (auto begun = block_.begin_statement(); !begun) return begun;
  block_.log().give_up();
  const size_t rights = draft_.mark(), definitions = control_.definition_mark();
  for (const Database& database : databases) {
    const auto added = add_to_draft(parsed, database);
    if (added) continue;
    privileges_.undo_to(rights);
    const auto undone = control_.undo_definitions(definitions);
    return with_sqlstate(undone ? added : undone);
  }
  return {};
}

Result<void> AccessCommands::add_to_draft(const AccessRequest& parsed, const Database& database) {
  const auto grants = draft_.of(*database);
  auto bound = grants ? bind(parsed, *database, *schema_of(*database), *grants) : std::unexpected(grants.error());
  if (!bound) return std::unexpected(bound.error());
  for (const access_edit::Edit& edit : bound->edits) {
    Result<void> ready;
    if (const auto* const role = std::get_if<access_edit::ReplaceRole>(&edit); role != nullptr && role->ends_name())
      ready = prepare_to_lose_name(*role->before, !role->after, database);
    if (const auto* const all = std::get_if<access_edit::TakeAll>(&edit)) ready = leave_policies(all->role);
    if (!ready) return ready;
  }
  return bound->edits.empty() ? Result<void>{} : privileges_.add(database, *std::move(bound));
}

/// Nothing may depend on a role that is dropped. Before one is renamed, its policies in all databases are bound, and so take part in
/// the commit, which prints the new name.
Result<void> AccessCommands::prepare_to_lose_name(const Role& role, bool is_dropped, const Database& main) {
  const auto roles = privileges_.roles();
  const auto elsewhere = roles ? draft_.dependents_elsewhere(role) : std::unexpected(roles.error());
  if (!elsewhere) return std::unexpected(elsewhere.error());
  std::vector<Database> databases = draft_.other_databases();
  for (const Database& one : {borrowed(catalog_), main})
    if (std::ranges::count(databases, one) == 0) databases.push_back(one);
  for (const RoleDependents& found : *elsewhere) {
    const auto opened = found.has_policies && !is_dropped ? open_database(found.database) : nullptr;
    if (!opened) return std::unexpected(opened.error());
    if (*opened) databases.push_back(*opened);
  }
  for (const Database& database : databases) {
    const auto grants = draft_.of(*database);
    if (!grants) return std::unexpected(grants.error());
    const auto schema = schema_of(*database);
    AccessChange binding;
    if (!is_dropped) bind_policies(*schema, **grants, **roles, binding);
    auto done = is_dropped ? check_unused(role, dependents_of(role, *schema, **grants, draft_.counts_privileges(database.get())))
                           : privileges_.add(database, std::move(binding));
    if (!done) return done;
  }
  return is_dropped && !elsewhere->empty() ? check_unused(role, elsewhere->front()) : Result<void>{};
}

/// DROP OWNED takes the role out of all policies, and drops those that have no other. Unlike in PostgreSQL, only the table's owner
/// may do so, or a role could free itself of a restriction.
Result<void> AccessCommands::leave_policies(uint64_t role) {
  const auto roles = privileges_.roles();
  if (!roles) return std::unexpected(roles.error());
  const auto schema = draft_.shown(txn_.present_schema());
  for (Policy& policy : policies_for_roles(*schema)) {
    const auto ids = role_ids_of(policy, *access_of(*schema), **roles);
    const std::vector<std::string> names = std::exchange(policy.roles, {});
    for (size_t i = 0; i < ids.size(); ++i)
      if (ids[i] != role) policy.roles.push_back(names[i]);
    const Table* const table = schema->find_table(schema->relation_name(policy.table));
    if (policy.roles == names || !privileges_.known_rights().owns(table != nullptr ? table->id : the_database)) continue;
    auto done = executor_.schema_editor().define("DROP TRIGGER main." + quote_name(policy.trigger));
    if (done && !policy.roles.empty()) done = executor_.schema_editor().define(as_trigger(policy, *schema).sql);
    if (!done) return std::unexpected(from_sql_error(done.error()));
  }
  return {};
}

Result<void> AccessCommands::give_database(uint64_t role, const std::string& name) {
  const auto database = open_database(name);
  if (!database) return std::unexpected(database.error());
  const auto roles = privileges_.roles();
  if (!roles) return std::unexpected(roles.error());
  AccessChange gift{{Owner{the_database, role}}};
  if (const Role* const owner = (*roles)->find(role)) gift.roles.emplace(role, owner->name);
  if (!block_.is_open())
    return (*database)->change_access([&](const Schema&, Access& access) {
      const auto there = draft_.check_roles_exist(**database, gift);
      return there ? apply_change(gift, access) : there;
    });
  block_.log().give_up();
  const auto begun = control_.begin(block_.as_of());
  return begun ? privileges_.add(*database, gift) : begun;
}

Result<void> AccessCommands::edit_defaults(const DefaultsEdit& edit) {
  const auto roles = privileges_.roles();
  const auto main = roles ? privileges_.role_catalog() : std::unexpected(roles.error());
  if (!main) return std::unexpected(main.error());
  AccessChange change{.defaults = {edit}};
  if (edit.role.id != everybody) change.roles.emplace(edit.role.id, edit.role.name);
  block_.log().give_up();
  const auto begun = control_.begin(block_.as_of());
  return begun ? privileges_.add(borrowed(**main), change) : begun;
}

void AccessCommands::audit(std::string_view tag, const ParsedStatement& s, const Executed& done) const {
  if (settings_.options.audit) settings_.options.audit(tag, audited_name(s), done ? nullptr : &done.error().error);
}

}  // namespace ddb::sql
