#include "sql/read/read_table.hpp"

#include <sqlite3.h>

#include <set>
#include <utility>

#include "base/assert.hpp"
#include "sql/condition/index_expressions.hpp"
#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/explicit_collations.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/parse/row_lists.hpp"
#include "sql/read/ordered_read.hpp"
#include "sql/read/read_context.hpp"
#include "sql/read/read_cursor.hpp"
#include "sql/read/schema_table.hpp"
#include "sql/read/text_table.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/read/volatile_constraints.hpp"
#include "sql/row/program_collations.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/sqlite_versions.hpp"

namespace ddb::sql {

namespace {

/// What a module carries; shared with its table, which outlives it while statements do.
struct Registration {
  ReadContext* context;
  std::shared_ptr<ReadTable> table;
};

struct VirtualTable : sqlite3_vtab {
  ReadContext* context;
  std::shared_ptr<ReadTable> table;
  SortKeys sort_keys;
};

struct TableCursor : ReadCursor {
  using ReadCursor::ReadCursor;
  std::optional<OrderedRead> ordered;  // steers the cursor, if the plan has a SortKeyOrder
  RowChecks checks;

  Result<void> advance() { return ordered ? ordered->next() : next(); }
  bool is_over() { return ordered ? ordered->at_end() : at_end(); }
  /// Stays at a row that passes the checks.
  Result<void> skip_failing(const Table& table) {
    const auto value_of = [&](uint32_t id) -> Result<ValueView> {
      if (id != rowid_column) return column(table.position(id));
      const auto number = rowid();
      return number ? Result<ValueView>{*number} : std::unexpected(number.error());
    };
    while (!is_over()) {
      const auto passes = checks.pass(value_of);
      if (!passes) return std::unexpected(passes.error());
      if (*passes) break;
      if (auto moved = advance(); !moved) return moved;
    }
    return {};
  }
};

TableCursor* self(sqlite3_vtab_cursor* cursor) { return static_cast<TableCursor*>(cursor); }
VirtualTable* table_of(sqlite3_vtab* vtab) { return static_cast<VirtualTable*>(vtab); }

const WriteBuffer::Past* snapshot_of(sqlite3_vtab_cursor* cursor) { return table_of(cursor->pVtab)->context->snapshot; }

/// SQLite gets the sentence, the context keeps the code.
int report(sqlite3_vtab* vtab, Error error) {
  sqlite3_free(vtab->zErrMsg);
  vtab->zErrMsg = sqlite3_mprintf("%s", error.message.c_str());
  table_of(vtab)->context->error = std::move(error);
  return SQLITE_ERROR;
}

std::string declaration(const Table& table, const SortKeys& sort_keys) {
  std::string sql = "CREATE TABLE x(" + declared_columns(table);
  const auto hide = [&](std::string_view name, const char* type) { sql += ", " + quote_name(hidden_name(name)) + type + " HIDDEN"; };
  if (has_key_column(table)) hide(internal::key_column, ""), hide(internal::row_column, "");
  for (const auto& expression : index_expressions(table)) hide(expression.column, " BLOB");  // HIDDEN alone is a numeric type
  for (const SortKey& key : sort_keys.all()) sql += ", " + key.name() + " BLOB HIDDEN";
  if (table.has_rowid()) return sql + ")";
  std::string key;  // with its collations: SQLite infers from it which columns are distinct
  for (const auto& part : table.primary_key)
    key += (key.empty() ? "" : ", ") + quote_name(table.column(part.column)->name) + collate_clause(part);
  return sql + ", PRIMARY KEY(" + key + ")) WITHOUT ROWID";
}

int read_connect(sqlite3* db, void* aux, int, const char* const*, sqlite3_vtab** vtab, char**) {
  const auto* registration = static_cast<Registration*>(aux);
  SortKeys sort_keys{*registration->table->table};
  const int rc = declare_virtual_table(db, declaration(*registration->table->table, sort_keys));
  if (rc == SQLITE_OK) *vtab = new VirtualTable{{}, registration->context, registration->table, std::move(sort_keys)};
  return rc;
}
int read_disconnect(sqlite3_vtab* vtab) {
  delete table_of(vtab);
  return SQLITE_OK;
}
void plan_nulls_apart(ReadTable& table, ReadPlan& plan) {
  ReadPlan nulls = plan;
  ReadPlan values = plan;
  nulls.equal.push_back({KeyTerm::Op::is_null});
  values.lower = {KeyTerm::Op::not_null};
  plan.key_order->nulls_plan = table.intern(std::move(nulls));
  plan.key_order->values_plan = table.intern(std::move(values));
}
int read_best_index(sqlite3_vtab* vtab, sqlite3_index_info* info) {
  ReadTable& table = *table_of(vtab)->table;
  const ReadContext& context = *table_of(vtab)->context;
  auto [plan, rows] = plan_read({*table.table, table.paths, table_of(vtab)->sort_keys, info, context.outer_joins, context.hints.get()});
  if (plan.key_order && plan.key_order->nulls_apart) plan_nulls_apart(table, plan);
  info->idxStr = sqlite3_mprintf("%s", PathLabel{plan.text, rows}.text().c_str());
  info->needToFreeIdxStr = 1;
  info->idxNum = static_cast<int>(table.intern(std::move(plan)));
  return info->idxStr != nullptr ? SQLITE_OK : SQLITE_NOMEM;
}
int read_open(sqlite3_vtab* vtab, sqlite3_vtab_cursor** cursor) {
  *cursor = new TableCursor{*table_of(vtab)->context, *table_of(vtab)->table};
  return SQLITE_OK;
}
int read_close(sqlite3_vtab_cursor* cursor) {
  delete self(cursor);
  return SQLITE_OK;
}
int read_filter(sqlite3_vtab_cursor* cursor, int number, const char* label, int count, sqlite3_value** values) {
  const WriteBuffer::Past::View view{snapshot_of(cursor)};
  ReadTable& table = *table_of(cursor->pVtab)->table;
  const ReadPlan& plan = *table.plans[static_cast<size_t>(number)];
  const std::span arguments{values, static_cast<size_t>(count)};
  auto& ordered = self(cursor)->ordered;
  ordered.reset();
  auto done = plan.key_order ? ordered.emplace(*self(cursor), table, plan).start(arguments) : self(cursor)->filter(plan, arguments);
  self(cursor)->checks.start(*table.table, plan.checks, arguments);
  if (done && !plan.checks.empty()) done = self(cursor)->skip_failing(*table.table);
  if (const ReadContext& context = *table_of(cursor->pVtab)->context; context.log != nullptr && done) {
    context.log->count_loop(*table.table, PathLabel::parse(label));
    const auto cache = context.caches.find(table.table);
    if (cache != context.caches.end() && cache->second.loaded(*context.reader)) context.log->loaded.insert(table.table->id);
  }
  return done ? SQLITE_OK : report(cursor->pVtab, std::move(done.error()));
}
int read_next(sqlite3_vtab_cursor* cursor) {
  const WriteBuffer::Past::View view{snapshot_of(cursor)};
  auto done = self(cursor)->advance();
  if (done && !self(cursor)->checks.empty()) done = self(cursor)->skip_failing(*table_of(cursor->pVtab)->table->table);
  return done ? SQLITE_OK : report(cursor->pVtab, std::move(done.error()));
}
int read_eof(sqlite3_vtab_cursor* cursor) { return self(cursor)->is_over(); }
int read_column(sqlite3_vtab_cursor* cursor, sqlite3_context* context, int number) {
  if (ValueView cell; self(cursor)->read_cell(static_cast<size_t>(number), cell)) {
    set_result(context, cell);
    return SQLITE_OK;
  }
  const WriteBuffer::Past::View view{snapshot_of(cursor)};
  const SortKey* const key = table_of(cursor->pVtab)->sort_keys.at(number);
  auto value = self(cursor)->column(key != nullptr ? key->position : static_cast<size_t>(number));
  if (!value) {
    sqlite3_result_error(context, value.error().message.c_str(), -1);
    return report(cursor->pVtab, std::move(value.error()));
  }
  if (key != nullptr) set_result(context, codec::BlobView{key->of(*value)});
  else set_result(context, *value);
  return SQLITE_OK;
}
int read_rowid(sqlite3_vtab_cursor* cursor, sqlite3_int64* id) {
  const WriteBuffer::Past::View view{snapshot_of(cursor)};
  auto value = self(cursor)->rowid();
  if (!value) return report(cursor->pVtab, std::move(value.error()));
  *id = *value;
  return SQLITE_OK;
}

/// "$narrow" is always true: it is there to be seen by xBestIndex (condition/token_conditions.hpp).
int read_find_function(sqlite3_vtab*, int, const char* name, void (**function)(sqlite3_context*, int, sqlite3_value**), void**) {
  if (name != internal::narrow_function) return find_volatile_mark(name, function);
  *function = is_always_true;
  return SQLITE_INDEX_CONSTRAINT_FUNCTION;
}

/// No xCreate: eponymous only. No xUpdate: read-only, for what changes rows is the stage (write/stage.hpp).
const sqlite3_module read_module = [] {
  sqlite3_module module{};
  module.iVersion = 1;
  module.xConnect = read_connect;
  module.xDisconnect = read_disconnect;
  module.xBestIndex = read_best_index;
  module.xOpen = read_open;
  module.xClose = read_close;
  module.xFilter = read_filter;
  module.xNext = read_next;
  module.xEof = read_eof;
  module.xColumn = read_column;
  module.xRowid = read_rowid;
  module.xFindFunction = read_find_function;
  return module;
}();

}  // namespace

ReadTable::ReadTable(const Table& read, bool with_indexes) : table{&copy}, copy{read}, decoder{copy}, stored{copy} {
  paths = key_paths(copy);
  if (!with_indexes) paths.resize(1);
  for (const auto& column : copy.columns) missing.push_back(missing_value(column));
}

size_t ReadTable::intern(ReadPlan plan) {
  for (size_t i = 0; i < plans.size(); ++i)
    if (*plans[i] == plan) return i;
  plans.push_back(std::make_unique<const ReadPlan>(std::move(plan)));
  return plans.size() - 1;
}

struct ReadTables::Impl {
  ReadContext context;
  SharedMap<Table> tables;                   // registered
  std::map<std::string, std::string> views;  // created: name, SQL as text_of() has it
  std::vector<std::string> beyond;           // names of tables as the other side of a migration has them (SC10)
  std::function<void(sqlite3*, const std::string&)> provide;
  std::map<std::string, std::string> provided;  // name, SQL of the stand-in

  static std::string unindexed(const std::string& name) { return name + std::string{internal::unindexed_suffix}; }

  Result<void> run(const std::string& sql) {
    if (sqlite3_exec(context.db, sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK)
      return std::unexpected(sqlite_error(context.db));
    return {};
  }
  /// What a view reads without indexes hangs on whether there are any.
  std::string text_of(const View& view, const Schema& schema) const {
    const std::string sql = runnable_sql(view);
    const ParsedStatement s = parse_statement(sql);
    Edits edits{sql};
    replace_names(s, schema, edits);
    replace_not_indexed(s, schema, edits);
    keep_row_lists_whole(s, schema, edits);
    keep_explicit_collations(s, edits);
    VolatileCalls{context.db, schema, s}.mark_comparisons(edits);
    return edits.apply();
  }
  Result<void> remove_views(const Schema& schema) {
    std::erase_if(provided, [&](const auto& entry) {
      const View* const view = schema.find_view(entry.first);
      if (view != nullptr && view->sql == entry.second) return false;
      sqlite3_create_module_v2(context.db, entry.first.c_str(), nullptr, nullptr, nullptr);
      return true;
    });
    for (auto at = views.begin(); at != views.end();) {
      const View* view = schema.find_view(at->first);
      if (view != nullptr && text_of(*view, schema) == at->second) {
        ++at;
        continue;
      }
      if (auto done = run("DROP VIEW IF EXISTS main." + quote_name(at->first)); !done) return done;
      at = views.erase(at);
    }
    return {};
  }
  void remove_tables(const Schema& schema) {
    tables.erase_if([&](const auto& entry) {
      const auto& [id, table] = entry;
      if (const auto now = schema.tables.find(id); now != schema.tables.end() && shared_or_equal(now->second, table)) return false;
      sqlite3_create_module_v2(context.db, table.name.c_str(), nullptr, nullptr, nullptr);
      sqlite3_create_module_v2(context.db, unindexed(table.name).c_str(), nullptr, nullptr, nullptr);
      return true;
    });
  }
  Result<void> add(const std::string& name, std::shared_ptr<ReadTable> read) {
    auto registration = std::make_unique<Registration>(&context, std::move(read));
    const int rc = sqlite3_create_module_v2(context.db, name.c_str(), &read_module, registration.release(),
                                            [](void* aux) { delete static_cast<Registration*>(aux); });
    return rc == SQLITE_OK ? Result<void>{} : std::unexpected(sqlite_error(context.db));
  }
  Result<void> add_tables(const Schema& schema) {
    for (const auto& [id, table] : schema.tables) {
      const auto known = tables.find(id);
      const bool is_new = known == tables.end();
      if (is_new || &known->second != &table) tables.share(schema.tables, id);
      if (!is_new) continue;
      const auto read = std::make_shared<ReadTable>(table, true);
      if (auto added = table.text ? register_text_table(context, table) : add(table.name, read); !added) return added;
      if (table.indexes.empty()) continue;
      if (auto added = add(unindexed(table.name), std::make_shared<ReadTable>(table, false)); !added) return added;
    }
    return {};
  }
  void remove_beyond() {
    for (const std::string& name : std::exchange(beyond, {}))
      sqlite3_create_module_v2(context.db, name.c_str(), nullptr, nullptr, nullptr);
  }
  Result<void> add_beyond(const Schema& schema) {
    if (schema.beyond == nullptr) return {};
    for (const auto& [id, table] : schema.beyond->tables) {
      beyond.push_back(std::string{internal::beyond_table} + std::to_string(id));
      if (auto added = add(beyond.back(), std::make_shared<ReadTable>(table, true)); !added) return added;
    }
    return {};
  }
  Result<void> add_views(const Schema& schema) {
    for (const auto& [id, view] : schema.views) {
      if (views.contains(view.name) || provided.contains(view.name)) continue;
      if (provide && module_table(view)) {
        provide(context.db, view.name);
        provided[view.name] = view.sql;
        continue;
      }
      std::string text = text_of(view, schema);
      auto done = run(text);
      if (!done && sqlite3_errcode(context.db) == SQLITE_ERROR) done = run(placeholder_for(view, done.error()));
      if (!done) return done;
      views[view.name] = std::move(text);
    }
    return {};
  }
};

ReadTables::ReadTables(sqlite3* db, HiddenNames hidden) : impl_{std::make_unique<Impl>()} {
  impl_->context.db = db;
  impl_->context.hidden = std::move(hidden);
  constexpr int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
  for (const std::string_view mark : {internal::narrow_function, internal::volatile_function})
    sqlite3_create_function_v2(db, std::string{mark}.c_str(), 2, flags, nullptr, is_always_true, nullptr, nullptr, nullptr);
  DDB_ASSERT(register_schema_table(&impl_->context) == SQLITE_OK);
}

ReadTables::~ReadTables() {
  sqlite3_create_module_v2(impl_->context.db, "$schema", nullptr, nullptr, nullptr);
  impl_->remove_beyond();
  impl_->remove_tables(Schema{.tables = {}, .views = {}, .triggers = {}});
}

Result<void> ReadTables::use_schema(std::shared_ptr<const Schema> schema) {
  DDB_ASSERT(impl_->context.cursors.empty());
  impl_->context.forget();
  if (auto done = impl_->remove_views(*schema); !done) return done;
  impl_->remove_tables(*schema);
  impl_->remove_beyond();
  impl_->context.schema = schema;
  if (auto done = impl_->add_tables(*schema); !done) return done;
  if (auto done = impl_->add_beyond(*schema); !done) return done;
  return impl_->add_views(*schema);
}

void ReadTables::provide_by(std::function<void(sqlite3*, const std::string&)> provide) { impl_->provide = std::move(provide); }

void ReadTables::forget_views() { impl_->views.clear(); }

const std::shared_ptr<const Schema>& ReadTables::schema() const { return impl_->context.schema; }

void ReadTables::use_reader(Reader* reader, Timestamp as_of) {
  DDB_ASSERT(impl_->context.cursors.empty());
  const bool has_read = std::exchange(impl_->context.reader, reader) != nullptr;
  impl_->context.as_of = as_of;
  if (has_read) impl_->context.forget();
}

/// Caches do not know which writes they have seen.
const WriteBuffer::Past* ReadTables::read_as_of(const WriteBuffer::Past* snapshot) {
  ReadContext& context = impl_->context;
  if (snapshot != context.snapshot && context.reopens) context.forget();
  return std::exchange(context.snapshot, snapshot);
}

void ReadTables::reads_for_update(uint64_t table, env::LockMode mode) {
  impl_->context.changes = table;
  impl_->context.change_mode = mode;
}
void ReadTables::lock_rows(env::LockMode mode) { impl_->context.locks = mode; }
void ReadTables::lock_several(bool on) { impl_->context.locks_several = on; }

void ReadTables::reads_for_one_query(bool one) { impl_->context.one_query = one; }

void ReadTables::expect_outer_joins(bool any) { impl_->context.outer_joins = any; }

void ReadTables::expect_other_values(bool any) { impl_->context.other_values = any; }

void ReadTables::yield_by(std::function<Result<void>()> yield) { impl_->context.cache_resources.yield = std::move(yield); }

void ReadTables::use_hints(std::shared_ptr<const PlanHints> hints) { impl_->context.hints = std::move(hints); }

Mechanisms& ReadTables::mechanisms() { return impl_->context.mechanisms; }

KeyQueries& ReadTables::key_queries() { return impl_->context.key_queries; }

void ReadTables::end_statement() {
  impl_->context.forget();
  impl_->context.hints.reset();
}

struct ReadTables::Suspended::State {
  ReadContext kept;

  void exchange(ReadContext& context) {
    const auto swap = [&](auto... members) { (std::swap(kept.*members, context.*members), ...); };
    using C = ReadContext;
    swap(&C::error, &C::hints, &C::one_query, &C::outer_joins, &C::other_values, &C::changes, &C::change_mode, &C::locks, &C::locks_several);
    swap(&C::snapshot, &C::totals, &C::first, &C::cursors, &C::reopens, &C::caches, &C::subsets, &C::loops, &C::lookups);
    std::swap(kept.cache_resources.bytes, context.cache_resources.bytes);
    std::swap(kept.cache_resources.work, context.cache_resources.work);
  }
};

ReadTables::Suspended::Suspended(ReadTables& tables) : tables_{tables}, state_{std::make_unique<State>()} {
  state_->exchange(tables.impl_->context);
}

ReadTables::Suspended::~Suspended() {
  ReadContext& context = tables_.impl_->context;
  if (context.reopens) context.forget();
  state_->exchange(context);
}

TotalsRead* ReadTables::read_totals(TotalsRead* read) { return std::exchange(impl_->context.totals, read); }

void ReadTables::read_first(std::optional<FirstRead> read) { impl_->context.first = std::move(read); }

void ReadTables::tell(RouteLog* log) { impl_->context.log = log; }

std::optional<Error> ReadTables::take_error() { return std::exchange(impl_->context.error, std::nullopt); }

}  // namespace ddb::sql
