#include "sql/access/authorizer.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "sql/access/hidden_objects.hpp"
#include "sql/access/joined_reads.hpp"
#include "sql/access/owners.hpp"
#include "sql/access/policies.hpp"
#include "sql/access/proposed_reads.hpp"
#include "sql/access/replacements.hpp"
#include "sql/access/scopes.hpp"
#include "sql/access/stand_in_tables.hpp"
#include "sql/bind/sources.hpp"
#include "sql/constraint/foreign_key_index.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/leniency.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/parse/schema_memo.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/prepare_hook.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/inlined_views.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/schema_text/view_path.hpp"
#include "sql/schema_text/view_text.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

namespace {

constexpr int nesting_max = 32;       // of views and triggers that use each other
constexpr int helpings_max = 64;      // placeholders for missing functions and the like, per statement
constexpr size_t declared_max = 256;  // tables and views; beyond it, the next check begins with none

void nothing(sqlite3_context*, int, sqlite3_value**) {}
void nothing_yet(sqlite3_context*) {}

bool is_replace(const Head& step) { return step.dml.on_conflict == OnConflict::replace; }

bool is_partition(const View* view) { return view != nullptr && view->kind() == ObjectKind::partition; }

/// SE21: whatever was granted, only its owner reads a hidden object, or writes the rows of a materialized view.
bool is_for_owner_alone(const Schema& schema, Right right, uint64_t id) {
  if (schema.tables.contains(id)) return right != Right::select && materialized_query_of(schema, schema.tables.at(id)) != nullptr;
  return is_hidden_object(schema.objects().at(id));
}

/// The text after AS in CREATE VIEW.
StatementPtr executed_query_of(const View& view) {
  const StatementPtr query = parse_owned(as_view(view).sql);
  if (query->tree().root() == nullptr) return parse_owned(failing_query("view " + view.name + " is nested too deeply"));
  Replacements changes{*query};
  qualify_by_main(*query, changes);
  return changes.statement();
}

/// The parsed bodies of views, triggers and queries of external content, by the ids of their objects.
struct StoredBodies : SchemaMemo<uint64_t, ParsedStatement, 256> {
  using SchemaMemo::SchemaMemo;
};

/// The query by which a full-text table reads its external content; empty for other tables.
std::string content_query_of(const Table* table, const Schema& schema) {
  if (table == nullptr || !table->text || table->text->content != Content::external) return {};
  const std::string& from = table->text->content_table;
  if (schema.find_table(from) == nullptr && schema.find_object(from) == nullptr) return {};
  std::string query = "SELECT content." + quote_name(table->text->content_rowid);
  for (const Column& column : table->columns) query += ", content." + quote_name(column.name);
  return query + " FROM main." + quote_name(from) + " AS content";
}

/// A statement that fires the trigger, if it has no UPDATE OF, and accesses only its table.
std::string event_of(const TriggerHead& trigger, const std::string& table, const std::string& column) {
  const std::string target = "main." + quote_name(table);
  if (trigger.event == StatementKind::insert) return "INSERT INTO " + target + " DEFAULT VALUES";
  if (trigger.event == StatementKind::erase) return "DELETE FROM " + target;
  return "UPDATE " + target + " SET " + quote_name(column) + " = NULL";
}

Right right_to(StatementKind change) {
  return change == StatementKind::insert ? Right::insert : change == StatementKind::erase ? Right::erase : Right::update;
}

Right fired_by(const ParsedStatement& trigger) { return right_to(parse_trigger(trigger).event); }

/// What the key's action does to the child's rows after this change of the parent's. nullopt: nothing.
std::optional<Right> caused_in_child(const ForeignKey& key, Right change) {
  const KeyAction action = change == Right::erase ? key.on_delete : key.on_update;
  if (change == Right::insert || action == KeyAction::no_action || action == KeyAction::restrict_) return std::nullopt;
  return change == Right::erase && action == KeyAction::cascade ? Right::erase : Right::update;
}

/// SQLite makes sqlite_sequence with the first such table.
const Table* table_with_autoincrement(const Schema& schema) {
  for (const auto& [id, table] : schema.tables)
    if (table.autoincrement) return &table;
  return nullptr;
}

struct HiddenRows {
  explicit HiddenRows(const Schema& schema)
      : exist{!schema.policies.empty() ||
              std::ranges::any_of(schema.views, [](const auto& entry) { return is_barrier_view(&entry.second); })} {}
  bool exist;
};

/// The accesses of a statement that one role answers for.
struct Liability {
  Rights rights;
  std::set<Touch> touched = {};
};

}  // namespace

bool is_barrier_view(const View* view) { return view != nullptr && query_of(*view).options.is_barrier(); }

struct Authorizer::Impl final : Examiner {
  Impl(std::function<Result<void>(sqlite3*)> all, std::function<void(sqlite3*, std::string_view)> for_one,
       std::function<std::vector<std::string>()> own)
      : extend{std::move(all)}, extend_for{std::move(for_one)}, temporary{std::move(own)} {}

  std::function<Result<void>(sqlite3*)> extend;
  std::function<void(sqlite3*, std::string_view)> extend_for;
  std::function<std::vector<std::string>()> temporary;
  std::unique_ptr<PrivateDb> db;
  std::optional<PrepareHook> hook;
  std::map<uint64_t, std::string> declared;  // names of the tables and views in `db`, by id
  bool is_incomplete = false;                // some of them are not there after an error
  std::optional<JoinedReads> joined;
  std::shared_ptr<const Schema> schema;
  std::vector<std::string> own_objects;              // definitions of the session's temporary objects
  std::vector<Head> own_steps;                       // the statements of its temporary triggers
  std::map<std::string, StatementPtr> own_triggers;  // their definitions, by lower-case name
  std::set<Touch> touched;
  std::set<std::string> contexts;  // the triggers and views within which these accesses are
  bool of_trigger_alone = false;   // record only accesses by triggers
  // State of the statement being checked.
  std::shared_ptr<const Access> grants;
  const Access* all_roles = nullptr;
  const Rights* self = nullptr;
  // Objects whose views and triggers are checked or being checked; true: with an inherited OR REPLACE.
  std::set<std::tuple<Right, uint64_t, bool>> entered;
  bool replaces = false;                                           // a statement uses REPLACE, which deletes rows
  ViewPaths lending;                                               // its paths, if they count
  std::optional<std::pair<std::string, std::set<Touch>>> checked;  // its text and accesses, if it was prepared as it is
  const ParsedStatement* preparing = nullptr;                      // the text that the hook is about to see
  StandInTables stand_ins;

  /// What SQLite has reported of a stored body.
  struct BodyAccesses {
    std::set<Touch> touched;
    bool replaces = false;
  };
  std::map<std::pair<uint64_t, std::string>, BodyAccesses>
      known_bodies;  // by object id, and for a trigger the table that it was put on

  static int authorize(void* self, int action, const char* a, const char* b, const char* database, const char* context) {
    if (context != nullptr) static_cast<Impl*>(self)->contexts.emplace(context);
    static_cast<Impl*>(self)->note(action, a == nullptr ? "" : a, b == nullptr ? "" : b, database == nullptr ? "" : database,
                                   context != nullptr);
    return SQLITE_OK;
  }

  void note(int action, std::string object, std::string column, std::string_view database, bool nested) {
    if (database == "temp" || (of_trigger_alone && !nested)) return;
    switch (action) {
      case SQLITE_READ: touched.insert({Right::select, std::move(object), std::move(column)}); break;
      case SQLITE_INSERT: touched.insert({Right::insert, std::move(object), {}}); break;
      case SQLITE_UPDATE: touched.insert({Right::update, std::move(object), std::move(column)}); break;
      case SQLITE_DELETE: touched.insert({Right::erase, std::move(object), {}}); break;
      default: break;
    }
  }

  /// Registers a placeholder for what `error` reports as missing: preparing only needs it to exist. Returns false for other
  /// errors.
  static bool help(sqlite3* db, const Error& error) {
    const char* const name = error.about().name.c_str();
    const auto equal = [](void*, int, const void*, int, const void*) { return 0; };
    switch (error.cause) {
      case Cause::no_such_function:
      case Cause::wrong_argument_count:
        return sqlite3_create_function_v2(db, name, -1, SQLITE_UTF8, nullptr, nothing, nullptr, nullptr, nullptr) == SQLITE_OK;
      case Cause::no_window_function:
        return sqlite3_create_window_function(db, name, -1, SQLITE_UTF8, nullptr, nothing, nothing_yet, nothing_yet, nothing,
                                              nullptr) == SQLITE_OK;
      case Cause::no_such_collation:
        return sqlite3_create_collation_v2(db, name, SQLITE_UTF8, nullptr, equal, nullptr) == SQLITE_OK;
      default: return false;
    }
  }

  Result<Query> prepare(sqlite3* on, std::string_view sql) {
    bool may_extend = static_cast<bool>(extend_for);
    for (int helped = 0;; ++helped) {
      touched.clear();
      contexts.clear();
      auto query = Query::prepare(on, sql);
      if (query || helped == helpings_max) return query;
      // extend_for() parses the text, and few texts have a table function that the connection lacks.
      if (query.error().cause == Cause::no_such_table && std::exchange(may_extend, false)) extend_for(on, sql);
      else if (!help(on, query.error())) return query;
    }
  }

  Result<std::set<Touch>> touched_by(const std::string& sql) { return touched_by(parse_statement(sql)); }

  Result<std::set<Touch>> touched_by(const ParsedStatement& s) override {
    preparing = &s;
    const auto query = prepare(db->get(), s.cut(s.all()));
    preparing = nullptr;
    if (!query) return std::unexpected(query.error());
    std::set<Touch> all = std::exchange(touched, {});
    replaces = replaces || is_replace(explained_head(s));
    for (const std::string& name : std::exchange(contexts, {})) {
      joined->add_trigger(name, all);
      if (const auto own = own_triggers.find(to_lower(name)); own != own_triggers.end())
        add_proposed_reads(*own->second, trigger_steps(*own->second), *schema, all);
    }
    joined->add(s, all);
    return all;
  }

  /// Calls `prepare_body()` once for each `db`. The accesses of a body depend neither on the role nor on the statement's stand-ins.
  Result<std::set<Touch>> touched_by_body(uint64_t id, const std::string& on, const auto& prepare_body) {
    auto known = known_bodies.find({id, on});
    if (known == known_bodies.end()) {
      const bool replaced_before = std::exchange(replaces, false);
      Result<std::set<Touch>> inside = prepare_body();
      const bool replaces_inside = std::exchange(replaces, replaces || replaced_before);
      if (!inside) return inside;
      // A view that is older than table t may name its stand-in, "t$n". The session would read t there, and no right would be checked.
      for (const Touch& touch : *inside)
        if (stand_ins.has(touch.object) && !same_name(touch.object, on)) return std::unexpected(no_such_table(touch.object));
      known = known_bodies.emplace(std::pair{id, on}, BodyAccesses{*std::move(inside), replaces_inside}).first;
    }
    replaces = replaces || known->second.replaces;
    return known->second.touched;
  }

  Result<std::set<Touch>> touched_by_query(uint64_t object, const ParsedStatement& query) {
    return touched_by_body(object, "", [&] { return touched_by(query); });
  }

  StatementPtr body_of(const View& view) const {
    return schema->derived<StoredBodies>()->of(view.id, [&] { return executed_query_of(view); });
  }
  StatementPtr body_of(const Trigger& trigger) const {
    return schema->derived<StoredBodies>()->of(trigger.id, [&] { return parse_owned(runnable_sql(trigger)); });
  }
  /// nullptr: it has no external content.
  StatementPtr body_of(const Table* table) const {
    const std::string query = content_query_of(table, *schema);
    return query.empty() ? nullptr : schema->derived<StoredBodies>()->of(table->id, [&] { return parse_owned(query); });
  }

  /// A view or a trigger may call table functions that the statement itself does not name.
  Result<void> declare(const std::string& create) {
    if (extend_for) extend_for(db->get(), create);
    return db->run(create);
  }

  Result<void> use(const std::shared_ptr<const Schema>& next) {
    const std::vector<std::string> own = temporary ? temporary() : std::vector<std::string>{};
    if (schema == next && own == own_objects && !is_incomplete && std::max(declared.size(), stand_ins.size()) <= declared_max)
      return {};
    schema = next;
    is_incomplete = true;
    declared.clear();
    known_bodies.clear();
    stand_ins = {};
    joined.reset();
    hook.reset();
    db = std::make_unique<PrivateDb>();
    sqlite3_db_config(db->get(), SQLITE_DBCONFIG_ENABLE_TRIGGER, 1, nullptr);
    if (auto extended = extend ? extend(db->get()) : Result<void>{}; !extended) return extended;
    if (auto set = db->run("PRAGMA page_size = 512"); !set) return set;  // each empty table and index takes a page
    hook.emplace(db->get(), [this](std::string_view sql, const ParsedStatement*) { return declare_named(sql); });
    for (const std::string& create : own)
      if (auto made = declare(create); !made) return made;
    sqlite3_set_authorizer(db->get(), authorize, this);
    is_incomplete = false;
    own_objects = own;
    joined.emplace(*schema, db->get(), own);
    own_steps.clear();
    own_triggers.clear();
    for (const std::string& create : own) {
      const StatementPtr s = parse_owned(create);
      if (!s->is(2, "TRIGGER")) continue;
      std::ranges::move(trigger_steps(*s), std::back_inserter(own_steps));
      own_triggers.emplace(to_lower(s->own_name(s->head.name)), s);
    }
    return {};
  }

  /// The tables and views that the text names, also through views, and that `db` lacks.
  Schema take_undeclared(std::string_view sql) {
    Schema part;
    std::vector<std::string_view> texts;
    const auto add = [&](std::string_view name) {
      stand_ins.note_name(name);
      const Table* const table =
          same_name(name, "sqlite_sequence") ? table_with_autoincrement(*schema) : schema->find_table(name);
      if (table != nullptr && declared.try_emplace(table->id, table->name).second) part.tables.share(schema->tables, table->id);
      const View* const view = schema->find_object(name);
      if (view == nullptr || !declared.try_emplace(view->id, view->name).second) return;
      part.put(*view);
      texts.emplace_back(view->sql);
    };
    const auto add_names_of = [&](const auto& text) { for_each_name(text, add); };
    preparing != nullptr ? add_names_of(*preparing) : add_names_of(sql);
    for (size_t next = 0; next < texts.size();) add_names_of(std::string_view{texts[next++]});
    return part;
  }

  Result<void> declare_named(std::string_view sql) {
    const std::vector<SchemaRow> rows = declarable_rows(take_undeclared(sql));
    if (auto dropped = stand_ins.drop_named(*db); !dropped) return is_incomplete = true, dropped;
    for (const SchemaRow& row : rows) {
      if (!row.sql) continue;
      if (auto made = declare(*row.sql); !made) return is_incomplete = true, made;
    }
    // A view has its columns only once all that it reads is there, and that may be younger, as after DETACH PARTITION.
    for (const SchemaRow& row : rows)
      if (auto made = row.type == "view" ? make_table_of(row) : Result<void>{}; !made) return is_incomplete = true, made;
    touched.clear();
    return {};
  }

  Result<void> make_table_of(const SchemaRow& view) {
    const auto query = prepare(db->get(), "SELECT * FROM " + quote_name(view.name));
    if (!query && query.error().cause == Cause::needs_other_sqlite)
      return {};  // it stays a view, and gives that error to whoever names it
    std::string columns;
    for (int i = 0; query && i < query->columns(); ++i)
      columns += (i == 0 ? "" : ", ") + quote_name(sqlite3_column_name(query->get(), i));
    if (auto dropped = db->run("DROP VIEW " + quote_name(view.name)); !dropped) return dropped;
    return db->run("CREATE TABLE " + quote_name(view.name) + "(" + (columns.empty() ? "\"\"" : columns) +
                   ")");  // an invalid view
  }

  std::unexpected<SqlError> deny(const std::string& name, Right right) const {
    const Table* const table = schema->find_table(name);
    const View* const view = schema->find_object(name);
    Error error = denied(table != nullptr || is_partition(view) ? "table" : "view", name, right);
    if ((table != nullptr || view != nullptr) && is_for_owner_alone(*schema, right, table != nullptr ? table->id : view->id))
      error.hint =
          table != nullptr ? "it is a materialized view, which its owner can REFRESH" : "only its owner can use it by this name";
    return refuse(std::move(error));
  }

  bool may(const Touch& touch, uint64_t id, const Rights& rights) const {
    if (is_for_owner_alone(*schema, touch.right, id)) return rights.owns(id);
    if (const uint32_t column = granted_column_id(*schema, id, touch.column)) return rights.may(touch.right, id, column);
    return touch.column.empty() && touch.right == Right::select ? rights.may_some(touch.right, id) : rights.may(touch.right, id);
  }

  SqlResult<void> allowed(const std::set<Touch>& all, const Access& roles, const Rights& rights, int depth) {
    if (depth > nesting_max) return refuse(SqlState::statement_too_complex, "views and triggers use each other too deeply");
    std::set<std::pair<Right, std::string>> seen;
    for (const Touch& touch : all) {
      const Table* const table = schema->find_table(touch.object);
      const View* const view = table == nullptr ? schema->find_object(touch.object) : nullptr;
      if (table == nullptr && view == nullptr) continue;  // a catalog or a temporary object
      const uint64_t id = table != nullptr ? table->id : view->id;
      const std::string& name = table != nullptr ? table->name : view->name;
      if (!may(touch, id, rights)) return deny(name, touch.right);
      if (!seen.emplace(touch.right, name).second || (rights.everything() && is_partition(view))) continue;
      if (auto done = on_behalf(touch.right, id, name, view, roles, depth + 1, passes_replace_on(touch, all)); !done) return done;
      if (auto done = followers_allowed(touch, roles, depth + 1); !done) return done;
    }
    return {};
  }

  /// The change itself, and those caused by foreign keys and REPLACE. These need no rights, but fire triggers.
  std::vector<std::pair<Right, const Table*>> changes_by(const Touch& touch) const {
    std::vector<std::pair<Right, const Table*>> out;
    const auto add = [&](Right right, const Table* table) {
      if (table != nullptr && std::ranges::count(out, std::pair{right, table}) == 0) out.emplace_back(right, table);
    };
    if (touch.right != Right::select) add(touch.right, schema->find_table(touch.object));
    if (out.empty() || schema->triggers.empty()) return out;
    const auto index = schema->derived<ForeignKeyIndex>();
    for (size_t i = 0; i < out.size() && !index->keys.empty(); ++i) {
      const auto [right, table] = out[i];
      if (replaces || has_replacing_key(*table)) add(Right::erase, table);
      for (const auto& [id, key] : index->keys) {
        if (const auto next = key.parent == table && !key.beyond ? caused_in_child(key, right) : std::nullopt)
          add(*next, key.child);
      }
    }
    return out;
  }

  SqlResult<void> followers_allowed(const Touch& touch, const Access& roles, int depth) {
    for (const auto& [right, table] : changes_by(touch))
      if (auto done = on_behalf(right, table->id, table->name, nullptr, roles, depth, false); !done) return done;
    return {};
  }

  /// Such a view keeps the rights of its owner, or of the caller, even within a superuser's view.
  bool may_read_lesser_view(const ParsedStatement& query) const {
    return std::ranges::any_of(views_named_by(query, *schema), [&](const View* view) {
      return grants->is_invoker_view(view->id) || !belongs_to_superuser(view->id, *grants, *all_roles);
    });
  }

  bool reads_view(const ParsedStatement& s) const {
    return std::ranges::any_of(sources_of(s),
                               [&](const SourceName& one) { return schema->find_object(s.name(one.name)) != nullptr; });
  }

  /// Checks the view or the triggers that this access runs, with the owner's rights. An object without an owner was created with
  /// all rights.
  SqlResult<void> on_behalf(Right right, uint64_t id, const std::string& name, const View* view, const Access& roles, int depth,
                            bool under_replace) {
    if (self->everything() && (view == nullptr || right != Right::select)) return {};
    if (!entered.emplace(right, id, under_replace).second) return {};
    const StatementPtr query = view == nullptr          ? body_of(schema->find_table(name))
                               : right == Right::select ? body_of(*view)
                                                        : nullptr;
    if (right == Right::select && !query) return {};
    const auto rights = view != nullptr && right == Right::select ? rights_of_view(id) : rights_of_owner(id);
    if (rights && rights->everything() && (!query || !may_read_lesser_view(*query))) return {};
    if (!rights && view == nullptr && !query && !schema->has_triggers_or_rules(name)) return {};
    if (!rights) return refuse(owner_is_missing(name));
    if (query) {
      const auto inside = touched_by_query(id, *query);
      return inside ? allowed(*inside, roles, *rights, depth) : std::unexpected(to_sql_error(inside.error()));
    }
    for (const Trigger* trigger : schema->triggers_and_rules_of(name)) {
      const StatementPtr body = body_of(*trigger);
      const ParsedStatement& s = *body;
      if (fired_by(s) != right) continue;
      auto inside = touched_by_body(trigger->id, name, [&] { return touched_by_trigger(s, *trigger, name); });
      if (!inside) return std::unexpected(to_sql_error(inside.error()));
      add_deletions(trigger_steps(s), under_replace, *inside);
      if (auto done = allowed(*inside, roles, *rights, depth); !done) return done;
    }
    return {};
  }

  static std::unexpected<SqlError> deny_waiver(const std::string& table, const char* checks, const char* remedy) {
    return refuse(
        access_error(SqlState::insufficient_privilege, "must be owner of table " + table + " to skip its " + checks, remedy));
  }

  /// A foreign key belongs to its child table. Appends the changes that REPLACE and the keys' actions cause.
  SqlResult<void> waive_keys(Right right, const Table& table, const Rights* by, std::vector<Touch>& caused) const {
    if (replaces || has_replacing_key(table)) caused.push_back({Right::erase, table.name, {}});
    const auto index = schema->derived<ForeignKeyIndex>();
    for (const auto& [id, key] : index->keys) {
      if (key.beyond) continue;
      const bool as_child = key.child == &table && right != Right::erase,
                 as_parent = key.parent == &table && right != Right::insert;
      if (by != nullptr && (as_child || as_parent) && !by->owns(key.child->id))
        return deny_waiver(key.child->name, "foreign keys",
                           "turn them on: PRAGMA foreign_keys = ON, RESET session_replication_role, or ENABLE TRIGGER ALL");
      if (const auto next = by == nullptr && as_parent ? caused_in_child(key, right) : std::nullopt)
        caused.push_back({*next, key.child->name, {}});
    }
    return {};
  }

  /// Appends the accesses of the triggers that fire.
  SqlResult<void> waive_triggers(const Touch& change, uint64_t object, const Rights* by, std::vector<Touch>& caused) {
    for (const Trigger* trigger : schema->triggers_and_rules_of(change.object)) {
      const StatementPtr body = body_of(*trigger);
      const ParsedStatement& s = *body;
      if (fired_by(s) != change.right || (by != nullptr && by->owns(object))) continue;
      if (by != nullptr)
        return deny_waiver(change.object, "triggers", "turn them on: RESET session_replication_role, or ENABLE TRIGGER ALL");
      const auto inside = touched_by_trigger(s, *trigger, change.object);
      if (!inside) return std::unexpected(to_sql_error(inside.error()));
      caused.insert(caused.end(), inside->begin(), inside->end());
    }
    return {};
  }

  using Visits = std::set<std::tuple<uint64_t, Right, std::string>>;  // by role

  /// SE13. As in PostgreSQL, policies are those of a view's owner within the view, and the caller's within a trigger.
  SqlResult<void> free_of_policies(const std::set<Touch>& all, const Access& roles, const Rights& rights, Visits& visits) {
    for (const Touch& touch : all) {
      if (!visits.emplace(rights.role(), touch.right, to_lower(touch.object)).second) continue;
      const Table* const table = schema->find_table(touch.object);
      const View* const view = table == nullptr ? schema->find_object(touch.object) : nullptr;
      if ((table == nullptr && view == nullptr) || (rights.everything() && is_partition(view))) continue;
      if (touch.right == Right::select && is_barrier_view(view) && !self->owns(view->id))
        return refuse(
            access_error(SqlState::insufficient_privilege,
                         fmt::format("permission denied for view {}: its security barrier cannot be kept here", view->name),
                         "it is for queries of PostgreSQL clients, outside of triggers")
                .with(Cause::lacks_policies, {.name = "the security barrier of view " + view->name}));
      const auto partition = secured_partition(*schema, view);
      if ((table != nullptr || partition) && rights.has_policies(*schema, partition ? *partition : *table))
        return refuse(access_error(SqlState::insufficient_privilege,
                                   "permission denied for table " + touch.object +
                                       ": row-level security applies to this role, and its policies cannot be evaluated here",
                                   "they are for queries and changes of PostgreSQL clients, outside of triggers")
                          .with(Cause::lacks_policies, {.name = "row-level security of table " + touch.object}));
      auto inner = touch.right != Right::select ? triggers_free_of_policies(touch, roles, rights, visits)
                   : view != nullptr            ? query_free_of_policies(body_of(*view), view->id, roles, visits)
                                                : query_free_of_policies(body_of(table), table->id, roles, visits);
      if (!inner) return inner;
    }
    return {};
  }

  SqlResult<void> query_free_of_policies(const StatementPtr& query, uint64_t object, const Access& roles, Visits& visits) {
    const auto owner = rights_of_view(object);
    if (!query || !owner) return {};  // allowed() has refused an owner that was dropped
    if (owner->everything() && !reads_view(*query)) return {};
    const auto inside = touched_by_query(object, *query);
    return inside ? free_of_policies(*inside, roles, *owner, visits) : std::unexpected(to_sql_error(inside.error()));
  }

  SqlResult<void> triggers_free_of_policies(const Touch& touch, const Access& roles, const Rights& rights, Visits& visits) {
    const auto changes = changes_by(touch);
    // Only the old rows of a view can be such that a superuser must not get them.
    if (self->everything() && (!changes.empty() || touch.right == Right::insert)) return {};
    if (changes.empty()) return own_triggers_free_of_policies(touch, roles, rights, visits);  // of a view
    for (const auto& [right, table] : changes)
      if (auto done = own_triggers_free_of_policies({right, table->name, {}}, roles, rights, visits); !done) return done;
    return {};
  }

  SqlResult<void> own_triggers_free_of_policies(const Touch& touch, const Access& roles, const Rights& rights, Visits& visits) {
    for (const Trigger* trigger : schema->triggers_and_rules_of(touch.object)) {
      const StatementPtr body = body_of(*trigger);
      const ParsedStatement& s = *body;
      if (fired_by(s) != touch.right) continue;
      // NEW and OLD count as reads of the trigger's table. No policy has filtered the old rows of a view.
      const bool is_unfiltered = schema->find_table(trigger->table) == nullptr && touch.right != Right::insert;
      const std::string on = is_unfiltered ? trigger->table : stage_name(trigger->table);
      auto inside = touched_by_body(trigger->id, on, [&] {
        const auto added = is_unfiltered ? Result<std::vector<std::string>>{} : add_stand_in(on, trigger->table);
        return added ? touched_by_trigger(s, *trigger, on) : std::unexpected(added.error());
      });
      if (!inside) return std::unexpected(to_sql_error(inside.error()));
      const TriggerDescriptor& facts = descriptor_of(*trigger);
      if (is_unfiltered && facts.function && !facts.is_around_view())
        inside->insert({Right::select, trigger->table, {}});  // a function gets OLD, though the body does not name it
      if (auto done = free_of_policies(*inside, roles, rights, visits); !done) return done;
    }
    return {};
  }

  SqlResult<void> check_rights(const std::set<Touch>& all, const Rights& rights) override {
    return allowed(all, *all_roles, rights, 0);
  }
  SqlResult<void> check_unrestricted(const std::set<Touch>& all, const Rights& rights) override {
    Visits visits;
    return free_of_policies(all, *all_roles, rights, visits);
  }
  SqlResult<void> check_triggers(const Touch& change, const Rights& rights) override {
    Visits visits;
    return triggers_free_of_policies(change, *all_roles, rights, visits);
  }
  std::optional<Rights> rights_of_view(uint64_t view) override {
    return grants->is_invoker_view(view) ? *self : rights_of_owner(view);
  }
  const ViewPath* path_at(const ParsedStatement& s, size_t name) override { return lending.behind(s, name); }
  std::optional<Rights> lent_rights(const ParsedStatement& s, size_t name) override {
    const ViewPath* const path = path_at(s, name);
    if (path == nullptr || path->uses.empty()) return std::nullopt;
    std::optional<Rights> rights = *self;
    for (const ViewPath::Use& use : path->uses) {
      const View* const view = schema->find_view(use.view);
      rights = view != nullptr && rights ? rights_within(*view, *rights, s) : std::nullopt;
    }
    return rights;
  }
  /// The rights with which a statement uses what is behind a view or a partition that `user` has reached.
  std::optional<Rights> rights_within(const View& view, const Rights& user, const ParsedStatement& s) {
    const auto* const partition = object_as<PartitionDescriptor>(view);
    if (partition == nullptr) return rights_of_view(view.id);
    const Table* const root = schema->find_table(partition->root);
    if (user.everything() || root == nullptr) return user;
    auto owner = rights_of_view(view.id);
    if (owner) owner->lift_force();
    if (secured_partition(*schema, &view)) return owner;
    // Only the root's owner can waive its policies, and REPLACE may delete rows of other partitions.
    const Head change = explained_head(s);
    const bool has_root = owner && owner->owns(root->id);
    if ((!has_root && RowSecurity::of(*schema, root->name).enabled) || is_replace(change) || has_replacing_key(*root))
      return user;
    return owner && owner->may(Right::select, root->id) && owner->may(right_to(change.kind), root->id) ? owner : user;
  }
  std::optional<Rights> rights_of_owner(uint64_t object) const {
    const uint64_t owner = grants->owner_of(object);
    return owner == everybody ? Rights{} : Rights::of(*all_roles, grants, owner);
  }
  Result<std::vector<std::string>> add_stand_in(const std::string& name, const std::string& object) override {
    auto columns = stand_ins.add(*db, name, object);
    is_incomplete |= !columns;
    return columns;
  }

  /// Hides the stand-ins from the next statement, because the session resolves their names differently. The hook does not see
  /// what temporary views and triggers name when a statement uses them, so it cannot hide stand-ins from these.
  template <class Verdict>
  Verdict without_stand_ins(Verdict verdict) {
    stand_ins.retire();
    if (!own_objects.empty() && !stand_ins.drop_all(*db)) is_incomplete = true;
    return verdict;
  }

  /// Of a table, a view or a stand-in.
  std::string assignable_column(const std::string& relation) const {
    if (const Table* const table = schema->find_table(relation))
      return std::ranges::find(table->columns, Generated::no, &Column::generated)->name;
    const auto all = Query::prepare(db->get(), "SELECT * FROM main." + quote_name(relation));
    return all && all->columns() > 0 ? sqlite3_column_name(all->get(), 0) : "";
  }

  /// The accesses of the trigger, as if it were defined on `table`.
  Result<std::set<Touch>> touched_by_trigger(const ParsedStatement& s, const Trigger& trigger, const std::string& table) {
    const SyntaxNode* const definition = s.tree().root();
    if (definition == nullptr) return fail(SqlState::statement_too_complex, "trigger " + trigger.name + " is nested too deeply");
    Replacements changes{s};
    const TriggerHead head = parse_trigger(s);
    if (!head.instead_of.empty()) changes.splice(*definition, head.instead_of, {build::word("BEFORE")});
    if (const size_t on = head.table.first - 1; !head.columns.empty())  // these may be generated, which no UPDATE can name
      changes.splice(*definition, {on - 2 * head.columns.size(), on});
    changes.splice(*definition, head.table, {build::word("main"), build::symbol("."), build::quoted(table)});
    const std::string create = print(changes.of(*definition));
    const std::string column = assignable_column(table);
    replaces = replaces || std::ranges::any_of(trigger_steps(s), is_replace);
    if (auto made = declare(create); !made) return std::unexpected(made.error());
    of_trigger_alone = true;
    auto inside = touched_by(event_of(head, table, column));
    of_trigger_alone = false;
    if (inside && joins_by_names(s))
      for (const SourceName& source : sources_of(s))
        inside->insert({Right::select, s.name(source.name), std::string{every_column}});
    if (inside) add_proposed_reads(s, trigger_steps(s), *schema, *inside);
    if (auto dropped = db->run("DROP TRIGGER main." + quote_name(trigger.name)); !dropped)
      return std::unexpected(dropped.error());
    return inside;
  }

  /// As add_replacements(). `all` also has the accesses of the session's temporary triggers, which may fire each other.
  void add_deletions(const std::vector<Head>& steps, bool inherited, std::set<Touch>& all) const {
    add_replacements(steps, inherited, *schema, all);
    inherited = inherited || std::ranges::any_of(steps, is_replace) || std::ranges::any_of(own_steps, is_replace);
    add_replacements(own_steps, inherited, *schema, all);
  }

  /// Adds the columns of an INSERT, which SQLite does not report.
  static void complete(const ParsedStatement& s, std::set<Touch>& all) {
    const DmlHead& head = s.head.dml;
    if (s.head.kind != StatementKind::insert) return;
    const auto whole = std::ranges::find_if(
        all, [&](const Touch& one) { return one.right == Right::insert && same_name(one.object, head.table); });
    if (whole == all.end() || !head.has_columns) return;
    const std::string name = all.extract(whole).value().object;
    for (const std::string& column : head.column_names) all.insert({Right::insert, name, column});
  }

  /// The caller needs rights on the first view, and the owner of each view on the next one. Returns those that the last one lends.
  SqlResult<Rights> follow(const ViewPath& path, const ParsedStatement& s) {
    if (auto named = check_scope(*self, *schema, path.uses.front().view, Right::usage); !named)
      return std::unexpected(named.error());
    std::optional<Rights> rights = *self;
    for (auto use = path.uses.begin(); use != path.uses.end(); ++use) {
      const View* const view = schema->find_view(use->view);
      const Touch touch{use->right, use->view, use->column.empty() ? std::string{every_column} : use->column};
      if (view == nullptr || !may(touch, view->id, *rights)) return deny(use->view, use->right);
      if (use + 1 == path.uses.end() || use[1].view != use->view) rights = rights_within(*view, *rights, s);
      if (!rights) return refuse(owner_is_missing(view->name));
    }
    return *std::move(rights);
  }

  /// As in PostgreSQL, a change that reads any column of the innermost view reads all that this view uses of the table.
  std::set<Touch> read_within(const std::vector<ViewPath::Use>& uses, const std::string& table) {
    const View* const view = schema->find_view(uses.back().view);
    const auto reads_it = [&](const ViewPath::Use& use) { return use.view == uses.back().view && use.right == Right::select; };
    if (is_partition(view) || std::ranges::none_of(uses, reads_it)) return {};
    std::set<Touch> all = touched_by_query(view->id, *body_of(*view)).value_or(std::set<Touch>{});
    std::erase_if(all, [&](const Touch& touch) { return !same_name(touch.object, table); });
    return all;
  }

  /// Divides a statement's accesses among roles; the caller comes first. To tell them apart, each source that has a ViewPath, or is
  /// the changed relation once more, is replaced by a stand-in of its own.
  SqlResult<std::vector<Liability>> liabilities_of(const ParsedStatement& s, const ViewPath* path) {
    std::vector<Liability> out{{*self}};
    std::map<std::string, std::pair<size_t, std::string>> meant;  // by lower-case name: the place in `out`, and the relation
    Replacements probe{s};
    if (path != nullptr) {
      const DmlHead change = explained_head(s).dml;
      const auto lent = s.tree().root() != nullptr ? follow(*path, s) : deny(change.table, path->uses.front().right);
      if (!lent) return std::unexpected(lent.error());
      out.push_back({*lent});
      if (!path->is_lenient) out.back().touched = read_within(path->uses, change.table);
      meant[to_lower(change.table)] = {1, change.table};
      for (const SourceName& source : sources_of(s)) {
        const std::string name = s.name(source.name), stand_in = stage_name(std::to_string(source.name));
        if (s.tree().common_table_at(source.name) != nullptr) continue;
        // What a temporary view reads is the caller's, even if it is the changed table.
        if (auto inside =
                own_objects.empty() ? std::set<Touch>{} : touched_by(fmt::format("SELECT * FROM temp.{}", quote_name(name))))
          out.front().touched.merge(*inside);
        const auto owner = lent_rights(s, source.name);
        if (source.name == change.target.last - 1 || (!owner && !same_name(name, change.table))) continue;
        if (const auto added = add_stand_in(stand_in, name); !added) return std::unexpected(to_sql_error(added.error()));
        meant[to_lower(stand_in)] = {owner ? out.size() : 0, name};
        if (owner) out.push_back({*owner});
        probe.rename(source.name, stand_in);
        const SyntaxNode& reader = *s.tree().at(source.name)->parent;
        if (reader.is(NodeKind::source) && reader.token == SyntaxNode::no_token) probe.add_alias(reader, name);
      }
    }
    auto all = path != nullptr ? touched_by(*probe.statement()) : touched_by(s);
    if (!all) return std::unexpected(to_sql_error(all.error()));
    if (path == nullptr) checked.emplace(s.text, *all);
    add_deletions({s.head}, false, *all);
    if (!s.head.dml.upsert.empty()) add_proposed_reads(s, {s.head}, *schema, *all);
    complete(s, *all);
    for (const Touch& touch : *all) {
      if (const auto found = meant.find(to_lower(touch.object)); found == meant.end()) out.front().touched.insert(touch);
      else out[found->second.first].touched.insert({touch.right, found->second.second, touch.column});
    }
    return out;
  }

  /// `paths`: nullptr if the caller answers for everything.
  SqlResult<void> check_statement(const ParsedStatement& s, const ViewPaths* paths) {
    lending = paths != nullptr ? *paths : ViewPaths{};
    entered.clear();
    const ViewPath* const path = path_of_target(s, paths);
    const auto all = liabilities_of(s, path);
    if (!all) return std::unexpected(all.error());
    for (const Touch& touch : all->front().touched) {
      if (schema->find_table(touch.object) == nullptr && schema->find_object(touch.object) == nullptr) continue;
      if (auto done = check_scope(*self, *schema, touch.object, Right::usage); !done) return done;
    }
    if (auto done = check_scopes_of_calls(*self, *schema, s); !done) return done;
    for (const Liability& one : *all)
      if (auto done = check_rights(one.touched, one.rights); !done) return done;
    if (!schema->derived<HiddenRows>()->exist) return {};
    if (path != nullptr && secured_partition(*schema, schema->find_view(path->uses.back().view)))
      if (auto done = check_unrestricted({{Right::select, path->uses.back().view, {}}}, *self); !done) return done;
    for (const Liability& one : *all)
      if (auto done = check_unrestricted(one.touched, one.rights); !done) return done;
    return {};
  }
};

Authorizer::Authorizer(std::function<Result<void>(sqlite3*)> extend, std::function<void(sqlite3*, std::string_view)> extend_for,
                       std::function<std::vector<std::string>()> temporary)
    : impl_{std::make_unique<Impl>(std::move(extend), std::move(extend_for), std::move(temporary))} {}
Authorizer::~Authorizer() = default;

std::vector<std::string> Authorizer::used(const ParsedStatement& s, const std::shared_ptr<const Schema>& schema,
                                          const std::vector<uint64_t>& of, const ViewPaths* paths) {
  std::vector<std::string> found;
  if (!impl_->use(schema)) return found;
  std::vector<std::string> texts{std::string{s.cut({0, s.tokens.size()})}};
  if (const ViewPath* const path = path_of_target(s, paths); path != nullptr && !path->uses.empty())
    texts.push_back("SELECT * FROM main." + quote_name(path->uses.front().view));
  std::set<std::string> seen;
  while (!texts.empty()) {
    const auto touched = impl_->touched_by(texts.back());
    texts.pop_back();
    for (const Touch& touch : touched.value_or(std::set<Touch>{})) {
      const Table* const table = schema->find_table(touch.object);
      const View* const view = schema->find_object(touch.object);
      if ((table == nullptr && view == nullptr) || !seen.insert(touch.object).second) continue;
      if (std::ranges::find(of, table != nullptr ? table->id : view->id) != of.end())
        found.push_back(table != nullptr ? table->name : view->name);
      if (view != nullptr) texts.emplace_back(executed_query_of(*view)->text);
    }
  }
  return found;
}

SqlResult<void> Authorizer::permits(const ParsedStatement& s, const std::shared_ptr<const Schema>& schema, const Access& roles,
                                    const std::shared_ptr<const Access>& grants, const Rights& rights, const ViewPaths* paths) {
  impl_->grants = grants;
  impl_->all_roles = &roles;
  impl_->self = &rights;
  impl_->entered.clear();
  impl_->checked.reset();
  impl_->replaces = false;
  if (auto used = impl_->use(schema); !used) return std::unexpected(to_sql_error(used.error()));
  if (s.is(0, "TRUNCATE")) {  // which has a right of its own, and no policies
    const Touch emptied{Right::erase, s.name(1), {}};
    if (auto may = impl_->followers_allowed(emptied, roles, 0); !may || schema->policies.empty()) return may;
    return impl_->without_stand_ins(impl_->check_triggers(emptied, rights));
  }
  const ViewPath* const path = path_of_target(s, paths);
  auto may = impl_->without_stand_ins(impl_->check_statement(s, path != nullptr && !path->uses.empty() ? paths : nullptr));
  if (may || lacks_policies(may.error()) || path == nullptr || !path->is_lenient) return may;
  ViewPaths direct = *paths;  // as if the caller had named the table or the partition itself
  for (ViewPath& one : direct.all)
    std::erase_if(one.uses, [&](const ViewPath::Use& use) { return !is_partition(schema->find_view(use.view)); });
  auto own = impl_->without_stand_ins(impl_->check_statement(s, path_of_target(s, &direct)->uses.empty() ? nullptr : &direct));
  if (own) count_use(Leniency::view_privilege);
  return own || lacks_policies(own.error()) ? own : may;
}

SqlResult<Secured> Authorizer::secured(const ParsedStatement& s, PolicyReader& reader) {
  const auto schema = impl_->schema;
  if (schema == nullptr || impl_->is_incomplete)
    return std::unexpected(to_sql_error({Code::try_again, "cannot determine what the statement reads", {}, {}}));
  const auto checked = std::exchange(impl_->checked, std::nullopt);
  const auto secure = [&](const ParsedStatement& one) {
    const std::set<Touch>* const touched = checked && checked->first == one.text ? &checked->second : nullptr;
    return impl_->without_stand_ins(
        with_policies(one, touched, *schema, *impl_->all_roles, *impl_->grants, *impl_->self, *impl_, reader));
  };
  return impl_->own_objects.empty() ? secure(s) : secure(parse_statement(with_inlined_views(s, impl_->own_objects)));
}

SqlResult<void> Authorizer::permits_waivers(const ParsedStatement& s, const std::shared_ptr<const Schema>& schema,
                                            const Waiving& by) {
  const auto used = impl_->use(schema);
  impl_->replaces = false;
  const auto touched = used ? impl_->touched_by(s) : std::unexpected(used.error());
  if (!touched) return std::unexpected(to_sql_error(touched.error()));
  std::set<std::tuple<Right, uint64_t, bool>> seen;  // the last: under REPLACE, which a trigger may bring in
  for (std::vector<Touch> left{touched->begin(), touched->end()}; !left.empty();) {
    const Touch change = std::move(left.back());
    left.pop_back();
    const Table* const table = schema->find_table(change.object);
    const View* const view = table == nullptr ? schema->find_object(change.object) : nullptr;
    if (change.right == Right::select || (table == nullptr && view == nullptr)) continue;
    const uint64_t object = table != nullptr ? table->id : view->id;
    if (!seen.emplace(change.right, object, impl_->replaces).second) continue;
    auto may = impl_->waive_triggers(change, object, by.triggers, left);
    if (may && table != nullptr) may = impl_->waive_keys(change.right, *table, by.foreign_keys, left);
    if (!may) return may;
  }
  return {};
}

bool lacks_policies(const SqlError& error) { return error.error.cause == Cause::lacks_policies; }

}  // namespace ddb::sql
