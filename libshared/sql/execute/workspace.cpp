#include "sql/execute/workspace.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "sql/read/generate_series.hpp"

namespace ddb::sql {

namespace {

sqlite3* with_extended_codes(PrivateDb& db) {
  sqlite3_extended_result_codes(db.get(), 1);
  return db.get();
}

void encode_cells(sqlite3_context* context, int count, sqlite3_value** values) {
  std::vector<ValueView> cells;
  std::transform(values, values + count, std::back_inserter(cells), [](sqlite3_value* one) { return view_of(one); });
  const Bytes row = codec::encode_row(0, cells);
  sqlite3_result_blob64(context, row.data(), row.size(), SQLITE_TRANSIENT);
}

}  // namespace

std::vector<Value> owned_row(const Query& query) {
  std::vector<Value> row(static_cast<size_t>(query.columns()));
  for (size_t i = 0; i < row.size(); ++i) row[i] = codec::to_owned(query.column(static_cast<int>(i)));
  return row;
}

Workspace::Workspace(Catalog& catalog, const SessionOptions& options, HiddenNames hidden)
    : options_{options},
      foreign_keys_{with_extended_codes(db_)},
      deferred_unique_{db()},
      sequences_{db(), catalog.row_ids(), random_},
      triggers_{db()},
      stages_(db(), catalog.row_ids(), catalog.rowid_floors(), sequences_.drawn(), foreign_keys_, deferred_unique_, triggers_,
              spill_, memory_),
      temporary_{db()},
      temporary_keys_{db()},
      tables_{db(), std::move(hidden)},
      planner_{db(), stages_, temporary_, triggers_, options},
      optimizer_{db(), tables_, temporary_, catalog.statistics()},
      internal_plans_{db(), planner_, tables_} {
  sequences_.drawn().is_strict = options.is_strict;
}

Result<void> Workspace::open() {
  // Each change on a stage copies its pages to the journal and back.
  if (auto set = run("PRAGMA page_size = 2048"); !set) return set;
  // Deleted rows of a stage need no overwriting: the database is in memory.
  if (auto set = run("PRAGMA secure_delete = OFF"); !set) return set;
  add_function("random", 0, &random_, [](sqlite3_context* context, int, sqlite3_value**) {
    sqlite3_result_int64(context, owner_of<RandomNumbers>(context).next());
  });
  add_function(internal::encode_function, -1, nullptr, encode_cells);
  // These would show internal statements and tables to the client.
  for (const char* module : {"sqlite_stmt", "dbstat"}) sqlite3_create_module_v2(db(), module, nullptr, nullptr, nullptr);
  DDB_ASSERT(register_list_table(db(), std::string{TemporaryTriggers::schema_table},
                                 "type TEXT, name TEXT, tbl_name TEXT, rootpage INT, sql TEXT",
                                 [this] { return temporary_schema_rows(); }) == SQLITE_OK);
  DDB_ASSERT(add_generate_series(db()) == SQLITE_OK);
  tables_.provide_by(options_.provide_table);
  foreign_keys_.assign_by(options_.assign_cascaded);
  if (options_.statement_snapshots) {
    foreign_keys_.act_as_postgres();
    optimizer_.functions().share();
  }
  stages_.use_texts(options_.table_text);
  stages_.watch_by(options_.watcher);
  if (options_.temporary_keys) stages_.tell_temporary(temporary_keys_);
  return {};
}

void Workspace::add_function(std::string_view name, int arguments, void* owner, SqlFunction body, int flags) {
  sqlite3_create_function_v2(db(), unquote(name).c_str(), arguments, SQLITE_UTF8 | flags, owner, body, nullptr, nullptr, nullptr);
}

Result<void> Workspace::replace_schema(std::shared_ptr<const Schema> schema) {
  if (!std::exchange(is_installed_, false) && schema_ != nullptr)
    if (auto dropped = drop_all_objects(); !dropped) return dropped;
  const auto before = std::exchange(schema_, std::move(schema));  // the parts refer to it until they have the new one
  typed_.use_schema(*schema_);
  auto fitted = temporary_.used() ? temporary_.triggers().fit(schema_) : Result<void>{};
  if (routines_ != nullptr) routines_->use_schema(db(), *schema_);
  forget_plans();
  if (!fitted) return fitted;
  sequences_.use_schema(schema_.get());
  if (auto used = stages_.use_schema(planner_.schema()); !used) return used;
  if (auto used = tables_.use_schema(schema_, temporary_.used()); !used) return used;
  foreign_keys_.use_schema(planner_.schema());
  deferred_unique_.use_schema(*schema_);
  is_installed_ = true;
  return {};
}

void Workspace::forget_plans() {
  planner_.use_schema(*schema_);
  internal_plans_.clear();
  triggers_.use_schema(planner_.schema(), temporary_.used(), stages_.uses_triggers());
}

void Workspace::forget_checked_plans() {
  if (schema_) planner_.use_schema(*schema_);
}

void Workspace::charge_memory(bool is_idle) {
  constexpr size_t few_stages = 16;
  const auto [tables, views] = tables_.counts();
  const size_t stages = stages_.count();
  if (plan_memory_.charge({tables, views, stages, planner_.size() + internal_plans_.size()}) || !is_idle) return;
  forget_plans();
  tables_.forget_tables();
  if (!reinstall()) return;  // the next statement tries again
  // DROP TABLE does not free the pages.
  if (stages > few_stages) (void)run("VACUUM main");
  charge_memory(false);
}

/// It asks SQLite for them, because a rollback may have brought back some that no part knows.
Result<void> Workspace::drop_all_objects() {
  forget_plans();
  stages_.forget();
  tables_.forget_views();
  const auto objects = Query::prepare(db(),
                                      "SELECT type, name FROM main.sqlite_schema WHERE type <> 'index' "
                                      "AND name NOT LIKE 'sqlite!_%' ESCAPE '!' AND name <> '$triggers'");
  if (!objects) return std::unexpected(objects.error());
  std::string drops;
  auto more = objects->next();
  for (; more.value_or(false); more = objects->next())
    drops += fmt::format("DROP {} IF EXISTS main.{};", objects->text(0), quote_name(objects->text(1)));
  objects->reset();
  return more ? run(drops) : std::unexpected(more.error());
}

void Workspace::use_routines(Routines* routines) {
  routines_ = routines;
  triggers_.run_by(routines);
}

void Workspace::use_mechanisms(Mechanisms on) {
  constexpr size_t few_rows_bytes = 512;
  tables_.mechanisms() = on;
  spill_.bytes_max = on.has(Mechanism::write_in_memory) ? SpillPolicy{}.bytes_max : few_rows_bytes;
  foreign_keys_.spill_by(spill_);
  forget_checked_plans();
}

Result<std::shared_ptr<const ListRows>> Workspace::temporary_schema_rows() {
  const auto query = Query::prepare(db(), temporary_.triggers().schema_query());
  if (!query) return std::unexpected(query.error());
  ListRows rows;
  while (query->step() == SQLITE_ROW) rows.push_back(owned_row(*query));
  return list_of(std::move(rows));
}

}  // namespace ddb::sql
