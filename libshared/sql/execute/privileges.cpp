#include "sql/execute/privileges.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "sql/access/hidden_objects.hpp"
#include "sql/access/owners.hpp"
#include "sql/access/policies.hpp"
#include "sql/access/scopes.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/schema_memo.hpp"
#include "sql/read/generate_series.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/view_path.hpp"

namespace ddb::sql {

Privileges::Privileges(Catalog& catalog, SessionSettings& settings, Workspace& work, const CurrentTransaction& txn)
    : catalog_{catalog}, settings_{settings}, work_{work}, txn_{txn} {
  const auto may_see = [this](const Table& table, uint32_t column) { return may_see_values(table, column); };
  work.foreign_keys().tell_by(may_see);
  work.deferred_unique().tell_by(may_see);
  work.sequences().ask_before(
      [this](const Table& sequence, SequenceFunctions::Use use) { return check_sequence(sequence, use); });
  set_role(settings.options.role);
}

void Privileges::become(uint64_t role) {
  role_ = role;
  rights_schema_.reset();
  hidden_.reset();
  if (role == everybody) rights_ = {};
  work_.planner().plan_for(role);
}

void Privileges::set_role(uint64_t role) {
  session_role_ = role;
  become(role);
  work_.temporary().triggers().allow(role == everybody && !settings_.options.temporary_keys);
  work_.forget_checked_plans();
}

SqlResult<void> Privileges::as_owner(uint64_t object, const std::function<void(uint64_t)>& body) {
  const auto grants = draft_.of(catalog_);
  if (!grants) return std::unexpected(to_sql_error(grants.error()));
  // No owner means all rights, but a temporary object has none either, nor has one that a rebuild has replaced.
  const bool is_stored =
      txn_.has_created(object) || !stored_name_of_object(*catalog_.schema(settings_.migration), object).empty();
  const uint64_t recorded = (*grants)->owner_of(object), owner = recorded != everybody || is_stored ? recorded : role_;
  const auto run = [&] {
    const auto schema = txn_.present_schema();
    if (!schema->tables.contains(object)) return body(owner);
    // A materialized view gets its first rows while it is only a new table.
    const bool keeps_rows = txn_.has_created(object) || materialized_query_of(*schema, schema->tables.at(object)) != nullptr;
    const Restore refreshing{is_refreshing_, is_refreshing_ || keeps_rows};
    if (is_refreshing_ && minds_view_owners_) work_.forget_checked_plans();  // they may be for a superuser's own use
    while_defining(object, [&] { body(owner); });
  };
  if (owner == role_) return run(), SqlResult<void>{};
  if (owner != everybody) {
    const auto all = roles();
    if (!all) return std::unexpected(to_sql_error(all.error()));
    if ((*all)->find(owner) == nullptr)
      return refuse(owner_is_missing(std::string{stored_name_of_object(*txn_.present_schema(), object)}));
  }
  const uint64_t caller = role_;
  const Restore unwatched{watched_, {}};
  become(owner);
  const auto known = rights();
  if (known) run();
  become(caller);
  const auto back = rights();
  return known && back ? SqlResult<void>{} : std::unexpected(to_sql_error((known ? back : known).error()));
}

void Privileges::while_defining(uint64_t table, const std::function<void()>& body) {
  if (role_ == everybody || !grants_ || !grants_->restricts_owners()) return body();
  const auto outer = std::exchange(defined_, table);
  renew_rights();
  body();
  defined_ = outer;
  renew_rights();
}

void Privileges::without_force(const std::function<void()>& body) {
  if (role_ == everybody || role_ == unforced_ || txn_.present_schema()->policies.empty()) return body();
  const uint64_t outer = std::exchange(unforced_, role_);
  renew_rights();
  body();
  unforced_ = outer;
  renew_rights();
}

void Privileges::renew_rights() {
  rights_schema_.reset();
  work_.forget_checked_plans();
  (void)rights();  // the next statement meets an error itself
}

Result<Catalog*> Privileges::role_catalog() {
  const SessionOptions& options = settings_.options;
  if (options.roles != nullptr) return options.roles;
  return options.open_roles ? options.open_roles() : &catalog_;
}

Result<void> Privileges::add(std::shared_ptr<Catalog> database, AccessChange change) {
  if (auto added = draft_.add(std::move(database), std::move(change)); !added) return added;
  if (role_ == everybody) work_.forget_checked_plans();  // a view may have got an owner
  (void)rights();  // for the rest of a running statement; the next one meets an error itself
  return {};
}

void Privileges::undo_to(size_t mark) {
  draft_.undo_to(mark);
  work_.forget_checked_plans();  // the next plan reads the rights again
}

Result<void> Privileges::own_new_objects(const Schema& before, const Schema& after) {
  const auto grants = draft_.of(catalog_);
  auto change = grants ? draft_.implied_by(before, after, **grants, role_) : std::unexpected(grants.error());
  if (!change) return std::unexpected(change.error());
  return change->edits.empty() ? Result<void>{} : add(borrowed(catalog_), *std::move(change));
}

Result<void> Privileges::inherit(std::vector<Successor> all) {
  AccessChange change;
  for (Successor& one : all) change.edits.emplace_back(std::move(one));
  return add(borrowed(catalog_), std::move(change));
}

Result<Rights> Privileges::rights_of(uint64_t role) {
  if (role == everybody) return Rights{};
  const auto all = roles();
  auto grants = all ? draft_.of(catalog_) : all;
  if (!grants) return std::unexpected(grants.error());
  if (defined_) {
    Access whole = **grants;
    for (Owner& owner : whole.owners)
      if (owner.object == *defined_ || txn_.has_created(owner.object)) owner.revoked = 0;
    grants = std::make_shared<const Access>(std::move(whole));
  }
  auto found = Rights::of(**all, *grants, role);
  if (!found) return fail(Code::refused, "this session's role does not exist any more", "log in as another");
  if (role == unforced_) found->lift_force();
  return *std::move(found);
}

Result<const Rights*> Privileges::rights() {
  if (role_ == everybody && !minds_view_owners_) return &rights_;
  auto grants = draft_.of(catalog_);
  if (!grants) return std::unexpected(grants.error());
  auto all = settings_.options.roles != nullptr || settings_.options.open_roles ? roles() : grants;
  if (!all) return std::unexpected(all.error());
  const auto same = [](const auto& a, const auto& b) { return a == b || (a && *a == *b); };
  const bool unchanged = same(roles_, *all) && same(grants_, *grants);
  const auto schema = txn_.present_schema();
  if (unchanged && rights_schema_ == schema) return &rights_;
  auto found = rights_of(role_);
  if (!found) return std::unexpected(found.error());
  if (!unchanged) {
    ++version_;
    work_.forget_checked_plans();
  }
  hidden_.reset();
  rights_ = *std::move(found);
  rights_schema_ = schema;
  roles_ = *std::move(all);
  grants_ = *std::move(grants);
  return &rights_;
}

/// The values of an expression, or of a rowid without a name, need SELECT on the whole table.
bool Privileges::may_see_values(const Table& table, uint32_t column) const {
  if (role_ == everybody) return true;
  const bool is_named = column != rowid_column && column != expression_column;
  return !rights_.has_policies(*txn_.present_schema(), table) &&
         rights_.may(Right::select, table.id, is_named ? column : all_columns);
}

/// In a transaction it does not read the rights again, which could discard the plan of the statement that asks.
std::shared_ptr<const std::set<std::string>> Privileges::hidden() {
  if (role_ == everybody) return nullptr;
  const bool known = txn_ ? rights_schema_ != nullptr : rights().has_value();
  if (known && rights_.everything()) return nullptr;
  if (known && hidden_) return hidden_;
  const auto schema = txn_.present_schema();
  const auto hides = [&](uint64_t object) { return !known || !rights_.sees(object); };  // a role that is gone sees nothing
  const auto list = [&] {
    std::set<std::string> names;
    for (const auto& [id, table] : schema->tables) {
      if (!hides(id)) continue;
      names.insert(to_lower(table.name));
      names.insert(to_lower(table.primary_key_index_name));
      for (const Index& index : table.indexes) names.insert(to_lower(index.name));
    }
    for (const auto& [id, view] : schema->objects()) {
      const auto* const query = view.kind() == ObjectKind::materialized_query ? object_as<MaterializedQuery>(view) : nullptr;
      const Table* const rows = query != nullptr ? schema->find_table(query->table) : nullptr;
      if (hides(rows != nullptr ? rows->id : id)) names.insert(to_lower(view.name));
    }
    return std::make_shared<const std::set<std::string>>(std::move(names));
  };
  return hidden_ = known ? schema->derived<SchemaMemo<Rights, std::set<std::string>>>()->of(rights_, list) : list();
}

Result<std::shared_ptr<const Schema>> Privileges::with_dropped_tables(const std::shared_ptr<const Schema>& schema,
                                                                      const env::Past& as_of) {
  if (!as_of.at || as_of.newest) return schema;
  if (const auto known = rights(); !known) return std::unexpected(known.error());
  return catalog_.with_dropped(schema, as_of.at, [&](uint64_t table) { return rights_.everything() || rights_.owns(table); });
}

Result<void> Privileges::renew_view_owners() {
  const auto known = rights();
  return known ? Result<void>{} : std::unexpected(known.error());
}

/// Returns the views that a superuser's statement may use, and that have fewer rights than it.
Result<std::vector<const View*>> Privileges::views_of_others(const ParsedStatement& s, const ViewPaths* paths) {
  const Schema& schema = *work_.schema();
  // Operators' programs have no role, and could not evaluate a policy.
  if (schema.views.empty() || (session_role_ == everybody && settings_.options.policies == nullptr)) return {};
  const auto grants = draft_.of(catalog_);
  if (!grants) return std::unexpected(grants.error());
  if ((*grants)->owners.empty()) return {};
  std::vector<std::string> texts = temporary_definitions();
  if (const ViewPath* const path = path_of_target(s, paths))
    for (const ViewPath::Use& use : path->uses) texts.push_back(quote_name(use.view));
  std::vector<std::string_view> all{texts.begin(), texts.end()};
  all.push_back(s.text);
  std::vector<const View*> views = views_named_by(all, schema);
  std::erase_if(views, [&](const View* view) { return (*grants)->owner_of(view->id) == everybody; });
  if (views.empty()) return views;
  minds_view_owners_ = true;
  if (const auto known = rights(); !known) return std::unexpected(known.error());
  // A superuser can look at what a missing owner has left, but its functions and materialized views do not hand that to others.
  const bool is_own_use = !is_refreshing_ && Rights::of_session(roles_.get(), grants_, session_role_).everything();
  std::erase_if(views, [&](const View* view) {
    return belongs_to_superuser(view->id, *grants_, *roles_) ||
           (is_own_use && roles_->find(grants_->owner_of(view->id)) == nullptr);
  });
  return views;
}

/// SE13: a view has its owner's rights and policies, whoever reads it.
SqlResult<void> Privileges::check(const ParsedStatement& s, const ViewPaths* paths) {
  const auto permits = [&](const ParsedStatement& one, const ViewPaths* through) {
    return authorizer().permits(one, work_.schema(), *roles_, grants_, rights_, through);
  };
  if (!rights_.everything()) return permits(s, paths);
  const auto views = views_of_others(s, paths);
  if (!views) return std::unexpected(to_sql_error(views.error()));
  auto may = views->empty() ? SqlResult<void>{} : permits(s, paths);
  if (may || may.error().sqlstate == SqlState::insufficient_privilege) return may;
  // The rest of a superuser's statement may have what the authorizer cannot prepare.
  const auto is_open = [&](const View* view) {
    const std::string query = "SELECT * FROM main." + quote_name(view->name);
    return permits(parse_statement(query), nullptr).has_value();
  };
  return std::ranges::all_of(*views, is_open) ? SqlResult<void>{} : may;
}

SqlResult<void> Privileges::check_superuser(std::string_view what) {
  if (const auto known = rights(); !known) return std::unexpected(to_sql_error(known.error()));
  if (rights_.everything()) return {};
  return permission_error({Code::refused, fmt::format("permission denied: {} takes a superuser", what), {}, {}});
}

Result<void> Privileges::check_watched() {
  if (watched_.sql.empty()) return {};
  if (const auto known = rights(); !known) return std::unexpected(known.error());
  if (std::exchange(watched_.checked_at, version_) == version_) return {};
  const auto may = check(parse_statement(watched_.sql), watched_.paths);
  return may || (watched_.has_policies && lacks_policies(may.error())) ? Result<void>{} : std::unexpected(may.error().error);
}

Result<void> Privileges::check_sequence(const Table& sequence, SequenceFunctions::Use use) {
  const bool reads = use == SequenceFunctions::Use::read;
  if (!reads && settings_.is_read_only())  // clients of RPC and HTTP expect this state
    return std::unexpected(read_only_session().error.with(SqlState::insufficient_privilege));
  if (const auto& only_reads = settings_.options.in_read_only_transaction; !reads && only_reads && only_reads())
    return fail("25006", "cannot change a sequence in a read-only transaction");
  if (use == SequenceFunctions::Use::draw_owned || (reads && role_ == everybody)) return {};
  if (const auto known = rights(); !known) return std::unexpected(known.error());
  const bool draws = use == SequenceFunctions::Use::draw;
  const bool of_key = sequence.identity.kind != ObjectKind::sequence;
  const auto holds = [&](Right right) {
    return may(right, sequence.id) || (of_key && rights_.may(right, sequence.id, key_sequence_column));
  };
  if (holds(Right::update) || (draws && holds(Right::usage))) return {};
  if (reads && (rights_.sees(sequence.id) || holds(Right::select) || holds(Right::usage))) return {};
  return std::unexpected(denied("sequence", of_key ? key_sequence_name(*work_.schema(), sequence) : sequence.name,
                                reads   ? Right::select
                                : draws ? Right::usage
                                        : Right::update));
}

SqlResult<void> Privileges::check_waivers(Plan& plan, std::string_view sql) {
  Waivers waivers;
  if (!settings_.foreign_keys) waivers.foreign_keys = settings_.keys_waived_by;
  if (!work_.stages().uses_triggers()) waivers.triggers = settings_.triggers_waived_by;
  if (!waivers.need_rights() || waivers == plan.clearance.waivers || plan.kind > StatementKind::erase) return {};
  const auto of_keys = rights_of(settings_.keys_waived_by), of_triggers = rights_of(settings_.triggers_waived_by);
  if (!of_keys || !of_triggers) return std::unexpected(to_sql_error((of_keys ? of_triggers : of_keys).error()));
  if (!of_keys->everything() || !of_triggers->everything()) {
    const Authorizer::Waiving by{waivers.foreign_keys ? &*of_keys : nullptr, waivers.triggers ? &*of_triggers : nullptr};
    if (auto may = authorizer().permits_waivers(parse_statement(sql), work_.schema(), by); !may) return may;
  }
  plan.clearance.waivers = waivers;
  return {};
}

/// The tables of a view are locked with the rights of the view's owner.
SqlResult<void> Privileges::check_row_locks(const std::string& relation, const Rights& rights, int depth) {
  constexpr int depth_max = 32;  // the authorizer refuses deeper views
  if (role_ == everybody || depth > depth_max || (depth == 0 && work_.temporary().owns("", relation))) return {};
  const auto schema = txn_.present_schema();
  const Table* const table = schema->find_table(relation);
  const View* const view = table == nullptr ? schema->find_view(relation) : nullptr;
  if (table == nullptr && view == nullptr) return {};
  if (!rights.may_some(Right::update, table != nullptr ? table->id : view->id))
    return permission_error(denied(table != nullptr ? "table" : "view", relation, Right::update));
  if (view == nullptr || (rights.everything() && view->identity.kind == ObjectKind::partition)) return {};
  const ParsedStatement s = parse_statement(view->sql);
  std::vector<std::string> sources;
  for (const SourceName& source : sources_of(s)) sources.push_back(s.name(source.name));
  return check_row_locks_of_view(view->id, sources, depth);
}

SqlResult<void> Privileges::check_row_locks_of_view(uint64_t view, std::span<const std::string> relations, int depth) {
  if (role_ == everybody) return {};
  const auto owner = rights_of(view >= temporary_ids || grants_->is_invoker_view(view) ? role_ : grants_->owner_of(view));
  if (!owner) return std::unexpected(to_sql_error(owner.error()));
  for (const std::string& relation : relations)
    if (auto may = check_row_locks(relation, *owner, depth + 1); !may) return may;
  return {};
}

Authorizer& Privileges::authorizer() {
  if (authorizer_) return *authorizer_;
  const auto extend = [this](sqlite3* db) {
    DDB_ASSERT(add_generate_series(db) == SQLITE_OK);
    return settings_.options.extend ? settings_.options.extend(db) : Result<void>{};
  };
  authorizer_ = std::make_unique<Authorizer>(extend, settings_.options.extend_for, [this] { return temporary_definitions(); });
  return *authorizer_;
}

/// SQLite stores them without TEMP.
std::vector<std::string> Privileges::temporary_definitions() const {
  std::vector<std::string> texts;
  if (!work_.temporary().used()) return texts;
  const auto query = Query::prepare_declared(
      work_.db(), "SELECT sql, type FROM temp.sqlite_schema WHERE sql NOT NULL AND name <> 'sqlite_sequence' ORDER BY rowid");
  while (query && query->step() == SQLITE_ROW) {
    texts.push_back(query->text(0));
    if (query->text(1) != "index") texts.back().insert(std::string_view{"CREATE "}.size(), "TEMP ");
  }
  return texts;
}

}  // namespace ddb::sql
