// CREATE ROLE, GRANT and their like; and who may define what (SE9, SE10).
#include <openssl/rand.h>

#include <algorithm>

#include "sql/access/grants.hpp"
#include "sql/access/scopes.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/session_impl.hpp"

namespace ddb::sql {

namespace {

constexpr size_t salt_bytes = 16;

Bytes drawn_salt() {
  Bytes salt(salt_bytes, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(salt.data()), static_cast<int>(salt.size())) != 1) salt.clear();
  return salt;
}

std::unexpected<SqlError> denied_as(Error error) { return std::unexpected(SqlError{std::move(error), "42501", std::nullopt}); }

/// Those of its words that are names of roles.
std::set<std::string> roles_named(const ParsedStatement& s, const Access& roles) {
  std::set<std::string> names;
  for (size_t i = 1; i < s.tokens.size(); ++i)
    if (s.is_name(i) && roles.find(folded_name(s, i)) != nullptr) names.insert(folded_name(s, i));
  return names;
}

std::vector<View> views_named(const ParsedStatement& s, const Schema& schema) {
  std::vector<View> views;
  for (size_t i = 2; i < s.tokens.size(); ++i)
    for (const std::string& name : {s.name(i), s.name(i) + ".", s.name(i - 2) + "." + s.name(i)})
      if (const View* const view = schema.find_view(name)) views.push_back(*view);
  return views;
}

Schema with_views(Schema schema, const std::vector<View>& views) {
  for (const View& view : views) schema.views[view.id] = view;
  return schema;
}

bool has_objects(const Access& access, uint64_t role) {
  return std::ranges::count(access.owners, role, &Owner::role) > 0 || std::ranges::count(access.grants, role, &Grant::role) > 0;
}

}  // namespace

SqlResult<void> Session::Impl::may_administer(std::string_view what) {
  const auto rights = executor.rights();
  if (!rights) return std::unexpected(to_sql_error(rights.error()));
  if ((*rights)->everything() || !executor.judges) return {};
  return denied_as({Code::refused, "permission denied: " + std::string{what} + " takes a superuser", {}, {}});
}

SqlResult<void> Session::Impl::may_define(const ParsedStatement& s) {
  if (executor.role() == everybody || !executor.judges) return {};
  const auto known = executor.rights();
  if (!known) return std::unexpected(to_sql_error(known.error()));
  const Rights& rights = **known;
  if (rights.everything()) return {};
  const auto schema = executor.present_schema();
  if (s.head.tag == "CREATE TRIGGER")  // when it fires, nobody asks
    if (auto may = may_call(rights, *schema, executor.program_triggers().function_of(s.text)); !may) return may;
  const bool is_temporary = executor.temporary().owns(s);
  if (auto may = check_scopes_of_definition(rights, *schema, s, is_temporary); !may || is_temporary) return may;
  const bool of_another = s.head.kind != StatementKind::create || s.head.tag == "CREATE INDEX" || s.head.tag == "CREATE TRIGGER";
  if (of_another) {
    const uint64_t target = object_changed_by(s, *schema);
    if (target == 0 && s.is(0, "REINDEX")) return may_administer("REINDEX of all tables");
    const bool may =
        target == 0 || rights.owns(target);  // of a trigger, too, for it has the owner's rights: TRIGGER would give them all
    const auto table = schema->tables.find(target);
    const std::string name = table != schema->tables.end() ? "table " + table->second.name
                             : target == 0                 ? ""
                                                           : "view " + schema->views.at(target).name;
    if (!may) return denied_as({Code::refused, "must be owner of " + name, {}, {}});
  }
  for (size_t i = 0; i + 1 < s.tokens.size(); ++i) {
    if (!s.is(i, "REFERENCES") || s.head.tag == "CREATE TRIGGER") continue;
    const Table* const parent = schema->find_table(s.name(i + (s.symbol(i + 2, ".") ? 3 : 1)));
    if (parent != nullptr && !rights.may_some(Right::references, parent->id))
      return denied_as(denied("table", parent->name, Right::references));
  }
  return {};
}

Result<Timestamp> Session::snapshot() {
  if (!impl_->executor.in_transaction()) return impl_->executor.now();
  note_effect();
  Reader& reader = impl_->executor.transaction().reader();
  if (!reader.read_ts())  // the first read takes the timestamp; nothing is stored under this key
    if (const auto read = reader.get(definition_key(1)); !read) return std::unexpected(read.error());
  return reader.read_ts() ? reader.read_ts() : impl_->executor.now();
}

/// Where writers take turns, one that waited at a gate would keep the TRUNCATE from its turn.
bool Session::Impl::uses_gates() const { return !as_of && !executor.is_read_only() && !(turn && turn->is_required()); }

/// Only of tables that the role may truncate, or anybody could stop their writers.
Result<void> Session::Impl::close_gates(std::set<uint64_t> tables) {
  if (!open || !uses_gates() || executor.waits()) return {};
  if (auto begun = executor.begin(); !begun) return begun;
  std::erase_if(tables, [&](uint64_t table) { return !executor.may(Right::truncate, table); });
  if (tables.empty()) return {};
  Transaction& transaction = executor.transaction();
  const bool has_read = transaction.begun();
  if (!executor.is_running()) {
    executor.lock_limits.interrupted = false;
    transaction.next_statement(false);  // or a wait would have the last one's reads validated
  }
  if (auto closed = transaction.close_gates(tables); !closed) return closed;
  if (!has_read) transaction.read_anew();  // writers may commit until their gateways have heard of the gates
  return {};
}

Result<OpenWriters::Blockers> Session::Impl::open_writers(const std::set<uint64_t>& tables) {
  if (auto closed = close_gates(tables); !closed) return std::unexpected(closed.error());
  const OpenWriters::Ticket none;
  auto blockers = catalog.open_writers().of(tables, executor.in_transaction() ? executor.transaction().writer() : none);
  if (!blockers || !executor.in_transaction() || as_of || executor.waits() ||
      executor.isolation == env::Isolation::read_committed)
    return blockers;
  const auto sessions = (*blockers)();
  if (!sessions) return std::unexpected(sessions.error());
  if (!sessions->empty()) executor.transaction().read_anew();  // its snapshot would lack their rows
  return blockers;
}

/// A deadlock ends the transaction.
SqlResult<void> Session::Impl::await_writers(uint64_t table) {
  if (!options.awaits_writers || options.read_only || as_of) return {};
  LockLimits& limits = executor.lock_limits;
  limits.interrupted = false;
  const auto blockers = open_writers({table});
  if (!blockers) return std::unexpected(to_sql_error(blockers.error()));
  limits.waiting = true;
  const auto waited =
      catalog.open_writers().wait(*blockers, static_cast<uint32_t>(limits.session), limits.timeout, limits.interrupted);
  limits.waiting = false;
  if (waited) return {};
  if (waited.error().code == Code::deadlock) close();
  return std::unexpected(to_sql_error(waited.error()));
}

/// The gate has to stay closed from before the wait until the commit, which takes an explicit transaction.
SqlResult<StatementResult> Session::Impl::truncate_alone(const ParsedStatement& s, Delivery& delivery) {
  for (int tries = 1;; ++tries) {
    if (auto begun = begin(s); !begun) return begun;
    auto done = truncate(s, delivery);
    if (auto committed = done ? commit(s) : done; !committed) done = std::move(committed);
    close();
    if (done || !worth_restarting(done.error().error) || tries >= options.attempts_max) return done;
  }
}

/// TRUNCATE [TABLE] name does what DELETE does without WHERE, by a right of its own. What is planned for it is to serve
/// nobody else.
SqlResult<StatementResult> Session::Impl::truncate(const ParsedStatement& s, Delivery& delivery) {
  const size_t at = s.is(1, "TABLE") ? 2 : 1;
  if (!s.is_name(at) || at + 1 != s.tokens.size()) return refuse("TRUNCATE takes the name of one table", Code::usage);
  const std::string name = s.name(at);
  const TruncatePhase phase = std::exchange(truncate_phase, TruncatePhase::all);
  const bool deletes = phase == TruncatePhase::all || phase == TruncatePhase::rows;
  const std::string statement = "DELETE FROM " + quote_name(name) + (deletes ? "" : " WHERE 0");
  const auto rights = executor.rights();
  if (!rights) return std::unexpected(to_sql_error(rights.error()));
  const auto schema = executor.present_schema();
  const Table* const table = executor.temporary().owns("", name) ? nullptr : schema->find_table(name);
  const auto run_muted = [&] {
    executor.program_triggers().truncate({{name, phase}});
    auto done = run({statement, {}, nullptr}, delivery);
    executor.program_triggers().truncate(std::nullopt);
    if (executor.program_triggers().any()) replayable = false;  // the DELETE would fire them
    return done;
  };
  if (table == nullptr) return run_muted();
  if (auto may = check_scope(**rights, *schema, table->name, Right::usage); !may) return std::unexpected(may.error());
  const bool may_all = (*rights)->everything();
  if (!may_all && !(*rights)->may(Right::truncate, table->id)) return denied_as(denied("table", table->name, Right::truncate));
  if (!open && !executor.is_running() && options.awaits_writers && uses_gates()) return truncate_alone(s, delivery);
  if (auto waited = await_writers(table->id); !waited) return std::unexpected(waited.error());
  if (may_all) return run_muted();
  executor.act_as(executor.role());  // a plan of the same DELETE may have policies
  replayable = false;                // earlier statements would not be judged either
  executor.truncates = true;
  auto done = run_muted();
  executor.truncates = false;
  executor.act_as(executor.role());
  return done;
}

SqlResult<void> Session::Impl::find_roles() {
  const auto main = executor.role_catalog();
  if (!main) return std::unexpected(to_sql_error(main.error()));
  if (*main != &catalog) options.roles = *main;
  return {};
}

/// In a transaction it happens when that has committed, with what it has made; what is wrong with it is said now.
SqlResult<StatementResult> Session::Impl::change_access(const ParsedStatement& s, const AccessStatement& statement) {
  StatementResult result = result_of(s);
  result.tag = statement.tag;
  result.kind = StatementKind::other;
  if (auto found = find_roles(); !found) return std::unexpected(found.error());
  if (statement.kind == AccessKind::self) {
    const auto roles = executor.roles();
    if (!roles) return std::unexpected(to_sql_error(roles.error()));
    std::string state;
    const auto next = role_to_be(s, **roles, options.role, state);
    if (!next) return std::unexpected(SqlError{next.error(), state, std::nullopt});
    executor.act_as(*next);
    return result;
  }
  if (as_of || !fixed_setting().empty()) return std::unexpected(only_reads());
  if (executor.is_read_only()) return std::unexpected(read_only_session());
  const auto is_done = grant_on_other_databases(s);
  if (!is_done) return std::unexpected(is_done.error());
  if (*is_done) return result;
  const auto waits = open ? put_off_access(s, statement.kind) : false;
  if (!waits) return std::unexpected(waits.error());
  if (*waits) return result;
  if (auto done = change_access_now({std::string{s.cut({0, s.tokens.size()})}, statement.kind, executor.role()}); !done)
    return std::unexpected(done.error());
  return result;
}

/// Checks a GRANT or REVOKE on all databases that it names before any is changed. True: the session's own is not among them.
SqlResult<bool> Session::Impl::grant_on_other_databases(const ParsedStatement& s) {
  std::vector<Granted> others;
  const std::vector<std::string> names = options.open_database ? databases_named(s) : std::vector<std::string>{};
  for (const std::string& name : names) {
    const auto database = name.empty() ? nullptr : options.open_database(name);
    if (!database && database.error().code == Code::not_found)
      return std::unexpected(SqlError{database.error(), "3D000", std::nullopt});
    if (!database) return std::unexpected(to_sql_error(database.error()));
    Granted one{std::string{s.cut({0, s.tokens.size()})}, AccessKind::grants, executor.role(), *database};
    if (auto may = one.database ? change_other_database(one, true) : SqlResult<void>{}; !may) return std::unexpected(may.error());
    if (one.database && one.database.get() != &catalog) others.push_back(std::move(one));
  }
  for (const Granted& one : others) {
    if (open) granted.push_back(one), replayable = false;
    else if (auto done = change_other_database(one, false); !done) return std::unexpected(done.error());
  }
  return !names.empty() && others.size() == names.size();
}

SqlResult<void> Session::Impl::change_other_database(const Granted& statement, bool only_checks) {
  const auto roles = executor.roles();
  if (!roles) return std::unexpected(to_sql_error(roles.error()));
  std::string state;
  const auto done = statement.database->change_access([&](const Schema& now, Access& access) {
    const Rights rights = Rights::of_session(roles->get(), now.access, statement.role);
    Access copy = access;
    return apply(parse_statement(statement.text), {.schema = now, .roles = **roles, .rights = rights, .salt = {}},
                 only_checks ? copy : access, state);
  });
  if (done) return {};
  return std::unexpected(state.empty() ? to_sql_error(done.error()) : SqlError{done.error(), state, std::nullopt});
}

/// False: it has to run at once. So do statements about roles, unless they depend on the transaction: a DROP ROLE of a role that has
/// objects, which the transaction may have dropped, and whatever names a role that such a statement does.
SqlResult<bool> Session::Impl::put_off_access(const ParsedStatement& s, AccessKind kind) {
  const auto rights = executor.rights();
  if (!rights) return std::unexpected(to_sql_error(rights.error()));
  // Those of now: others may have changed them since the transaction began.
  const auto grants = catalog.access();
  if (!grants) return std::unexpected(to_sql_error(grants.error()));
  const auto roles = options.roles != nullptr ? options.roles->access() : grants;
  if (!roles) return std::unexpected(to_sql_error(roles.error()));
  const bool of_roles = kind == AccessKind::roles, elsewhere = of_roles && options.roles != nullptr, drops = s.is(0, "DROP");
  const std::set<std::string> mentioned = roles_named(s, **roles);
  const bool follows = std::ranges::any_of(granted, [&](const Granted& earlier) {
    if (earlier.kind != AccessKind::roles && !(of_roles && drops)) return false;
    return std::ranges::any_of(roles_named(parse_statement(earlier.text), **roles),
                               [&](const std::string& name) { return mentioned.contains(name); });
  });
  const auto schema = elsewhere ? options.roles->schema() : executor.present_schema();
  Access access = elsewhere ? **roles : **grants;
  std::string state = "HY000";
  if (of_roles && !follows) {
    if (!drops || elsewhere) return false;
    if (std::ranges::none_of(mentioned, [&](const std::string& name) { return has_objects(access, access.find(name)->id); }))
      return false;
  }
  if (elsewhere && !drops) return false;
  // Others do not ask what the earlier ones have done, or many GRANTs would take quadratic time.
  const bool sees_earlier = !elsewhere && (of_roles || follows || s.is(1, "OWNED"));
  auto may = sees_earlier ? edit_access(*schema, access, state) : Result<void>{};
  const Access& known = options.roles != nullptr ? **roles : access;
  if (may) may = apply(s, {.schema = *schema, .roles = known, .rights = **rights, .salt = drawn_salt()}, access, state);
  if (!may) return std::unexpected(SqlError{may.error(), state, std::nullopt});
  granted.push_back({std::string{s.cut({0, s.tokens.size()})}, kind, executor.role(), nullptr, views_named(s, *schema)});
  replayable = false;
  return true;
}

/// After the commit: runs the statements that change another database, such as the main one with the roles. Returns the errors.
std::vector<std::string> Session::Impl::change_access_elsewhere(const std::vector<Granted>& statements) {
  std::vector<std::string> wrong;
  for (const Granted& statement : statements)
    if (statement.database || (statement.kind == AccessKind::roles && options.roles != nullptr))
      if (const auto done = change_access_now(statement); !done) wrong.push_back(done.error().error.message);
  return wrong;
}

/// SE12. Not what it says: passwords may stand there, or what is in rows.
void Session::Impl::note_for_audit(std::string_view tag, const ParsedStatement& s, const StatementSqlResult& done) const {
  if (!options.audit) return;
  std::string object = s.head.object.empty() ? std::string{} : s.head.object.back();
  for (size_t i = 1; object.empty() && i < s.tokens.size(); ++i) {
    const bool before_name = s.is(i, "TABLE") || s.is(i, "VIEW") || s.is(i, "SEQUENCE") || s.is(i, "ROLE") || s.is(i, "USER") ||
                             s.is(i, "ON") || s.is(i, "TO") || s.is(i, "FROM");
    const bool is_kind = s.is(i + 1, "TABLE") || s.is(i + 1, "IF") || s.is(i + 1, "EXISTS") || s.is(i + 1, "ALL");
    if (before_name && !is_kind && i + 1 < s.tokens.size() && s.is_name(i + 1)) object = s.name(i + 1);
  }
  options.audit(tag, object, done ? nullptr : &done.error().error);
}

SqlResult<void> Session::Impl::change_access_now(const Granted& statement) {
  if (statement.database) return change_other_database(statement, false);
  const auto rights = executor.rights_of(statement.role);
  const auto known = rights ? executor.roles() : std::unexpected(rights.error());
  if (!known) return std::unexpected(to_sql_error(known.error()));
  const ParsedStatement s = parse_statement(statement.text);
  Catalog& keeper = statement.kind == AccessKind::roles && options.roles != nullptr ? *options.roles : catalog;
  const Bytes salt = drawn_salt();
  if (salt.empty()) return refuse("the system has no random numbers");
  std::string state = "HY000";
  const auto done = keeper.change_access([&](const Schema& now, Access& access) {
    const Access roles = options.roles != nullptr && statement.kind != AccessKind::roles ? **known : access;
    return apply(s, {.schema = now, .roles = roles, .rights = *rights, .salt = salt}, access, state);
  });
  if (done) return {};
  const bool own = done.error().code == Code::refused || done.error().code == Code::usage;
  return std::unexpected(own ? SqlError{done.error(), state, std::nullopt} : to_sql_error(done.error()));
}

/// An object without an owner would run its triggers and queries with all rights, so the maker follows it through a rename.
void Session::Impl::note_maker(const ParsedStatement& s, const Schema& before) {
  const auto after = executor.present_schema();
  if (s.head.kind == StatementKind::create && !s.head.object.empty()) {
    const std::string& name = s.head.object.back();
    const auto has_it = [&](const Schema& schema) {
      return schema.find_table(name) != nullptr || schema.find_view(name) != nullptr;
    };
    if (!has_it(before) && has_it(*after))
      makers.try_emplace(to_lower(name), Maker{.granted = granted.size()}).first->second.role = executor.role();
  }
  if (s.head.kind != StatementKind::alter) return;
  const uint64_t id = object_changed_by(s, before);
  if (!before.tables.contains(id) || !after->tables.contains(id)) return;
  if (const auto maker = makers.find(to_lower(before.tables.at(id).name)); maker != makers.end())
    makers[to_lower(after->tables.at(id).name)] = maker->second;
}

bool Session::Impl::changes_access() const {
  const auto access = catalog.schema()->access;
  const bool owns = std::ranges::any_of(
      makers, [&](const auto& made) { return made.second.role != everybody || (access && !access->defaults.empty()); });
  return owns || !granted.empty() || (access && !rebuilt.empty());
}

/// Uses the schema and roles of the commit, because what a GRANT names may have been dropped since.
Result<void> Session::Impl::edit_access(const Schema& after, Access& access, std::string& state) {
  inherit_access(rebuilt, after, access);
  std::multimap<size_t, std::pair<uint64_t, uint64_t>> made;  // objects and their makers, by the statements before them
  for (const auto& [name, maker] : makers) {
    const Table* const table = after.find_table(name);
    const View* const view = after.find_view(name);
    if (table != nullptr && !before_making->tables.contains(table->id)) made.insert({maker.granted, {table->id, maker.role}});
    if (view != nullptr && !before_making->views.contains(view->id)) made.insert({maker.granted, {view->id, maker.role}});
  }
  const auto own_before = [&](size_t statement) {
    for (auto one = made.begin(); one != made.end() && one->first <= statement; one = made.erase(one))
      own(access, after, {one->second.first}, one->second.second);
  };
  Result<Rights> rights;
  const auto elsewhere = options.roles != nullptr ? options.roles->access() : nullptr;
  if (!elsewhere) return std::unexpected(elsewhere.error());
  for (size_t i = 0; const auto& [text, kind, role, database, views] : granted) {
    own_before(i++);
    if (database || (kind == AccessKind::roles && *elsewhere)) continue;
    if (rights->role() != role) rights = executor.rights_of(role);
    if (!rights) return std::unexpected(rights.error());
    const ParsedStatement s = parse_statement(text);
    const Bytes salt = kind == AccessKind::roles ? drawn_salt() : Bytes{};
    if (kind == AccessKind::roles && salt.empty()) return fail(Code::failed, "the system has no random numbers");
    const auto apply_in = [&](const Schema& schema) {
      return apply(s, {.schema = schema, .roles = *elsewhere ? **elsewhere : access, .rights = *rights, .salt = salt}, access,
                   state);
    };
    auto may = apply_in(after);
    // The transaction may have dropped or renamed an object since.
    const auto is_missing = [&] { return !may && (state == "42P01" || state == "3F000"); };
    if (is_missing()) state.clear(), may = apply_in(with_views(after, views));
    if (is_missing()) state.clear(), may = apply_in(*catalog.schema());
    if (!may) return may;
  }
  own_before(SIZE_MAX);
  return {};
}

SqlResult<void> Session::Impl::own_new(const Schema& before, const std::vector<std::string>& names) {
  const auto now = catalog.schema();
  const uint64_t maker = executor.role();
  if (maker == everybody && (!now->access || now->access->defaults.empty())) return {};
  std::vector<uint64_t> objects;
  for (const std::string& name : names) {
    if (const Table* table = now->find_table(name); table != nullptr && !before.tables.contains(table->id))
      objects.push_back(table->id);
    if (const View* view = now->find_view(name); view != nullptr && !before.views.contains(view->id)) objects.push_back(view->id);
  }
  if (objects.empty()) return {};
  const auto owned = catalog.change_access([&](const Schema& schema, Access& access) {
    own(access, schema, objects, maker);
    return Result<void>{};
  });
  return owned ? SqlResult<void>{} : std::unexpected(to_sql_error(owned.error()));
}

SqlResult<void> Session::may_lock_rows(std::span<const std::string> relations) {
  const auto own = rights();
  if (!own) return std::unexpected(to_sql_error(own.error()));
  for (const std::string& relation : relations)
    if (auto may = impl_->executor.may_lock_rows(relation, **own); !may) return may;
  return {};
}

Result<void> Session::give_database(uint64_t role) {
  return impl_->catalog.change_access([role](const Schema&, Access& access) {
    set_owner(access, the_database, role);
    return Result<void>{};
  });
}

Result<const Rights*> Session::rights() { return impl_->executor.rights(); }
void Session::truncate_only(TruncatePhase phase) { impl_->truncate_phase = phase; }
void Session::act_as(uint64_t role) { impl_->executor.act_as(role); }
std::shared_ptr<const std::set<std::string>> Session::hidden() const { return impl_->executor.hidden(); }
}  // namespace ddb::sql
