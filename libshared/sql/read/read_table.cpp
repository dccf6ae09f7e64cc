#include "sql/read/read_table.hpp"

#include <sqlite3.h>

#include <set>
#include <utility>

#include "base/assert.hpp"
#include "sql/condition/index_expressions.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/read/declared_relations.hpp"
#include "sql/read/ordered_read.hpp"
#include "sql/read/read_context.hpp"
#include "sql/read/read_cursor.hpp"
#include "sql/read/row_checks.hpp"
#include "sql/read/schema_table.hpp"
#include "sql/read/volatile_constraints.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/collation_versions.hpp"
#include "sql/row/program_collations.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/sqlite_versions.hpp"

namespace ddb::sql {

namespace {

/// What a module carries.
struct Registration {
  ReadContext* context;
  std::shared_ptr<const Table> table;
  bool with_indexes;
  bool is_alias;  // the module has another name than the table
};

struct VirtualTable : sqlite3_vtab {
  ReadContext* context;
  std::unique_ptr<ReadTable> table;
  SortKeys sort_keys;
  bool only_scans = other_collation_version(*table->table) != nullptr;  // SV5
};

constexpr uint64_t dropped_between_yields = 4096;
// A join reads the IN lists of its filter again for each look-up. After so many values, it leaves the long ones to SQLite.
constexpr uint64_t operands_read_max = 100'000;
constexpr size_t long_list_max = 1000, short_list_max = 8;

struct TableCursor : ReadCursor {
  using ReadCursor::ReadCursor;
  std::optional<OrderedRead> ordered;  // steers the cursor, if the plan has a SortKeyOrder
  RowChecks checks;                    // BI6
  RowChecks filter_checks;             // BI7

  Result<void> advance() { return ordered ? ordered->next() : next(); }
  bool is_over() { return ordered ? ordered->at_end() : at_end(); }
  bool has_checks() const { return !checks.empty() || !filter_checks.empty(); }
  /// Call it after filter(), with the same arguments.
  void start_checks(ReadContext& context, const Table& table, const ReadPlan& plan, std::span<sqlite3_value*> arguments) {
    checks.start(table, plan.checks, arguments);
    filter_checks.clear();
    if (plan.filter.empty() || is_over() || stays_filtered()) return;
    const Origin origin = context.columns_meet() ? Origin::tables : Origin::statement;
    const size_t list_max = context.operands_read < operands_read_max ? long_list_max : short_list_max;
    for (const FilterTerm& term : plan.filter) {
      const bool is_of_key = term.argument >= 0 && std::ranges::count(plan.equal, term.argument, &KeyTerm::argument) > 0;
      if (!is_of_key || !is_from_cache())
        context.operands_read += filter_checks.add_if_certain(table, term, arguments, origin, list_max);
    }
  }
  /// Stays at a row that passes the checks.
  Result<void> skip_failing(ReadContext& context, const Table& table) {
    const auto value_of = [&](uint32_t id) -> Result<ValueView> {
      if (ValueView cell; id != rowid_column && read_cell(table.position(id), cell)) return cell;
      if (id != rowid_column) return column(table.position(id));
      const auto number = rowid();
      return number ? Result<ValueView>{*number} : std::unexpected(number.error());
    };
    while (!is_over()) {
      auto passes = checks.pass(value_of);
      if (passes && *passes && !is_filtered()) passes = filter_checks.pass(value_of);
      if (!passes) return std::unexpected(passes.error());
      if (*passes) break;
      if (auto moved = advance(); !moved) return moved;
      if (++context.rows_dropped % dropped_between_yields != 0) continue;
      if (auto may = context.cache_resources.yield(); !may) return may;
    }
    return {};
  }
};

TableCursor* self(sqlite3_vtab_cursor* cursor) { return static_cast<TableCursor*>(cursor); }
VirtualTable* table_of(sqlite3_vtab* vtab) { return static_cast<VirtualTable*>(vtab); }

const WriteBuffer::Past* snapshot_of(sqlite3_vtab_cursor* cursor) { return table_of(cursor->pVtab)->context->snapshot; }

/// The context keeps the code, which set_error() does not.
int report(sqlite3_vtab* vtab, Error error) {
  set_error(table_of(vtab)->context->db, *vtab, error);
  table_of(vtab)->context->error = std::move(error);
  return SQLITE_ERROR;
}

std::string declaration(const Table& table, const SortKeys& sort_keys) {
  std::string sql = "CREATE TABLE x(" + declared_columns(table);
  const auto hide = [&](std::string_view name, const char* type) {
    sql += ", " + quote_name(hidden_name(name)) + type + " HIDDEN";
  };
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
  const auto& [context, shared, with_indexes, is_alias] = *static_cast<Registration*>(aux);
  // Caches and cursors tell read tables apart by the address of their Table.
  auto read = std::make_unique<ReadTable>(is_alias ? std::make_shared<const Table>(*shared) : shared, with_indexes);
  SortKeys sort_keys{*read->table};
  const int rc = declare_virtual_table(db, declaration(*read->table, sort_keys));
  if (rc != SQLITE_OK) return rc;
  *vtab = new VirtualTable{{}, context, std::move(read), std::move(sort_keys)};
  ++context->connected;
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
  auto [plan, rows] = plan_read({*table.table, table.paths, table_of(vtab)->sort_keys, info, context.forms, context.hints.get()});
  if (plan.key_order && plan.key_order->nulls_apart) plan_nulls_apart(table, plan);
  info->idxStr = sqlite3_mprintf(
      "%s", (context.label_plan ? context.label_plan(*table.table, plan) : PathLabel{plan.text, rows}.text()).c_str());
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
  if (table_of(cursor->pVtab)->only_scans && !(plan.whole() && plan.order.empty() && !plan.narrowing))
    return report(cursor->pVtab, can_compute_keys(*table.table).error());
  auto& ordered = self(cursor)->ordered;
  ordered.reset();
  auto done =
      plan.key_order ? ordered.emplace(*self(cursor), table, plan).start(arguments) : self(cursor)->filter(plan, arguments);
  ReadContext& context = *table_of(cursor->pVtab)->context;
  if (done) self(cursor)->start_checks(context, *table.table, plan, arguments);
  if (done && self(cursor)->has_checks()) done = self(cursor)->skip_failing(context, *table.table);
  if (context.log != nullptr && done) {
    context.log->count_loop(*table.table, PathLabel::parse(label));
    const auto cache = context.caches.find(table.table);
    if (cache != context.caches.end() && cache->second.loaded(*context.reader)) context.log->loaded.insert(table.table->id);
  }
  return done ? SQLITE_OK : report(cursor->pVtab, std::move(done.error()));
}
int read_next(sqlite3_vtab_cursor* cursor) {
  const WriteBuffer::Past::View view{snapshot_of(cursor)};
  auto done = self(cursor)->advance();
  const VirtualTable& table = *table_of(cursor->pVtab);
  if (done && self(cursor)->has_checks()) done = self(cursor)->skip_failing(*table.context, *table.table->table);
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
    set_error(context, value.error());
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

void register_read_table(ReadContext& context, const std::string& name, std::shared_ptr<const Table> table, bool with_indexes) {
  const bool is_alias = name != table->name;
  auto* const registration = new Registration{&context, std::move(table), with_indexes, is_alias};
  const auto destroy = [](void* aux) { delete static_cast<Registration*>(aux); };
  DDB_ASSERT(sqlite3_create_module_v2(context.db, name.c_str(), &read_module, registration, destroy) == SQLITE_OK);
}

ReadTable::ReadTable(std::shared_ptr<const Table> read, bool with_indexes)
    : table{read.get()}, owner{std::move(read)}, paths{key_paths(*table)}, decoder{*table}, stored{*table} {
  if (!with_indexes) paths.resize(1);
  for (const auto& column : table->columns) missing.push_back(missing_value(column));
}

size_t ReadTable::intern(ReadPlan plan) {
  for (size_t i = 0; i < plans.size(); ++i)
    if (*plans[i] == plan) return i;
  plans.push_back(std::make_unique<const ReadPlan>(std::move(plan)));
  return plans.size() - 1;
}

struct ReadTables::Impl {
  ReadContext context;
  std::optional<DeclaredRelations> declared;
};

ReadTables::ReadTables(sqlite3* db, HiddenNames hidden) : impl_{std::make_unique<Impl>()} {
  impl_->context.db = db;
  impl_->context.hidden = std::move(hidden);
  impl_->declared.emplace(impl_->context);
  constexpr int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
  for (const std::string_view mark : {internal::narrow_function, internal::volatile_function})
    sqlite3_create_function_v2(db, std::string{mark}.c_str(), 2, flags, nullptr, is_always_true, nullptr, nullptr, nullptr);
  DDB_ASSERT(register_schema_table(&impl_->context) == SQLITE_OK);
}

ReadTables::~ReadTables() { sqlite3_create_module_v2(impl_->context.db, "$schema", nullptr, nullptr, nullptr); }

Result<void> ReadTables::use_schema(std::shared_ptr<const Schema> schema, bool has_temporary) {
  DDB_ASSERT(impl_->context.cursors.empty());
  impl_->context.forget();
  impl_->context.schema = std::move(schema);
  return impl_->declared->follow_schema(has_temporary);
}

Result<void> ReadTables::create_all_views() { return impl_->declared->create_all_views(); }

void ReadTables::provide_by(std::function<void(sqlite3*, const std::string&)> provide) {
  impl_->declared->provide_by(std::move(provide));
}

void ReadTables::forget_views() { impl_->declared->forget_views(); }

void ReadTables::forget_tables() {
  impl_->context.forget();
  impl_->declared->forget_tables();
  impl_->context.connected = 0;
}

ReadTables::Counts ReadTables::counts() const { return {impl_->context.connected, impl_->declared->views()}; }

const std::shared_ptr<const Schema>& ReadTables::schema() const { return impl_->context.schema; }

void ReadTables::use_reader(Reader* reader, Timestamp as_of) {
  DDB_ASSERT(impl_->context.cursors.empty());
  const bool has_read = std::exchange(impl_->context.reader, reader) != nullptr;
  impl_->context.as_of = as_of;
  if (has_read) impl_->context.forget();
}

Result<void> ReadTables::check_readable(const Table& table) const { return impl_->context.check_readable(table); }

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
env::LockMode ReadTables::row_locks() const { return impl_->context.locks; }
void ReadTables::be_optimistic(bool on) { impl_->context.is_optimistic = on; }
void ReadTables::lock_several(bool on) { impl_->context.locks_several = on; }

void ReadTables::reads_for_one_query(bool one) { impl_->context.one_query = one; }

void ReadTables::expect(MisleadingForms forms) {
  if (std::exchange(impl_->context.forms, forms).unsafe != forms.unsafe) turn_off(impl_->context.db, forms.unsafe);
}

void ReadTables::expect_any() { impl_->context.forms = impl_->context.forms | MisleadingForms{}; }

void ReadTables::expect_other_values(bool any) { impl_->context.other_values = any; }

void ReadTables::yield_by(std::function<Result<void>()> yield) { impl_->context.cache_resources.yield = std::move(yield); }

void ReadTables::label_plans(std::function<std::string(const Table&, const ReadPlan&)> label) {
  impl_->context.label_plan = std::move(label);
}
void ReadTables::use_hints(std::shared_ptr<const PlanHints> hints) { impl_->context.hints = std::move(hints); }

Mechanisms& ReadTables::mechanisms() { return impl_->context.mechanisms; }

KeyQueries& ReadTables::key_queries() { return impl_->context.key_queries; }

void ReadTables::end_statement() {
  impl_->context.forget();
  impl_->context.hints.reset();
}

struct ReadTables::Suspended::State {
  ReadContext kept;
  bool lends_loads = false;

  void exchange(ReadContext& context) {
    const auto swap = [&](auto... members) { (std::swap(kept.*members, context.*members), ...); };
    using C = ReadContext;
    swap(&C::error, &C::hints, &C::one_query, &C::forms, &C::other_values, &C::changes, &C::change_mode, &C::locks,
         &C::locks_several);
    swap(&C::snapshot, &C::totals, &C::first, &C::cursors, &C::reopens, &C::caches, &C::subsets, &C::loops, &C::lookups);
    swap(&C::loads_of_calls, &C::is_repeated);
    if (kept.forms.unsafe != context.forms.unsafe) turn_off(context.db, context.forms.unsafe);
    std::swap(kept.cache_resources.bytes, context.cache_resources.bytes);
    std::swap(kept.cache_resources.work, context.cache_resources.work);
  }
};

ReadTables::Suspended::Suspended(ReadTables& tables, bool shares_loads) : tables_{tables}, state_{std::make_unique<State>()} {
  constexpr uint64_t unshared_statements = 8;  // a few calls are not worth any bookkeeping
  ReadContext& context = tables.impl_->context;
  state_->exchange(context);
  if (!shares_loads || !context.mechanisms.has(Mechanism::shared_loads)) return;
  LoadsOfCalls& loads = state_->kept.loads_of_calls;
  if (loads.schema != context.schema) loads = {.schema = context.schema};
  if (++loads.statements <= unshared_statements) return;
  state_->lends_loads = context.is_repeated = true;
  context.caches.swap(loads.caches);
  context.cache_resources.bytes = loads.bytes;
}

ReadTables::Suspended::~Suspended() {
  ReadContext& context = tables_.impl_->context;
  if (state_->lends_loads) {
    state_->kept.loads_of_calls.caches.swap(context.caches);
    state_->kept.loads_of_calls.bytes = context.cache_resources.bytes;
  }
  if (context.reopens) context.forget();
  state_->exchange(context);
}

bool ReadTables::is_repeated() const { return impl_->context.is_repeated; }

TotalsRead* ReadTables::read_totals(TotalsRead* read) { return std::exchange(impl_->context.totals, read); }

void ReadTables::read_first(std::optional<FirstRead> read) { impl_->context.first = std::move(read); }

void ReadTables::tell(RouteLog* log) { impl_->context.log = log; }

std::optional<Error> ReadTables::take_error() { return std::exchange(impl_->context.error, std::nullopt); }

}  // namespace ddb::sql
