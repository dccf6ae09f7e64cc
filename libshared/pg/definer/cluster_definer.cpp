#include "pg/definer/cluster_definer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/overloaded.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/define/names.hpp"
#include "pg/definer/planned_change.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/parse/source_text.hpp"
#include "pg/query/tree/lenient_check.hpp"
#include "pg/session/error_reports.hpp"
#include "pg/type/collation.hpp"
#include "sql/access/grants.hpp"
#include "sql/access/password.hpp"
#include "sql/access/rights.hpp"
#include "sql/catalog/database_swap.hpp"
#include "sql/catalog/find_database.hpp"
#include "sql/catalog/session_defaults.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/access_statement.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg {

namespace {

template <class Value>
Value of_database(Result<Value> result) {
  if (!result) stop(database_error(result.error()));
  return *std::move(result);
}

/// `by` is SQL.
std::string with_role_replaced(const std::string& statement, const Node& root, std::string_view name, const std::string& by) {
  SourceEditor editor{statement};
  for (const Node* const role : nodes_with(root, "rolename"))
    if ((*role)["rolename"].text() == name) editor.replace_name(*role, " " + by + " ");
  return editor.text();
}

/// A user who was let in without a role may name that user in a grant, as dumps name postgres.
std::string with_current_user(const std::string& statement, std::string_view user) {
  const auto tree = Tree::of(statement);
  if (!tree || (!tree->root().is("GrantStmt") && !tree->root().is("AlterDefaultPrivilegesStmt"))) return statement;
  return with_role_replaced(statement, tree->root(), user, "CURRENT_USER");
}

/// Dumps name pg_database_owner for what has no owner. As SQL, the role that takes its place: the database's owner, or else the caller.
std::string database_owner_in(const sql::Access& grants, const sql::Access* roles) {
  const sql::Role* const owner = roles != nullptr ? roles->find(sql::database_owner(grants)) : nullptr;
  return owner != nullptr ? sql::quote_name(owner->name) : "CURRENT_USER";
}

/// The same OWNER TO for `heir`. Empty: it is about the schema public, which belongs to the database's owner already.
std::string given_to(const std::string& statement, const sql::Access& grants, const std::string& heir) {
  const sql::ParsedStatement s = sql::parse_statement(statement);
  const auto said = std::get<sql::request::AlterObject>(must(sql::parse_access(s)));
  if (said.is_schema && said.object.name == "public" && grants.owner_of(sql::public_schema) == sql::everybody) return {};
  return statement.substr(0, s.tokens.back().offset) + heir;
}

}  // namespace

std::string ClusterDefiner::define_database(const DatabaseCommand& command, bool alone) {
  if (command.alters)
    return command.source.empty() ? give_database(command, alone) : rename_database(command.source, command.name, alone);
  std::string tag = command.creates ? "CREATE DATABASE" : "DROP DATABASE";
  if (!state().surroundings.databases.connect) stop("0A000", tag + " is not supported here");
  if (!is_own(alone)) stop("25001", tag + " cannot run inside a transaction block");
  if (command.creates) create_database(command);
  else drop_database(command);
  return tag;
}

void ClusterDefiner::create_database(const DatabaseCommand& command) {
  const auto access = state().roles();
  const sql::Role* const named = access ? access->find(command.owner) : nullptr;  // scripts name owners that there are elsewhere
  check_may_give(named);
  if (!command.source.empty()) copy_database(command);
  else if (const auto done = state().surroundings.databases.create(command.name); !done) stop(database_error(done.error()));
  if (command.locale) store_locale(command);
  const sql::Role* const owner = named == nullptr ? present_role(access) : named;
  if (owner != nullptr && !owner->superuser) own_database(command.name, owner->id);
}

/// If this fails, no database with another order stays behind.
void ClusterDefiner::store_locale(const DatabaseCommand& command) {
  const auto stored = define::caught([&] {
    const Connected made = of_database(state().surroundings.databases.connect(command.name, sql::UnknownName::borrow));
    const auto* const copied = default_collation(*made.schema());
    if (command.source.empty()) must(must(made.open_session({}))->execute(command.locale->encode(sql::default_collation_name)));
    else if (copied != nullptr ? copied->order != command.locale->order
                               : !state().settings.strictness().allows(sql::Leniency::template_locale))
      stop("22023", "the new locale is incompatible with that of the template database", "use template0");
    else if (copied == nullptr)
      notice(Severity::warning, "01000", "the locale is ignored: texts sort by their bytes, as in the template");
  });
  if (!stored) (void)state().surroundings.databases.drop(command.name);
  must(stored);
  if (command.locale->icu_locale.empty() && tag_of_libc_locale(command.locale->lc_collate).empty())
    notice(Severity::warning, "01000",
           fmt::format("the locale {} is not known: texts sort as in English", command.locale->lc_collate));
}

void ClusterDefiner::copy_database(const DatabaseCommand& command) {
  const auto& copy = state().surroundings.databases.copy;
  if (!copy) stop("0A000", "copying a database is not supported here");
  if (!exists(command.source)) stop("3D000", is_missing("template database", command.source));
  check_owns(command.source);
  const auto done = copy(command.source, command.name, [this] { return state().locks.sleep({}); });
  if (!done) stop_waiting(done.error());
}

void ClusterDefiner::stop_waiting(const Error& why) const {
  sql::SqlError error = why.state == SqlState::insufficient_privilege ? sql::to_sql_error(why) : database_error(why);
  reword(error, state().timed_out);
  stop(std::move(error));
}

/// Ownership is checked once, so a statement that waits must not go on with another database that has got the name.
static Result<void> check_still_named(env::Meta& cluster, const std::string& name, const Result<uint64_t>& meant) {
  const auto number = meant ? sql::find_database_number(cluster, name) : meant;
  if (!number && number.error().code != Code::not_found) return std::unexpected(number.error());
  if (number && *number == *meant) return {};
  return fail(Code::not_found, "database \"" + name + "\" does not exist", "it was dropped or renamed meanwhile");
}

std::string ClusterDefiner::rename_database(const std::string& name, const std::string& new_name, bool alone) {
  if (!state().surroundings.databases.connect || state().environment.cluster == nullptr)
    stop("0A000", "renaming a database is not supported here");
  if (!is_own(alone))
    stop("25001", "ALTER DATABASE ... RENAME cannot run inside a transaction block", "send it as a statement by itself");
  check_exists(name);
  env::Meta& cluster = *state().environment.cluster;
  const auto meant = sql::find_database_number(cluster, name);
  check_owns(name);
  const auto access = state().roles();
  if (const sql::Role* const self = present_role(access); !is_superuser() && (self == nullptr || !self->creates_databases))
    stop("42501", "permission denied to rename database", "it takes CREATEDB");
  if (exists(new_name)) stop("42P04", "database \"" + new_name + "\" already exists");
  if (name == state().environment.database) stop("0A000", "current database cannot be renamed", "connect to another one");
  const auto sleep = [&](Duration time) -> Result<void> {
    if (auto slept = state().locks.sleep(time); !slept) return slept;
    return check_still_named(cluster, name, meant);
  };
  auto done = check_still_named(cluster, name, meant);
  if (done) done = sql::rename_with_settings(cluster, name, new_name, sleep);
  if (!done) stop_waiting(done.error());
  return "ALTER DATABASE";
}

/// As in PostgreSQL, no session is ended unless the role may end all. DB5.
Result<void> ClusterDefiner::drop_by_force(const std::string& name) {
  constexpr int rounds_max = 2;  // the second ends those that were logging in during the first
  gateway::AllGateways* const gateways = state().surroundings.gateways;
  env::Meta* const cluster = state().environment.cluster;
  if (gateways == nullptr || cluster == nullptr) stop("0A000", "DROP DATABASE ... WITH (FORCE) is not supported here");
  const auto meant = sql::find_database_number(*cluster, name);
  check_owns(name);  // now for the database with this number
  const auto lease = sql::refuse_new_clients(*cluster, name);
  if (!lease) return std::unexpected(lease.error());
  const auto end_and_drop = [&]() -> Result<void> {
    auto all = gateways->sessions();
    if (!all.asked) return all.asked;
    if (auto same = check_still_named(*cluster, name, meant); !same) return same;
    std::erase_if(all.rows, [&](const Activity& one) { return one.database != name; });
    if (!std::ranges::all_of(all.rows, [&](const Activity& one) { return may_signal(state().environment, one); }))
      return fail(SqlState::insufficient_privilege,
                  "permission denied: must be a member of the role whose process is being terminated",
                  "end the sessions of other roles first, or have pg_signal_backend granted");
    for (const Activity& one : all.rows)
      if (auto told = gateways->signal(one, true); !told) return told;
    if (auto same = check_still_named(*cluster, name, meant); !same) return same;
    return state().surroundings.databases.drop(name);
  };
  auto done = end_and_drop();
  for (int round = 1; !done && done.error().code == Code::try_again && round < rounds_max; ++round) {
    done = state().locks.sleep({});
    if (done) done = cluster->keep_alive(*lease);
    if (done) done = end_and_drop();
  }
  (void)cluster->revoke(*lease);  // otherwise it ends by itself
  return done;
}

void ClusterDefiner::drop_database(const DatabaseCommand& command) {
  if (command.name == state().environment.database) stop("55006", "cannot drop the currently open database");
  if (!is_superuser() && !exists(command.name)) return skip(command.if_exists, "3D000", is_missing("database", command.name));
  check_owns(command.name);
  if (const auto done = command.forces ? drop_by_force(command.name) : state().surroundings.databases.drop(command.name); !done) {
    if (!command.if_exists || done.error().code != Code::not_found) stop_waiting(done.error());
    return skip(true, "3D000", is_missing("database", command.name));
  }
}

bool ClusterDefiner::exists(const std::string& database) const {
  const auto& has = state().surroundings.databases.has;
  return !has || database == state().environment.database || of_database(has(database));
}

void ClusterDefiner::check_exists(const std::string& database) const {
  if (!exists(database)) stop("3D000", is_missing("database", database));
}

bool ClusterDefiner::acts_as(uint64_t role) const {
  const auto access = state().roles();
  const auto rights = access ? sql::Rights::of(*access, access, state().environment.role) : std::nullopt;
  return role != sql::everybody && rights && rights->acts_as(role);
}

void ClusterDefiner::check_owns(const std::string& database) const {
  if (is_superuser()) return;
  const auto& connect = state().surroundings.databases.connect;
  const Connected other = connect ? of_database(connect(database, sql::UnknownName::borrow)) : Connected{};
  const auto grants = other.schema ? other.schema()->access : state().roles();
  if (!grants || !acts_as(sql::database_owner(*grants))) stop("42501", "must be owner of database " + database);
}

void ClusterDefiner::check_may_give(const sql::Role* owner) const {
  if (is_superuser()) return;
  const auto access = state().roles();
  const sql::Role* const self = present_role(access);
  if (self == nullptr || !self->creates_databases) stop("42501", "permission denied to create database", "it takes CREATEDB");
  if (owner != nullptr && !acts_as(owner->id)) stop("42501", "must be member of role \"" + owner->name + "\"");
}

std::string ClusterDefiner::give_database(const DatabaseCommand& command, bool alone) {
  check_exists(command.name);
  check_owns(command.name);
  const auto access = state().roles();
  const sql::Role* const owner = !access ? nullptr : command.owner.empty() ? present_role(access) : access->find(command.owner);
  if (owner == nullptr || !state().surroundings.databases.connect) return "ALTER DATABASE";
  if (owner->id != state().environment.role) check_may_give(owner);
  if (!alone) begin();
  if (transaction().is_open()) must(session().give_database(owner->id, command.name));
  else own_database(command.name, owner->id);
  return "ALTER DATABASE";
}

void ClusterDefiner::own_database(const std::string& name, uint64_t role) {
  const Connected made = of_database(state().surroundings.databases.connect(name, sql::UnknownName::borrow));
  const auto here = state().surroundings.databases.connect(state().environment.database, sql::UnknownName::borrow);
  if (!made.open_session && (!here || here->open_session))
    stop("0A000", "\"" + name + "\" is the main database", "connect to it");
  const auto session = must(made.open_session ? made.open_session({}) : state().surroundings.open_session({}));
  must(session->give_database(role));
}

std::string ClusterDefiner::change_access(const AccessCommand& command, bool alone) {
  const auto access = state().roles();
  const auto heir = [&] { return database_owner_in(*sql::access_of(*schema()), access.get()); };
  if (command.owner == "pg_database_owner" && state().settings.strictness().forbids(sql::Leniency::unknown_owner)) {
    const std::string sql = given_to(command.sql, *sql::access_of(*schema()), heir());
    return sql.empty() ? command.tag : change_access({.sql = sql, .tag = command.tag}, alone);
  }
  if (const auto tree = Tree::of(command.sql); tree && tree->root().is("AlterDefaultPrivilegesStmt")) {
    const std::string sql = with_role_replaced(command.sql, tree->root(), "pg_database_owner", heir());
    if (sql != command.sql) return change_access({.sql = sql, .tag = command.tag}, alone);
  }
  // Dumps name the owners that there were elsewhere; where there are none of them it is whoever loads it.
  if (!command.owner.empty() && (!access || access->find(command.owner) == nullptr)) {
    if (command.owner != state().environment.user && !state().settings.strictness().allows(sql::Leniency::unknown_owner))
      stop("42704", is_missing("role", command.owner));
    return command.tag;
  }
  if (command.tag == "DROP OWNED")
    return atomically(alone, [&] {
      const auto owned = std::get<sql::request::OwnedBy>(must(sql::parse_access(sql::parse_statement(command.sql))));
      drop_owned(owned.roles, owned.cascades);
      return must(session().execute(command.sql)).tag;
    });
  if (const auto request = sql::parse_access(sql::parse_statement(command.sql)))
    for (const std::string& database : sql::databases_named(*request))
      if (!database.empty())
        queries::check_unless_lenient(state().settings.strictness(), sql::Leniency::unknown_database,
                                      [&] { check_exists(database); });
  if (!alone) begin();
  const std::string& user = state().environment.user;
  const bool lacks_role = state().environment.role == sql::everybody && (!access || access->find(user) == nullptr);
  must(session().execute(lacks_role ? with_current_user(command.sql, user) : command.sql));
  const sql::Role* const renamed = access ? access->find(command.renamed) : nullptr;
  if (renamed != nullptr && sql::is_md5_verifier(renamed->verifier)) notice("MD5 password cleared because of role rename");
  if (command.hashed)
    notice(Severity::warning, "01P01",
           "setting an MD5-encrypted password: whoever has read it can log in by it, so set the password itself soon");
  return command.tag;
}

void ClusterDefiner::drop_owned(const std::vector<std::string>& roles, bool cascades) {
  const auto access = state().roles();
  const auto schema = this->schema();
  if (!access || !schema->access) return;
  std::set<uint64_t> owners;
  for (const std::string& name : roles) {
    const sql::Role* const role = name.empty() ? present_role(access) : access->find(name);
    if (role == nullptr || (!is_superuser() && !acts_as(role->id))) return;  // the session refuses the statement
    owners.insert(role->id);
  }
  DropCommand views{.kind = "VIEW", .names = {}, .is_planned = true};
  DropCommand tables{.kind = "TABLE", .names = {}, .cascades = cascades, .is_planned = true};
  SchemaCommand spaces{.names = {}, .cascades = cascades};
  for (const auto& [id, object] : schema->objects()) {
    if (!owners.contains(schema->access->owner_of(id))) continue;
    if (object.kind() == sql::ObjectKind::schema) spaces.names.push_back(object.identity.name);
    else (object.kind() == sql::ObjectKind::partition ? tables : views).names.push_back(object.name);
  }
  for (const auto& [id, table] : schema->tables) {
    if (!owners.contains(schema->access->owner_of(id))) continue;
    const auto sequence = sql::Sequence::of(table);
    if (!sequence) tables.names.insert(tables.names.begin(), table.name);  // DEFAULTs go before their sequences
    else if (!sequence->owned || sql::drawn_from(*schema, table).empty()) tables.names.push_back(table.name);
  }
  // ALTER TYPE ... OWNER TO is not recorded, so a type must not take the columns of others with it.
  std::vector<depend::Change> changes;
  for (const std::string& name : views.names)
    changes.push_back(depend::Change::dropping(name, cascades && !sql::is_type_kind(schema->find_object(name)->kind())));
  for (const std::string& name : tables.names) changes.push_back(depend::Change::dropping(name, cascades));
  if (!changes.empty()) PlannedChange{*this, changes}.run();
  for (const DropCommand& all : {views, tables})
    if (!all.names.empty()) perform(*Statement::of_command({}, all));
  if (!spaces.names.empty()) perform(*Statement::of_command({}, spaces));
}

std::string ClusterDefiner::define_defaults(DefaultsCommand command, bool alone) {
  if (command.own_role) command.role = state().environment.user;
  if (state().environment.cluster == nullptr) stop("0A000", command.tag + " ... SET is not supported here");
  may_define_defaults(command);
  std::string name;
  std::optional<std::string> value;
  std::visit(Overloaded{[&](const SetCommand& set) { name = set.name, value = set.value; },
                        [&](const ShowCommand& current) { name = current.name, value = state().settings.get(name); },
                        [&](const ResetCommand& reset) { name = reset.name; }},
             command.setting);
  if (sql::same_name(name, "ddb.size_limit")) return limit_size(command, value, alone);
  const bool all = sql::equal_nocase(name, "all") && std::holds_alternative<ResetCommand>(command.setting);
  if (value && sql::same_name(name, "session_replication_role") && !is_superuser())
    stop("42501", "permission denied to set parameter \"session_replication_role\"");
  if (!all) {
    Settings tried = state().settings;  // it is to be possible, and to be kept as it would be shown
    must(value ? tried.begin_with(name, *value) : tried.reset(name));
    if (value) value = tried.get(name);
  }
  using Verb = sql::DefaultsEdit::Verb;
  const sql::DefaultsEdit edit{all     ? Verb::reset_all
                               : value ? Verb::set
                                       : Verb::reset,
                               sql::DefaultsRole::named(command.role, state().roles().get()), command.database, name,
                               value.value_or("")};
  if (is_own(alone)) must(sql::edit_defaults(*state().environment.cluster, {&edit, 1}));
  else begin(), must(session().edit_defaults(edit));
  return command.tag;
}

/// The limit is kept with the database's rights, not with the defaults of sessions.
std::string ClusterDefiner::limit_size(const DefaultsCommand& command, const std::optional<std::string>& size, bool alone) {
  if (!command.role.empty() || command.database.empty()) stop("0A000", "only a database has a size limit", "use ALTER DATABASE");
  const bool is_here = command.database == state().environment.database;
  return change_access({.sql = fmt::format("ALTER DATABASE {} SET ddb.size_limit = {}",
                                           is_here ? "CURRENT_CATALOG" : sql::quote_name(command.database),
                                           size ? sql::quote_text(*size) : "DEFAULT"),
                        .tag = command.tag},
                       alone);
}

/// As PostgreSQL 15: a database's settings are its owner's; a role's are its own, or for CREATEROLE unless it is a superuser.
void ClusterDefiner::may_define_defaults(const DefaultsCommand& command) const {
  const auto access = state().roles();
  const sql::Role* const self = present_role(access);
  if (!command.role.empty() && access && !access->roles.empty() && access->find(command.role) == nullptr)
    stop("42704", is_missing("role", command.role));
  if (!command.database.empty()) check_exists(command.database);
  if (is_superuser()) return;
  if (command.role.empty() && !command.database.empty()) return check_owns(command.database);
  const sql::Role* const target = self != nullptr ? access->find(command.role) : nullptr;
  if (target == nullptr || (target != self && (!self->creates_roles || target->superuser))) stop("42501", "permission denied");
}

}  // namespace ddb::pg
