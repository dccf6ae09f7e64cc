#include "sql/session/access_commands.hpp"

#include <algorithm>

#include "sql/access/grants.hpp"
#include "sql/access/scopes.hpp"

namespace ddb::sql {

namespace {

std::set<std::string> roles_named(const ParsedStatement& s, const Access& roles) {
  std::set<std::string> names;
  for (size_t i = 1; i < s.tokens.size(); ++i)
    if (s.is_name(i) && roles.find(folded_name(s, i)) != nullptr) names.insert(folded_name(s, i));
  return names;
}

/// For AccessChange::objects. A whole schema for each of many statements would take quadratic memory.
std::shared_ptr<const Schema> objects_named(const ParsedStatement& s, const std::shared_ptr<const Schema>& schema) {
  Schema named;
  for (size_t i = 2; i < s.tokens.size(); ++i) {
    if (s.is(i - 1, "ON") && s.is(i, "ALL")) return schema;
    for (const std::string& name : {s.name(i), s.name(i) + ".", s.name(i - 2) + "." + s.name(i)}) {
      if (const Table* const table = schema->find_table(name)) named.tables.share(schema->tables, table->id);
      for (const std::string& stored : {name, name + std::string{materialized_query_suffix}})
        if (const View* const view = schema->find_view(stored)) named.views[view->id] = *view;
    }
  }
  return std::make_shared<const Schema>(std::move(named));
}

bool has_objects(const Access& access, uint64_t role) {
  return std::ranges::count(access.owners, role, &Owner::role) > 0 || std::ranges::count(access.grants, role, &Grant::role) > 0;
}

std::string whole_text(const ParsedStatement& s) { return std::string{s.cut({0, s.tokens.size()})}; }

}  // namespace

Executed AccessCommands::run(const ParsedStatement& s, const AccessStatement& statement) {
  auto done = find_roles();
  if (done) done = statement.kind == AccessKind::self ? set_role(s) : change(s, statement.kind);
  Executed answer =
      done ? Executed{{.kind = StatementKind::other, .tag = std::string{statement.tag}}} : std::unexpected(done.error());
  audit(statement.tag, s, answer);
  return answer;
}

SqlResult<void> AccessCommands::find_roles() {
  const auto main = privileges_.role_catalog();
  if (!main) return std::unexpected(to_sql_error(main.error()));
  if (*main != &catalog_) settings_.options.roles = *main;
  return {};
}

SqlResult<void> AccessCommands::set_role(const ParsedStatement& s) {
  const auto roles = privileges_.roles();
  if (!roles) return std::unexpected(to_sql_error(roles.error()));
  std::string state;
  const auto next = role_to_be(s, **roles, settings_.options.role, state);
  if (!next) return std::unexpected(SqlError{next.error(), state, std::nullopt});
  privileges_.set_role(*next);
  return {};
}

SqlResult<void> AccessCommands::change(const ParsedStatement& s, AccessKind kind) {
  if (auto may = block_.check_writable(); !may) return may;
  auto is_done = grant_on_other_databases(s);
  if (is_done && !*is_done && block_.is_open()) is_done = postpone(s, kind);
  if (!is_done) return std::unexpected(is_done.error());
  return *is_done ? SqlResult<void>{} : change_now({whole_text(s), kind, privileges_.role()});
}

void AccessCommands::add_pending(AccessChange change) {
  block_.access().add(std::move(change));
  block_.log().give_up();
}

/// Checks a statement on all databases that it names before any is changed. True: the session's own is not among them.
SqlResult<bool> AccessCommands::grant_on_other_databases(const ParsedStatement& s) {
  const auto& open_database = settings_.options.open_database;
  const std::vector<std::string> names = open_database ? databases_named(s) : std::vector<std::string>{};
  std::vector<AccessChange> others;
  for (const std::string& name : names) {
    const auto database = name.empty() ? nullptr : open_database(name);
    if (!database && database.error().code == Code::not_found)
      return std::unexpected(SqlError{database.error(), "3D000", std::nullopt});
    if (!database) return std::unexpected(to_sql_error(database.error()));
    if (*database == nullptr) continue;
    // In the main database every unknown name means that one (DB1), and a typo must not limit it.
    if (s.is(0, "ALTER") && database->get() == &catalog_ && role_catalog() == nullptr)
      return std::unexpected(SqlError{
          {Code::not_found, "database \"" + name + "\" was not created", "the main one is CURRENT_CATALOG", {}}, "3D000", {}});
    AccessChange one{whole_text(s), AccessKind::grants, privileges_.role(), *database};
    if (auto may = change_other_database(one, true); !may) return std::unexpected(may.error());
    if (one.database.get() != &catalog_) others.push_back(std::move(one));
  }
  for (const AccessChange& one : others) {
    if (block_.is_open()) add_pending(one);
    else if (auto done = change_other_database(one, false); !done) return std::unexpected(done.error());
  }
  return !names.empty() && others.size() == names.size();
}

SqlResult<void> AccessCommands::change_other_database(const AccessChange& change, bool only_checks) {
  const auto roles = privileges_.roles();
  if (!roles) return std::unexpected(to_sql_error(roles.error()));
  std::string state;
  const auto done = change.database->change_access([&](const Schema& now, Access& access) {
    const Rights rights = Rights::of_session(roles->get(), now.access, change.role);
    Access copy = access;
    return apply(parse_statement(change.text), {.schema = now, .roles = **roles, .rights = rights, .salt = {}},
                 only_checks ? copy : access, state);
  });
  if (done) return {};
  return std::unexpected(state.empty() ? to_sql_error(done.error()) : SqlError{done.error(), state, std::nullopt});
}

/// False: it has to run at once. Statements about roles do, unless they depend on the transaction: a DROP ROLE of a role that has
/// objects, which the transaction may have dropped, and whatever names a role that such a statement does.
SqlResult<bool> AccessCommands::postpone(const ParsedStatement& s, AccessKind kind) {
  const auto rights = privileges_.rights();
  // Those of this moment: others may have changed them since the transaction began.
  const auto grants = rights ? catalog_.access() : std::unexpected(rights.error());
  const auto roles = grants && role_catalog() != nullptr ? role_catalog()->access() : grants;
  if (!roles) return std::unexpected(to_sql_error(roles.error()));
  const bool of_roles = kind == AccessKind::roles, elsewhere = of_roles && role_catalog() != nullptr, drops = s.is(0, "DROP");
  const std::set<std::string> mentioned = roles_named(s, **roles);
  const bool follows = std::ranges::any_of(block_.access().changes(), [&](const AccessChange& earlier) {
    if (earlier.kind != AccessKind::roles && !(of_roles && drops)) return false;
    return std::ranges::any_of(roles_named(parse_statement(earlier.text), **roles),
                               [&](const std::string& name) { return mentioned.contains(name); });
  });
  const auto schema = elsewhere ? role_catalog()->schema() : txn_.present_schema();
  Access access = elsewhere ? **roles : **grants;
  const auto is_in_use = [&](const std::string& name) { return has_objects(access, access.find(name)->id); };
  if (of_roles && !follows && (!drops || elsewhere || std::ranges::none_of(mentioned, is_in_use))) return false;
  if (elsewhere && !drops) return false;
  // Others do not ask what the earlier ones have done, or many GRANTs would take quadratic time.
  const bool sees_earlier = !elsewhere && (of_roles || follows || s.is(1, "OWNED"));
  std::string state = "HY000";
  auto may = sees_earlier ? block_.access().apply_to(*schema, access, state) : Result<void>{};
  const Access& known = role_catalog() != nullptr ? **roles : access;
  if (may) may = apply(s, {.schema = *schema, .roles = known, .rights = **rights, .salt = new_password_salt()}, access, state);
  if (!may) return std::unexpected(SqlError{may.error(), state, std::nullopt});
  add_pending(
      {whole_text(s), kind, privileges_.role(), nullptr, of_roles || s.is(1, "OWNED") ? nullptr : objects_named(s, schema)});
  return true;
}

std::vector<std::string> AccessCommands::run_in_other_databases(const std::vector<AccessChange>& changes) {
  std::vector<std::string> errors;
  for (const AccessChange& one : changes)
    if (one.database || (one.kind == AccessKind::roles && role_catalog() != nullptr))
      if (const auto done = change_now(one); !done) errors.push_back(done.error().error.message);
  return errors;
}

SqlResult<void> AccessCommands::change_now(const AccessChange& change) {
  if (change.database) return change_other_database(change, false);
  const auto rights = privileges_.rights_of(change.role);
  const auto known = rights ? privileges_.roles() : std::unexpected(rights.error());
  if (!known) return std::unexpected(to_sql_error(known.error()));
  const ParsedStatement s = parse_statement(change.text);
  const bool of_roles = change.kind == AccessKind::roles;
  const Bytes salt = new_password_salt();
  if (salt.empty()) return refuse("the system has no random numbers");
  std::string state = "HY000";
  Catalog& target = of_roles && role_catalog() != nullptr ? *role_catalog() : catalog_;
  const auto done = target.change_access([&](const Schema& now, Access& access) {
    const Access roles = role_catalog() != nullptr && !of_roles ? **known : access;
    return apply(s, {.schema = now, .roles = roles, .rights = *rights, .salt = salt}, access, state);
  });
  if (done) return {};
  const bool is_of_statement = done.error().code == Code::refused || done.error().code == Code::usage;
  return std::unexpected(is_of_statement ? SqlError{done.error(), state, std::nullopt} : to_sql_error(done.error()));
}

SqlResult<void> AccessCommands::own_new_object(const Schema& before, const std::string& name) {
  const auto now = catalog_.schema();
  const uint64_t creator = privileges_.role();
  if (creator == everybody && (!now->access || now->access->defaults.empty())) return {};
  std::vector<uint64_t> objects;
  if (const Table* table = now->find_table(name); table != nullptr && !before.tables.contains(table->id))
    objects.push_back(table->id);
  if (const View* view = now->find_view(name); view != nullptr && !before.views.contains(view->id)) objects.push_back(view->id);
  if (objects.empty()) return {};
  return with_sqlstate(catalog_.change_access([&](const Schema& schema, Access& access) {
    own(access, schema, objects, creator);
    return Result<void>{};
  }));
}

void AccessCommands::audit(std::string_view tag, const ParsedStatement& s, const Executed& done) const {
  if (!settings_.options.audit) return;
  std::string object = s.head.object.empty() ? std::string{} : s.head.object.back();
  for (size_t i = 1; object.empty() && i + 1 < s.tokens.size(); ++i) {
    const bool before_name = s.is(i, "TABLE") || s.is(i, "VIEW") || s.is(i, "SEQUENCE") || s.is(i, "ROLE") || s.is(i, "USER") ||
                             s.is(i, "ON") || s.is(i, "TO") || s.is(i, "FROM");
    const bool is_keyword = s.is(i + 1, "TABLE") || s.is(i + 1, "IF") || s.is(i + 1, "EXISTS") || s.is(i + 1, "ALL");
    if (before_name && !is_keyword && s.is_name(i + 1)) object = s.name(i + 1);
  }
  settings_.options.audit(tag, object, done ? nullptr : &done.error().error);
}

}  // namespace ddb::sql
