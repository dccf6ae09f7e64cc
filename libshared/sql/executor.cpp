#include "sql/executor.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <memory_resource>

#include "base/append.hpp"
#include "base/assert.hpp"
#include "sql/executor_frame.hpp"
#include "sql/numbering/database_numbers.hpp"
#include "sql/optimizer.hpp"
#include "sql/parse/counter_changes.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/pragma.hpp"
#include "sql/pragma_tables.hpp"
#include "sql/read/generate_series.hpp"
#include "sql/read/statement_snapshot.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/text/totals.hpp"
#include "sql/write/looking.hpp"
#include "sql/write/pieces.hpp"

namespace ddb::sql {
namespace {

constexpr int yield_steps = 10'000;  // of SQLite's machine: a millisecond or so

PrivateDb& configured(PrivateDb& db) {
  sqlite3_extended_result_codes(db.get(), 1);
  return db;
}

/// Names as parameters() has them: ":id", "@id", "$id", "?5".
size_t position_of(const Plan& plan, const std::string& name) {
  return static_cast<size_t>(std::ranges::find(plan.parameters, name) - plan.parameters.begin());
}

std::vector<Value> owned_row(const Query& query) {
  std::vector<Value> row;
  for (int i = 0; i < query.columns(); ++i) row.push_back(codec::to_owned(query.column(i)));
  return row;
}

/// What a copy of the value takes in memory.
size_t owned_bytes(const ValueView& value) {
  const auto* const text = std::get_if<std::string_view>(&value);
  const auto* const blob = std::get_if<codec::BlobView>(&value);
  return sizeof(Value) + (text != nullptr ? text->size() : blob != nullptr ? blob->bytes.size() : 0);
}

/// The same value, with its bytes in `arena`.
ValueView kept_in(std::pmr::memory_resource& arena, ValueView value) {
  BytesView* bytes = std::get_if<std::string_view>(&value);
  if (auto* const blob = std::get_if<codec::BlobView>(&value)) bytes = &blob->bytes;
  if (bytes == nullptr) return value;
  char* const copy = static_cast<char*>(arena.allocate(bytes->size() + 1, 1));  // an empty one needs an address, too
  *bytes = {copy, copy_to(copy, *bytes)};
  return value;
}

/// Holds the first rows of a query back, so that a conflict at its commit can still be met by repeating it.
class HeldBack final : public RowSink {
 public:
  HeldBack(RowSink& to, size_t rows_max) : to_{to}, rows_max_{rows_max} {}
  Result<void> columns(std::span<const ColumnInfo> columns) override {
    return std::exchange(has_columns_, true) ? Result<void>{} : to_.columns(columns);
  }
  Result<void> row(std::span<const ValueView> values) override {
    if (!flows_ && rows.size() < rows_max_) {
      std::ranges::transform(values, std::back_inserter(rows.emplace_back()), [](const ValueView& value) { return codec::to_owned(value); });
      return {};
    }
    if (!std::exchange(flows_, true)) on_flow();
    for (const std::vector<Value>& held : std::exchange(rows, {})) {
      std::vector<ValueView> views;
      std::ranges::transform(held, std::back_inserter(views), [](const Value& value) { return codec::to_view(value); });
      if (auto taken = to_.row(views); !taken) return taken;
    }
    return to_.row(values);
  }
  std::vector<std::vector<Value>> rows;
  std::function<void()> on_flow;  // before the first row is passed on

 private:
  RowSink& to_;
  const size_t rows_max_;
  bool has_columns_ = false;
  bool flows_ = false;
};

}  // namespace

struct Executor::Functions {
  static Executor& self(sqlite3_context* context) { return *static_cast<Executor*>(sqlite3_user_data(context)); }
  static void changes(sqlite3_context* context, int, sqlite3_value**) {
    const Executor& executor = self(context);
    const auto in_trigger = executor.total_before_ ? executor.stages_.changes_in_trigger() : std::nullopt;
    sqlite3_result_int64(context, in_trigger.value_or(executor.counters.changes));
  }
  static void total_changes(sqlite3_context* context, int, sqlite3_value**) {
    const Executor& executor = self(context);
    sqlite3_result_int64(context, executor.counters.total_changes + executor.changed_so_far());
  }
  static void keep(sqlite3_context* context, int count, sqlite3_value** values) {
    for (int i = 0; i < count; ++i) self(context).now_.kept.push_back(codec::to_owned(view_of(values[i])));
    sqlite3_result_int(context, 0);
  }
  static void encode(sqlite3_context* context, int count, sqlite3_value** values) {
    std::vector<ValueView> cells;
    std::transform(values, values + count, std::back_inserter(cells), [](sqlite3_value* one) { return view_of(one); });
    const Bytes row = codec::encode_row(0, cells);
    sqlite3_result_blob64(context, row.data(), row.size(), SQLITE_TRANSIENT);
  }
  static void set_counter(sqlite3_context* context, int, sqlite3_value** values) {
    Executor& executor = self(context);
    const auto* const name = reinterpret_cast<const char*>(sqlite3_value_text(values[0]));
    const Table* const table = name != nullptr ? executor.schema_->find_table(name) : nullptr;
    if (table == nullptr || !table->autoincrement) return;
    if (!executor.may(Right::update, table->id)) return sqlite3_result_error(context, "permission denied for table sqlite_sequence", -1);
    auto& wanted = executor.wanted_counters[table->id] = sqlite3_value_int64(values[1]);
    if (sqlite3_value_type(values[1]) == SQLITE_NULL) wanted.reset();
  }
  static void random(sqlite3_context* context, int, sqlite3_value**) {
    sqlite3_result_int64(context, self(context).random_.next());
  }
  static void last_insert_rowid(sqlite3_context* context, int, sqlite3_value**) {
    const Executor& executor = self(context);
    sqlite3_result_int64(context, executor.total_before_ ? executor.stages_.last_insert_rowid() : executor.counters.last_insert_rowid);
  }
};

Executor::Executor(env::Kv& kv, Catalog& catalog, const SessionOptions& options)
    : foreign_keys{options.foreign_keys},
      kv_{kv},
      catalog_{catalog},
      options_{options},
      checks_{configured(db_).get()},
      deferred_unique_{db_.get()},
      sequences_{db_.get(), catalog.row_ids(), random_},
      triggers_{db_.get()},
      stages_{db_.get(), catalog.row_ids(), catalog.rowid_floors(), sequences_.drawn(), checks_, deferred_unique_, triggers_, spill_, memory_guard_},
      temporary_{db_.get()},
      temporary_keys_{db_.get()},
      planner_{db_.get(), stages_, temporary_, triggers_, options} {
  const auto may_tell = [this](const Table& table, uint32_t column) { return this->may_tell(table, column); };
  checks_.tell_by(may_tell);
  deferred_unique_.tell_by(may_tell);
  spill_.yield = [this]() -> Result<void> {
    if (options_.yield) options_.yield();
    return is_running() && lock_limits.interrupted ? fail(Code::failed, "interrupted") : Result<void>{};
  };
  checks_.spill_by(spill_);
}

Result<std::shared_ptr<const ListRows>> Executor::sequences() {
  ListRows rows;
  const auto unseen = hidden();
  for (const auto& [id, table] : schema_->tables) {
    if (!table.autoincrement || (unseen && unseen->contains(to_lower(table.name)))) continue;
    const auto last = catalog_.row_ids().last(id);
    if (!last) return std::unexpected(last.error());
    const auto own = lowered.find(id);
    auto shown = own != lowered.end() && own->second.last == *last ? own->second.wanted : *last;
    if (const auto wanted = wanted_counters.find(id); wanted != wanted_counters.end()) shown = wanted->second;
    if (shown) rows.push_back({table.name, *shown});
  }
  return list_of(std::move(rows));
}

Executor::~Executor() { rollback(); }

Result<void> Executor::open() {
  // Deleted rows of a stage need no overwriting: the database is in memory.
  if (auto set = db_.run("PRAGMA secure_delete = OFF"); !set) return set;
  const auto add = [&](const char* name, void (*function)(sqlite3_context*, int, sqlite3_value**), int arguments = 0) {
    sqlite3_create_function_v2(db_.get(), name, arguments, SQLITE_UTF8, this, function, nullptr, nullptr, nullptr);
  };
  add("changes", Functions::changes);
  add("total_changes", Functions::total_changes);
  add("last_insert_rowid", Functions::last_insert_rowid);
  add("random", Functions::random);
  add(unquote(set_counter_function).c_str(), Functions::set_counter, 2);
  add(unquote(internal::keep_function).c_str(), Functions::keep, -1);
  add(unquote(internal::encode_function).c_str(), Functions::encode, -1);
  auto real = Query::prepare(db_.get(), "SELECT CAST(? AS REAL)", true);
  if (!real) return std::unexpected(real.error());
  real_ = *std::move(real);
  // These would show what sessions make of statements and tables: texts and names that are nobody's business.
  for (const char* module : {"sqlite_stmt", "dbstat"}) sqlite3_create_module_v2(db_.get(), module, nullptr, nullptr, nullptr);
  read_tables_.emplace(db_.get(), [this] { return hidden(); });
  optimizer_ = std::make_unique<Optimizer>(db_.get(), *read_tables_, temporary_, catalog_.statistics());
  DDB_ASSERT(register_list_table(db_.get(), "$sequence", "name, seq", [this] { return sequences(); }) == SQLITE_OK);
  DDB_ASSERT(register_list_table(db_.get(), std::string{TemporaryTriggers::schema_table}, "type TEXT, name TEXT, tbl_name TEXT, rootpage INT, sql TEXT",
                                 [this] { return temporary_schema(); }) == SQLITE_OK);
  read_tables_->provide_by(options_.provide_table);
  DDB_ASSERT(add_generate_series(db_.get()) == SQLITE_OK);
  if (auto added = add_pragma_tables(*this); !added) return added;
  read_tables_->yield_by([this]() -> Result<void> {
    if (options_.yield) options_.yield();
    return lock_limits.interrupted ? fail(Code::failed, "interrupted") : Result<void>{};
  });
  stages_.use_texts(options_.table_text);
  stages_.watch_by(options_.watcher);
  checks_.refer_by([this](ForeignKeyChecks::Lookup lookup) {
    if (txn_) txn_->reader().refer(lookup == ForeignKeyChecks::Lookup::by_row_key);
    const bool by_index = lookup == ForeignKeyChecks::Lookup::by_index;  // as FOR KEY SHARE, which leaves the entries unlocked
    read_tables_->lock_rows(by_index ? env::LockMode::key_share : env::LockMode::none);
    read_tables_->lock_several(by_index || locks_found_);
  });
  checks_.postpone_by([this](uint64_t child, bool begins) {
    const bool postpones = isolation == env::Isolation::read_committed && (draft_ ? !draft_->owns(child) : locks_all_);
    if (postpones) txn_->validate_reads(!begins && (validates_ || locks_all_));
    return postpones;
  });
  stages_.act_by([this] { return act_now(); });
  if (options_.temporary_keys) stages_.tell_temporary(temporary_keys_);
  if (options_.extend) {
    if (auto extended = options_.extend(db_.get()); !extended) return extended;
  }
  sqlite3_progress_handler(db_.get(), yield_steps, [](void* self) { return static_cast<Executor*>(self)->is_to_stop() ? 1 : 0; }, this);
  return {};
}

/// SQLite asks this every yield_steps.
bool Executor::is_to_stop() {
  constexpr size_t bytes_per_step = 32;  // a guess, which only decides how often memory is measured
  if (options_.yield) options_.yield();
  if (!is_running()) return false;
  const auto fits = memory_guard_.check(yield_steps * bytes_per_step);
  if (!fits) stopped_ = fits.error();
  return !fits || (nests_ && lock_limits.interrupted);
}

Result<void> Executor::begin(const env::Past& as_of, bool one_statement) {
  if (is_running() && txn_) return {};
  transaction_lost_ = false;
  if (role_ != everybody) {  // what an open transaction was allowed may have been taken away since (SE10)
    if (const auto known = rights(); !known) return std::unexpected(known.error());
  }
  if (txn_) return waits() ? Result<void>{} : catch_up();
  auto pin = catalog_.pin(migration);
  if (!pin) return std::unexpected(pin.error());
  if (as_of.at) {
    const auto then = as_of_schema(pin->schema(), as_of);
    if (auto installed = then ? install(*then) : std::unexpected(then.error()); !installed) return installed;
  } else if (auto installed = install(pin->schema()); !installed) {
    return installed;
  }
  txn_ = std::make_unique<Transaction>(named_ != nullptr ? *named_ : kv_, *std::move(pin), as_of, isolation, lock_limits, spill_);
  memory_guard_.begin_transaction();
  if (role_ != everybody) txn_->ask_before_going_on([this] { return still_permits(); });
  txn_->only_under(under_);
  txn_->mind([this](const InDoubtSchema& doubt) { return minds(doubt); });
  one_statement_ = one_statement;
  if (locks_all_) txn_->validate_reads(true);
  if (log_ != nullptr) txn_->trace(&log_->reads);
  read_tables_->use_reader(&txn_->reader(), as_of.at);
  stages_.use_transaction(&txn_->reader(), &txn_->buffer(), options_.transaction_bytes_max);
  if (auto begun = temporary_.begin(); !begun) {
    rollback();
    return begun;
  }
  return {};
}

Result<std::shared_ptr<const Schema>> Executor::as_of_schema(const std::shared_ptr<const Schema>& schema, const env::Past& as_of) {
  if (!as_of.at || as_of.newest) return schema;
  const auto known = rights();
  if (!known) return std::unexpected(known.error());
  return catalog_.with_dropped(schema, as_of.at, [&](uint64_t table) { return (*known)->everything() || (*known)->owns(table); });
}

Result<bool> Executor::lock_rows(std::span<const Bytes> keys, env::LockMode mode, bool waits) {
  if (is_running() ? renews_snapshot() : isolation == env::Isolation::read_committed) txn_->next_statement(false);
  const auto most = lock_limits.timeout;
  if (!waits) lock_limits.timeout = Duration{};
  if (!is_running()) lock_limits.interrupted = false;
  auto locked = txn_->reader().lock(keys, mode);
  lock_limits.timeout = most;
  if (locked) return true;
  name_key(locked.error());
  return locked.error().code == Code::busy && !waits ? Result<bool>{false} : std::unexpected(std::move(locked.error()));
}

/// SC6: a transaction that has not read yet uses the newest version. At read committed (P13) each statement does, unless a table that the
/// transaction has read or written has changed.
Result<void> Executor::catch_up() {
  const bool begins = txn_->is_untouched();
  const bool may = begins || (isolation == env::Isolation::read_committed && !txn_->only_reads());
  if (draft_ || !may || (schema_ == catalog_.schema(migration) && !txn_->is_outdated())) return {};
  auto pin = catalog_.pin(migration);
  if (!pin) return std::unexpected(pin.error());
  const auto schema = pin->schema();
  if (!begins) {
    const auto adopted = txn_->adopt(*std::move(pin));
    if (!adopted) return adopted.error().code == Code::conflict ? Result<void>{} : adopted;
    return install(schema);
  }
  if (auto installed = install(schema); !installed) return installed;
  txn_->start_over(*std::move(pin));
  return {};
}

/// SC12. If later statements read at the same timestamp, any definition may concern the transaction.
bool Executor::minds(const InDoubtSchema& doubt) const {
  const bool reads_on = !one_statement_ && isolation != env::Isolation::read_committed;
  return reads_on || is_nested() || calls_routine(running_) || triggers_.any() || doubt.concerns(running_);
}

Result<void> Executor::install(std::shared_ptr<const Schema> schema) {
  if (schema == schema_ && installed_) return {};
  if (!std::exchange(installed_, false) && schema_ != nullptr) {
    if (auto cleared = clear_main(); !cleared) return cleared;
  }
  const auto before = std::exchange(schema_, std::move(schema));  // what follows refers to the new one, even when it fails
  const auto fitted = temporary_.used() ? temporary_.triggers().fit(schema_) : Result<void>{};
  if (routines_ != nullptr) routines_->use_schema(db_.get(), *schema_);
  forget_plans();
  if (!fitted) return fitted;
  sequences_.use_schema(schema_.get());
  if (auto used = stages_.use_schema(planner_.schema()); !used) return used;
  if (auto used = read_tables_->use_schema(schema_); !used) return used;
  checks_.use_schema(planner_.schema());
  deferred_unique_.use_schema(*schema_);
  installed_ = true;
  return {};
}

/// Names may mean something else now.
void Executor::forget_plans() {
  planner_.use_schema(*schema_);
  actions_.clear();
  own_plans_.clear();
  triggers_.use_schema(planner_.schema(), temporary_.used(), stages_.uses_triggers());
}

/// The statements that are running refer to the transaction, so it lasts until the outermost one ends.
void Executor::rollback() {
  if (is_running()) transaction_lost_ = true;
  else end(false);
}

/// `keep`: what it did to temporary objects.
void Executor::end(bool keep) {
  defer_as({});
  at_savepoints_.clear();
  triggers_.forget_deferred();
  triggers_.parts(false).reset();
  if (triggers_.statement().parts != nullptr || triggers_.parts(true) != nullptr) triggers_.statement() = {};  // they refer to the buffer
  locks_all_ = repeats_ = hangs_on_rows_ = false;
  judged_ = {};
  if (!txn_) return;
  if (waits()) {
    const SqlError gone{{Code::failed, "the transaction of the query has ended", {}, {}}, "24000", std::nullopt};
    stop_waiting(&gone);
  }
  seen_ = seen();
  const Timestamp committed = txn_->seen();
  read_tables_->use_reader(nullptr);
  stages_.use_transaction(nullptr, nullptr, 0);
  checks_.end_transaction();
  temporary_keys_.end_transaction();
  deferred_unique_.end_transaction();
  defer_foreign_keys = false;
  if (draft_) catalog_.discard(*draft_, txn_->has_placed());
  txn_.reset();
  draft_.reset();
  optimizer_->end_transaction(keep);
  if (keep && !emptied_.empty()) catalog_.note_emptied(committed, emptied_);
  emptied_.clear();
  for (const std::string& name : std::exchange(numbers_set_, {}))
    if (keep) (void)catalog_.numbers().publish(name);  // or its next reader does it
  if (!temporary_.end(keep)) return;
  installed_ = false;
  temporary_keys_.forget();
}

/// Takes away what install() and the planner made in the connection's main schema, be it known to them or brought back by a
/// rollback.
Result<void> Executor::clear_main() {
  forget_plans();
  stages_.forget();
  read_tables_->forget_views();
  std::string drops;
  const auto objects = Query::prepare(db_.get(), "SELECT type, name FROM main.sqlite_schema WHERE type <> 'index' AND name NOT LIKE 'sqlite!_%' ESCAPE '!' AND name <> '$triggers'");
  if (!objects) return std::unexpected(objects.error());
  while (objects->step() == SQLITE_ROW) {
    drops += "DROP " + objects->text(0) + " IF EXISTS main." + quote_name(objects->text(1)) + ";";
  }
  objects->reset();
  return db_.run(drops);
}

void Executor::use_mechanisms(Mechanisms on) {
  read_tables_->mechanisms() = on;
  constexpr size_t few_rows_bytes = 512;
  spill_.bytes_max = on.has(Mechanism::write_in_memory) ? SpillPolicy{}.bytes_max : few_rows_bytes;
  checks_.spill_by(spill_);
  if (schema_) planner_.use_schema(*schema_);
}

Result<void> Executor::use_triggers(bool on) {
  if (stages_.uses_triggers() == on) return {};
  if (is_running() && !may_define_within())
    return fail(Code::refused, "a function cannot turn triggers on or off while the calling statement reads rows", "change the table by a statement of its own");
  stages_.use_triggers(on);
  installed_ = false;
  return txn_ ? install(schema_) : Result<void>{};
}

Result<void> Executor::change_savepoints(StatementKind kind, std::string_view name) {
  const AtSavepoint* const then = kind == StatementKind::rollback_to ? at_savepoints_.roll_back_to(name) : nullptr;
  if (kind == StatementKind::savepoint) at_savepoints_.set(name, {deferring(), triggers_.deferred(), temporary_.uses()});
  if (kind == StatementKind::rollback_to) triggers_.parts(true).reset();
  if (kind == StatementKind::rollback_to && !is_running()) triggers_.parts(false).reset();
  if (kind == StatementKind::release) at_savepoints_.release(name);
  if (then != nullptr) defer_as(then->deferring), triggers_.forget_deferred(then->deferred_triggers);
  if (is_writing_) return {};  // RT2: nothing changes before the savepoint ends
  leave_stage();
  if (kind == StatementKind::savepoint) return temporary_.savepoint(name);
  if (kind == StatementKind::release) return temporary_.release(name);
  std::erase_if(emptied_, [&](uint64_t table) {
    const auto at = schema_->tables.find(table);
    return at == schema_->tables.end() || !txn_->buffer().changes_stored(row_prefix(at->second));
  });
  return then != nullptr && then->temporary_uses == temporary_.uses() ? Result<void>{} : roll_back_temporary(name);
}

Result<void> Executor::roll_back_temporary(std::string_view name) {
  const auto version = [this] {
    const auto query = Query::prepare(db_.get(), "PRAGMA main.schema_version");
    return query && query->step() == SQLITE_ROW ? query->integer(0) : -1;
  };
  const int64_t before = version();
  const auto undone = temporary_.roll_back_to(name);
  if (!undone) return std::unexpected(undone.error());
  if (!*undone) return {};
  temporary_keys_.forget();
  if (is_running() && version() == before) return forget_plans(), Result<void>{};
  if (is_running() && now_.pins_schema) {
    transaction_lost_ = true;
    return fail(Code::refused, "a function cannot undo changes of temporary and other tables while the calling statement reads rows",
                "call it from a loop of PL/pgSQL: FOR r IN SELECT ... LOOP");
  }
  installed_ = false;
  return install(schema_);
}

Result<int64_t> Executor::number(std::string_view name, bool locks) {
  DatabaseNumbers numbers = catalog_.numbers();
  const auto value = numbers.get(name, txn_->reader(), locks && !txn_->only_reads(), one_statement_ && txn_->is_untouched());
  if (!value) return std::unexpected(value.error());
  if (!value->is_copied && !is_read_only()) (void)numbers.publish(name);
  return value->number;
}

SqlResult<void> Executor::set_number(std::string_view name, int64_t value) {
  if (txn_->only_reads()) return std::unexpected(only_reads());
  if (is_read_only()) return std::unexpected(read_only_session());
  if (auto set = catalog_.numbers().set(name, value, txn_->reader(), txn_->buffer()); !set) return std::unexpected(in_words(set.error()));
  numbers_set_.emplace(name);
  return {};
}

/// Nodes make a commit wait for the rows that it writes, but do not know which row an entry of an index belongs to.
SqlError Executor::unless_freed(SqlError error) {
  const Bytes& key = error.error.detail;
  if (error.error.code != Code::exists || txn_ || !is_entry_key(*schema_, key) || !begin()) return error;
  const auto absent = txn_->check_absent({key}, true);
  rollback();
  if (absent) return to_sql_error({Code::conflict, "another transaction has freed a unique value", {}, {}});
  return absent.error().code == Code::exists ? error : in_words(absent.error());
}

void Executor::lock_reads(env::LockMode mode) {
  next_locks_ = mode;
  if (isolation != env::Isolation::snapshot) return;
  isolation = env::Isolation::serializable;
  if (txn_) txn_->validate_reads(true);
}

void Executor::lock_all_reads() {
  hangs_on_rows_ = true;
  if (isolation != env::Isolation::read_committed) return lock_reads(env::LockMode::update);
  locks_all_ = true;
  if (txn_) txn_->validate_reads(true);
}

/// Foreign keys and UNIQUE.
Result<void> Executor::check_waiting() {
  return while_validating([&] {
    auto checked = checks_.check_deferred(0, find_parents(nullptr));
    if (checked) checked = temporary_keys_.check_deferred();
    return checked ? deferred_unique_.check() : checked;
  });
}

/// FK6.
Result<void> Executor::check_postponed() {
  if (!checks_.has_postponed()) return {};
  if (!is_running()) txn_->next_statement(false);
  const auto checked = while_validating([&] { return checks_.check_postponed(); });
  return checked ? checked : std::unexpected(read_tables_->take_error().value_or(checked.error()));
}

SqlResult<void> Executor::check_deferred() {
  if (!txn_) return {};
  const auto checked = check_waiting();
  if (checked) return {};
  return std::unexpected(in_words(read_tables_->take_error().value_or(checked.error())));
}

SqlResult<void> Executor::defer_constraints(bool defer) {
  no_deferring = !defer;
  checks_.defer(defer);
  temporary_keys_.defer(defer);
  deferred_unique_.defer_all(defer);
  const auto checked = defer || !txn_ ? SqlResult<void>{} : check_immediate();
  return checked && txn_ ? run_deferred_triggers(false) : checked;
}

SqlResult<void> Executor::defer_constraint(std::string_view constraint, bool defer) {
  if (!deferred_unique_.defer(constraint, defer) && defer) no_deferring = false, checks_.defer(true), temporary_keys_.defer(true);
  return txn_ ? check_immediate() : SqlResult<void>{};
}

SqlResult<void> Executor::check_immediate() {
  if (!no_deferring && !deferred_unique_.has_immediate()) return {};
  const auto checked = while_validating([&] {
    auto keys = no_deferring ? checks_.check_deferred() : Result<void>{};
    if (keys && no_deferring) keys = temporary_keys_.check_deferred();
    return keys ? deferred_unique_.check_immediate() : keys;
  });
  if (checked) return {};
  return std::unexpected(in_words(read_tables_->take_error().value_or(checked.error())));
}

SqlResult<void> Executor::commit(bool& still_open, const Draft::EditAccess& edit) {
  still_open = false;
  if (!txn_) return {};
  if (auto checked = check_waiting(); !checked) {
    const auto read_error = read_tables_->take_error();
    still_open = !read_error;
    if (read_error) rollback();
    return std::unexpected(in_words(read_error.value_or(checked.error())));
  }
  if (auto emptied = temporary_.empty_tables(); !emptied) return std::unexpected(to_sql_error(emptied.error()));
  if (edit) {
    open_draft();
    if (auto edits = draft_->edit_access(edit); !edits) return end(false), std::unexpected(to_sql_error(edits.error()));
  }
  if (auto forgotten = draft_ ? txn_->forget_rows_without_table(*schema_) : Result<void>{}; !forgotten)
    return end(false), std::unexpected(in_words(forgotten.error()));
  const bool defines = draft_ && (draft_->changes() || edit);
  if (auto unique = defines ? check_unfilled_indexes() : SqlResult<void>{}; !unique) {
    still_open = true;
    return unique;
  }
  if (auto unique = stages_.used_rowids().certify(*txn_, *schema_, kv_); !unique)
    return end(false), std::unexpected(in_words(unique.error()));
  if (defines) return commit_draft();
  auto committed = check_postponed();
  if (committed) committed = txn_->commit();
  end(committed.has_value());
  if (!committed) return std::unexpected(in_words(committed.error()));
  for (const Bytes& index : stages_.take_folds()) (void)fold_totals(kv_, index);  // or a later session does it
  return {};
}

void Executor::interrupt() {
  if (idle_) return;
  lock_limits.interrupted = true;
  // That would also fail the statements that clean up behind a nested one, until the outermost has ended.
  if (!nests_) sqlite3_interrupt(db_.get());
}

SqlResult<std::shared_ptr<Plan>> Executor::plan(std::string_view sql) {
  if (auto found = planner_.find(sql)) return found;
  return make_plan(parse_statement(sql));
}

SqlResult<std::shared_ptr<Plan>> Executor::make_plan(const ParsedStatement& s) {
  const bool needs_stage = s.head.kind != StatementKind::select && (is_writing_ || in_stage_) && is_nested() && !changes_shadow_table(s);
  if (auto may = needs_stage ? may_write_within() : SqlResult<void>{}; !may) return std::unexpected(may.error());
  if (auto may = permits(s); !may) return make_secured_plan(s, std::move(may.error()));
  const bool outer_joins = planner_.may_join_outer(s);
  read_tables_->expect_outer_joins(outer_joins);
  auto made = planner_.make(s);
  if (made) (*made)->outer_joins = outer_joins;
  if (made && options_.audit) note_audited(s, **made);
  return made;
}

SqlResult<Executor::Bound> Executor::bind(const Request& request) {
  if (auto found = planner_.find(request.sql)) return bind_plan(std::move(found), request.parameters);
  if (request.parsed != nullptr) return bind_parsed(*request.parsed, request.parameters);
  return bind_parsed(parse_statement(request.sql), request.parameters);
}

SqlResult<Executor::Bound> Executor::bind_parsed(const ParsedStatement& s, std::span<const Parameter> parameters) {
  if (parameters.empty()) {
    if (auto literals = bind_literals(s)) return *std::move(literals);
  }
  auto made = make_plan(s);
  if (!made) return std::unexpected(made.error());
  return bind_plan(*std::move(made), parameters);
}

/// An INSERT of literals shares its plan with all others of its form.
std::optional<Executor::Bound> Executor::bind_literals(const ParsedStatement& s) {
  auto lifted = lift_literals(s, [&](std::string_view text) {
    const ResetGuard guard{real_};
    real_.bind(1, text);
    real_.step();
    return std::get<double>(real_.column(0));
  });
  if (!lifted) return std::nullopt;
  auto shared = plan(lifted->text);
  if (!shared || !(*shared)->can_lift) return std::nullopt;  // the error, if it is one, names places in the user's text
  Bound bound{.plan = *std::move(shared), .values = {}, .runs = lifted->values.size() / lifted->columns, .owned = {}};
  bound.owned = std::move(lifted->values);
  bound.values.reserve(bound.owned.size());
  for (const Value& value : bound.owned) bound.values.push_back(codec::to_view(value));
  return bound;
}

SqlResult<Executor::Bound> Executor::bind_plan(std::shared_ptr<Plan> plan, std::span<const Parameter> parameters) const {
  auto values = bind_parameters(*plan, parameters);
  if (!values) return std::unexpected(values.error());
  const bool explains = log_ != nullptr || plan->kind == StatementKind::explain;
  // A read of the past must not wait for leaders, which a sample does.
  if (!plan->by_key) optimizer_->choose(*plan, {*values, explains, txn_->only_reads() ? nullptr : &lock_limits.interrupted});
  return Bound{.plan = std::move(plan), .values = *std::move(values), .runs = 1, .owned = {}};
}

SqlResult<std::vector<ValueView>> Executor::bind_parameters(const Plan& plan,
                                                            std::span<const Parameter> parameters) const {
  const auto refuse = [](std::string message) {
    return std::unexpected(SqlError{{Code::usage, std::move(message), {}, {}}, "07001", std::nullopt});
  };
  const size_t count = plan.parameters.size();
  std::vector<ValueView> values(count);
  if (parameters.size() == count && std::ranges::all_of(parameters, &std::string::empty, &Parameter::name)) {
    std::ranges::transform(parameters, values.begin(), [](const Parameter& one) { return codec::to_view(one.value); });
    return values;
  }
  std::vector<bool> given(count);
  size_t next = 0;
  for (const Parameter& parameter : parameters) {
    const size_t position = parameter.name.empty() ? next++ : position_of(plan, parameter.name);
    if (position >= count && parameter.name.empty()) {
      return refuse("the statement takes " + std::to_string(count) + " parameters, " +
                    std::to_string(parameters.size()) + " were given");
    }
    if (position >= count) return refuse("the statement has no parameter " + parameter.name);
    values[position] = codec::to_view(parameter.value);
    given[position] = true;
  }
  const auto missing = std::ranges::find(given, false);
  if (missing != given.end()) {
    const auto position = static_cast<size_t>(missing - given.begin());
    const std::string& name = plan.parameters[position];
    return refuse("no value for parameter " + (name.empty() ? "?" + std::to_string(position + 1) : name));
  }
  return values;
}

void Executor::bind_run(const Query& query, const Bound& bound, size_t run) const {
  if (bound.plan->variants) optimizer_->before_step(*bound.plan, query);
  const size_t width = bound.values.size() / bound.runs;
  const auto count = std::min(width, static_cast<size_t>(query.parameters()));
  for (size_t i = 0; i < count; ++i) query.bind(static_cast<int>(i) + 1, bound.values[run * width + i]);
}

SqlResult<Outcome> Executor::run(const Request& request, RowSink& sink, bool check_unique) {
  DDB_ASSERT(txn_ != nullptr);
  const uint64_t lasting = lasting_changes_;
  const size_t deferred = triggers_.deferred();
  const bool is_outermost = !is_running();
  auto outcome = is_outermost ? run_outermost(request, sink, check_unique) : run_nested(request, sink);
  if (stopped_ && !outcome) outcome = std::unexpected(to_sql_error(*stopped_));
  stopped_.reset();
  if (auto read = txn_ ? txn_->buffer().status() : Result<void>{}; !read) {
    outcome = std::unexpected(to_sql_error(read.error()));
    transaction_lost_ = true;
  }
  left_changes_ = lasting != lasting_changes_;
  if (!outcome) triggers_.forget_deferred(deferred);
  if (is_outermost && transaction_lost_) rollback();
  return outcome;
}

SqlResult<Outcome> Executor::run_outermost(const Request& request, RowSink& sink, bool check_unique) {
  const Restore running{running_, request.sql.empty() ? " " : request.sql};
  lock_limits.interrupted = false;
  now_.check_unique = check_unique;
  kept_changes_ = false;
  const bool commits_reads = isolation == env::Isolation::read_committed;
  if (commits_reads) txn_->next_statement(std::exchange(repeats_, false));
  locks_found_ = commits_reads || !one_statement_;
  read_tables_->lock_several(locks_found_);
  random_.forget();
  read_tables_->take_error();
  return run_planned(request, sink, check_unique);
}

SqlResult<Outcome> Executor::run_planned(const Request& request, RowSink& sink, bool check_unique) {
  if (request.parsed != nullptr && request.parsed->head.kind == StatementKind::pragma)
    return run_number_pragma(*request.parsed, *this, std::exchange(next_locks_, env::LockMode::none) != env::LockMode::none);
  auto bound = bind(request);
  if (!bound) return std::unexpected(bound.error());
  // SQLite forgets an interrupt that came during a wait for statistics.
  if (auto goes_on = bound->plan->variants ? unless_interrupted({}) : std::nullopt; !goes_on) return std::unexpected(goes_on.error());
  if (auto admitted = admits(*bound->plan); !admitted) return std::unexpected(admitted.error());
  if (role_ != everybody && judges) judged_ = {request.sql, rights_changes_};
  for (const std::string& table : bound->plan->audited) options_.audit(bound->plan->tag, table, nullptr);
  if (bound->plan->changes() && (bound->plan->temporary ? query_only : is_read_only())) {
    counters.changes = 0;
    return std::unexpected(read_only_session());
  }
  if (auto may = bound->plan->changes() ? permits_waivers(*bound->plan, request.sql) : SqlResult<void>{}; !may) return std::unexpected(may.error());
  if (auto may = is_nested() && bound->plan->changes() ? may_write_within() : SqlResult<void>{}; !may) return std::unexpected(may.error());
  const Plan& plan = *bound->plan;
  const Restore is_running{bound->plan->is_running, true};
  if (plan.calls || triggers_.any()) nests_ = true;
  read_tables_->reads_for_one_query(one_statement_ && !plan.changes() && !plan.calls && !is_nested());
  read_tables_->expect_outer_joins(bound->plan->outer_joins);
  read_tables_->expect_other_values(bound->plan->reads_temporary || bound->plan->temporary);
  const env::LockMode locks = std::exchange(next_locks_, env::LockMode::none);
  read_tables_->lock_rows(bound->plan->changes() ? env::LockMode::none : locks);
  const bool kept = plan.calls && plan.reads_temporary && !stages_.keep_temporary(true);  // a ROLLBACK TO would end its scan
  const ProgramTriggers::Parts* const parts = (is_nested() ? triggers_.statement().parts : triggers_.parts(false)).get();
  auto outcome = parts != nullptr && parts->with != nullptr ? run_part(*bound, locks, sink, check_unique, *parts) : run_bound(*bound, locks, sink, check_unique);
  if (kept) stages_.keep_temporary(false);
  read_tables_->lock_rows(env::LockMode::none);
  if (!waits() && !is_nested()) read_tables_->end_statement();
  if (!one_statement_) judged_ = {};
  return outcome;
}

SqlResult<Outcome> Executor::run_bound(const Bound& bound, env::LockMode locks, RowSink& sink, bool check_unique) {
  const Plan& plan = *bound.plan;
  if (plan.temporary) return change_temporary(bound);
  if (plan.changes()) return change_with_temporary_triggers(bound, check_unique);
  return plan.calls || triggers_.is_part(is_nested()) ? query_with_calls(bound, locks, sink) : query(bound, locks, sink);
}

/// SN3. A part that fails may be repeated by itself, so it leaves the held changes as it found them.
SqlResult<Outcome> Executor::run_part(const Bound& bound, env::LockMode locks, RowSink& sink, bool check_unique, const ProgramTriggers::Parts& parts) {
  const std::shared_ptr<WithParts> with = parts.with;  // the last part clears `parts`
  if (!with->snapshot) with->snapshot.emplace(txn_->buffer());
  with->has_later_change = parts.next == NextPart::change;
  const uint64_t held = with->held.size();
  if (held > 0 && !with->has_later_change && (bound.plan->temporary || !bound.plan->changes()))
    return std::unexpected(to_sql_error({Code::internal, "the foreign keys of an earlier part of WITH wait for a change that does not come", {}, {}}));
  const Restore part{now_.with, with.get()};
  auto outcome = run_bound(bound, locks, sink, check_unique);
  if (!outcome || !with->has_later_change) with->held.truncate(outcome ? 0 : held);
  return outcome;
}

/// What stopped a statement: whoever knows most about it says so.
SqlError Executor::failure() {
  const int code = sqlite3_extended_errcode(db_.get());
  Error error = sqlite_error(db_.get());
  const auto of_stage = stages_.take_error();
  const auto of_read = read_tables_->take_error();
  const auto of_sequence = sequences_.take_error();
  // SQLite may have rolled back its own transaction, which has the changes of temporary tables.
  if ((code == SQLITE_NOMEM || code == SQLITE_FULL) && temporary_.used() && sqlite3_get_autocommit(db_.get()) != 0) transaction_lost_ = true;
  if (code == SQLITE_NOMEM) error = out_of_memory("a value").error();
  if (code == SQLITE_FULL) error.hint = "name a directory with room for temporary files in TMPDIR";
  if (stopped_) return to_sql_error(*std::exchange(stopped_, std::nullopt));
  if (now_.raised) return *std::exchange(now_.raised, std::nullopt);
  if (of_stage) return in_words(*of_stage);
  if (of_sequence) return in_words(*of_sequence);
  if (of_read) return in_words(*of_read);
  error.message = strip_stage_names(without_check_guard(std::move(error.message)));
  return to_sql_error(std::move(error), code);
}

/// It does not pause, because functions need a running statement. If it fails, it undoes what they have written.
SqlResult<Outcome> Executor::query_with_calls(const Bound& whole, env::LockMode locks, RowSink& sink) {
  if (const auto pausing = waiting_ ? waiting_->rows.lock() : nullptr) pausing->take_all();
  const Restore checks{now_.check_unique, true};
  const auto schema = schema_;
  const WriteBuffer::Mark mark = txn_->buffer().mark();
  HeldBack held{sink, whole.plan->behind.contains(once_mark) ? 100'000U : 100U};
  held.on_flow = [this] { now_.marked->may_stop = false; };
  SqlResult<Outcome> outcome;
  auto stepped = step_with_calls({whole.plan, whole.values, 1, {}}, [&](const Bound& bound) -> SqlResult<void> {
    const WriteBuffer::Past::View view{now_.with != nullptr ? &*now_.with->snapshot : nullptr};
    held.rows.clear();
    outcome = query(bound, locks, held);
    return outcome ? SqlResult<void>{} : std::unexpected(outcome.error());
  });
  if (stepped && triggers_.is_part(is_nested())) {  // of a WITH, whose changes have left their AFTER triggers
    triggers_.begin_part(is_nested());
    stepped = end_triggers();
  }
  if (!stepped) outcome = std::unexpected(stepped.error());
  if (outcome) outcome->rows = std::move(held.rows);
  else txn_->buffer().undo_to(mark);
  if (!txn_->has_savepoints() && !is_nested()) txn_->buffer().forget_marks();
  return outcome;
}

SqlResult<Outcome> Executor::query(const Bound& bound, env::LockMode locks, RowSink& sink) {
  const Plan& plan = *bound.plan;
  auto totals = by_totals(bound);
  if (!totals) return std::unexpected(totals.error());
  const Query& rows = *totals != nullptr ? **totals : plan.main;
  Outcome outcome;
  outcome.result.kind = plan.kind;
  outcome.result.tag = plan.tag;
  outcome.result.last_insert_rowid = counters.last_insert_rowid;
  if (!plan.columns.empty()) {
    if (auto taken = sink.columns(plan.columns); !taken) return std::unexpected(to_sql_error(taken.error()));
  }
  // Cursors know how to lock, to read the past, to tell their route and to pause.
  const bool plain = plan.by_key && locks == env::LockMode::none && !txn_->only_reads() && log_ == nullptr && (!waiting_ || one_statement_);
  if (const auto key = plain ? plan.by_key->key(bound.values) : std::nullopt) {
    const auto given = query_by_key(*plan.by_key, *key, sink);
    if (!given) return std::unexpected(given.error());
    outcome.result.rows = *given;
    return outcome;
  }
  const auto reset = [](const Query* query) { query->reset(); };
  std::unique_ptr<const Query, decltype(reset)> guard{&rows, reset};
  bind_run(rows, bound, 0);
  const auto pausing = waiting_ && *totals == nullptr && !plan.calls ? waiting_->rows.lock() : nullptr;
  if (plan.first) read_tables_->read_first(first_read(bound));
  const auto ended = give_rows(rows, sink, outcome.result.rows, pausing.get());
  if (plan.first) read_tables_->read_first(std::nullopt);
  if (ended && !*ended) {
    (void)guard.release();
    waiting_->plan = bound.plan;
    waiting_->sql = judged_.sql;
    waiting_->judged_at = judged_.at;
    idle_ = true;
    return outcome;
  }
  if (!ended) return std::unexpected(ended.error());
  if (plan.totals) plan.totals->forget();
  return outcome;
}

/// True: there are no more. False: `pausing` has enough.
SqlResult<bool> Executor::give_rows(const Query& query, RowSink& sink, uint64_t& given, PausingRows* pausing) {
  std::vector<ValueView> row(static_cast<size_t>(query.columns()));
  for (;;) {
    const int rc = query.step();
    if (rc == SQLITE_DONE) return true;
    if (rc != SQLITE_ROW) return std::unexpected(failure());
    size_t bytes = 0;
    for (size_t i = 0; i < row.size(); ++i) bytes += owned_bytes(row[i] = query.column(static_cast<int>(i)));
    if (auto fits = memory_guard_.check(bytes); !fits) return std::unexpected(to_sql_error(fits.error()));
    if (auto taken = sink.row(row); !taken) return std::unexpected(to_sql_error(taken.error()));
    ++given;
    if (pausing != nullptr && pausing->full()) return false;
  }
}

std::optional<FirstRead> Executor::first_read(const Bound& bound) {
  const auto& [rows, constants] = *bound.plan->first;
  const ResetGuard guard{constants};
  bind_run(constants, bound, 0);
  auto selection = constants.step() == SQLITE_ROW ? rows.selection(constants) : std::nullopt;
  return selection ? std::optional{FirstRead{rows.table, *std::move(selection)}} : std::nullopt;
}

/// Has the ranges add up what a statement asks for; nullptr: it needs the rows themselves.
SqlResult<const Query*> Executor::by_totals(const Bound& bound) {
  TotalsQuery* const totals = bound.plan->skips_totals ? nullptr : bound.plan->totals.get();
  auto read = totals == nullptr ? std::nullopt : totals->start([&](const Query& query) { bind_run(query, bound, 0); });
  if (!read) return nullptr;
  bind_run(totals->probe(), bound, 0);
  read_tables_->read_totals(&*read);
  const auto probed = step_to_end(totals->probe(), nullptr);
  read_tables_->read_totals(nullptr);
  if (!probed) return std::unexpected(probed.error());
  const auto taken = totals->take(*std::move(read));
  if (!taken) return std::unexpected(to_sql_error(taken.error()));
  return *taken ? &totals->merge() : nullptr;
}

/// Rows that the running statement has changed, and its triggers, as far as they are over. Those paged in are SQLite's changes, but not the
/// user's.
int64_t Executor::changed_so_far() const {
  return total_before_ ? sqlite3_total_changes64(db_.get()) - *total_before_ - stages_.paged_rows() : 0;
}

/// As SQLite has them. A statement that it refuses counts what its triggers have done, and what it had inserted itself was inserted last; one
/// that is refused behind has inserted nothing.
void Executor::count(const SqlResult<int64_t>& changed, const SqlResult<void>& finished) {
  const bool done = (changed || kept_changes_) && finished;
  const Error* const error = !changed ? &changed.error().error : !finished ? &finished.error().error : nullptr;
  const bool again = error != nullptr && worth_restarting(*error);
  if (!again && finished) counters.last_insert_rowid = stages_.last_insert_rowid();
  if (!again) counters.total_changes += changed_so_far() - (done ? 0 : changed.value_or(kept_rows_));
  counters.changes = done ? changed.value_or(kept_rows_) : 0;
  total_before_.reset();
}

SqlResult<Outcome> Executor::change(const Bound& bound, bool check_unique) {
  if (txn_->only_reads()) return std::unexpected(only_reads());
  if (const uint64_t table = bound.plan->table; table != 0) {  // before it locks a row that a TRUNCATE would wait for
    OpenWriters& writers = catalog_.open_writers();
    if (auto passed = txn_->pass_gate(writers, table); !passed) return std::unexpected(in_words(passed.error()));
    writers.add(txn_->writer(), static_cast<uint32_t>(lock_limits.session), table, !one_statement_);
  }
  WriteBuffer& buffer = txn_->buffer();
  const WriteBuffer::Mark mark = buffer.mark();
  Outcome outcome;
  outcome.columns = bound.plan->columns;
  const Restore returning{now_.returning, &outcome};
  now_.returned_bytes = 0;
  std::optional<ForeignKeyChecks::Suspended> of_caller;
  if (is_nested()) of_caller.emplace(checks_), stages_.forget_absent();
  else stages_.begin_statement(!one_statement_);
  const auto schema = bound.plan->calls || triggers_.any() ? schema_ : nullptr;  // a program may replace it
  kept_rows_ = 0;
  total_before_ = sqlite3_total_changes64(db_.get()) - stages_.paged_rows();
  sqlite3_set_last_insert_rowid(db_.get(), counters.last_insert_rowid);
  const PassTold told{options_.triggers_run};
  if (!now_.is_nested) wanted_counters.clear();
  const auto begun = begin_triggers(*bound.plan);
  const auto changed = begun ? change_in_snapshot(bound, outcome.rows) : std::unexpected(begun.error());
  const bool keeps = changed || kept_changes_;
  auto finished = keeps && now_.with != nullptr ? release_held_keys() : SqlResult<void>{};
  if (keeps && finished) finished = finish_change(mark, check_unique);
  if (keeps && finished) finished = end_triggers();
  if (triggers_.any()) triggers_.statement() = {};
  if (!changed && !kept_changes_) checks_.abandon_statement();
  if (!changed && !finished) kept_changes_ = false;
  const auto rows_changed = static_cast<uint64_t>(std::max(changed_so_far(), changed.value_or(0)));  // with triggers and cascades
  count(changed, finished);
  if (!keeps || !finished) buffer.undo_to(mark);
  if (!txn_->has_savepoints() && !is_nested()) buffer.forget_marks();
  for (const uint64_t table : stages_.take_written()) {
    if (transaction_lost_) break;
    txn_->touch(table);
    if (table != bound.plan->table) catalog_.open_writers().add(txn_->writer(), static_cast<uint32_t>(lock_limits.session), table, !one_statement_);
    optimizer_->note_changes(table, rows_changed);
  }
  rows_since_ |= draft_ != nullptr;
  if (draft_ && changed && finished && !is_nested() && now_.with == nullptr) {  // a snapshot cannot hide rows that are in the store
    if (auto placed = place_own(); !placed) return std::unexpected(placed.error());
  }

  if (!finished) return std::unexpected(finished.error());  // of what ON CONFLICT FAIL has kept, too
  if (!changed) return std::unexpected(changed.error());
  const Plan& plan = *bound.plan;
  if (plan.empties && *changed > 0 && schema_->tables.contains(plan.table) && !made(schema_->tables.at(plan.table)) && std::ranges::count(emptied_, plan.table) == 0)
    emptied_.push_back(plan.table);
  outcome.result = {plan.kind, plan.tag, outcome.result.rows + outcome.rows.size(), counters.changes, counters.last_insert_rowid};
  for (std::vector<Value>& row : outcome.rows) row.resize(plan.columns.size());
  return outcome;
}

/// SN1 to SN3.
SqlResult<int64_t> Executor::change_in_snapshot(const Bound& bound, std::vector<std::vector<Value>>& rows) {
  const Plan& plan = *bound.plan;
  WithParts* const with = now_.with;
  const Restore defers{now_.defers_actions, now_.defers_actions || plan.has_snapshot};
  if (with == nullptr && !plan.reads_own_table) return change_rows(bound, rows);
  std::optional<WriteBuffer::Past> own;
  const Restore snapshot{now_.snapshot, !plan.has_snapshot ? nullptr : with != nullptr ? &*with->snapshot : &own.emplace(txn_->buffer())};
  const SnapshotReads reads{*read_tables_, now_.snapshot};
  if (with != nullptr && (with->has_later_change || with->held.size() > 0)) checks_.hold_in(&with->held);
  auto changed = change_rows(bound, rows);
  checks_.hold_in(nullptr);
  return changed;
}

/// SN3: the last change of a WITH takes on the foreign keys of all its parts.
SqlResult<void> Executor::release_held_keys() {
  if (now_.with->has_later_change || now_.with->held.size() == 0) return {};
  const auto caught_up = checks_.catch_up(now_.with->held);
  if (caught_up) return {};
  checks_.abandon_statement();
  return std::unexpected(in_words(caught_up.error()));
}

/// Foreign keys, rowids and unique keys of a change that has run.
SqlResult<void> Executor::finish_change(const WriteBuffer::Mark& mark, bool check_unique) {
  const auto run = [&](const ForeignKeyChecks::Change& change) { return run_action(change); };
  const bool defer = defer_foreign_keys || options_.unique_check == UniqueCheck::at_commit;
  auto done = foreign_keys ? while_validating([&] { return checks_.end_statement(run, defer, find_parents(check_unique ? &mark : nullptr)); }) : Result<void>{};
  if (!done) {
    const auto of_read = read_tables_->take_error();
    checks_.abandon_statement();
    if (now_.raised) return std::unexpected(*std::exchange(now_.raised, std::nullopt));
    return std::unexpected(in_words(of_read.value_or(done.error())));
  }
  if (auto checked = now_.within_change ? SqlResult<void>{} : check_immediate(); !checked) return checked;
  done = stages_.end_statement();
  if (!done) return std::unexpected(to_sql_error(done.error()));
  if (auto clash = txn_->buffer().take_clash()) {
    return std::unexpected(in_words({Code::exists, "the key exists", {}, *std::move(clash)}));
  }
  done = stages_.lock_freed();
  const auto check = [this](std::vector<Bytes> keys) { return txn_->check_absent(to_look_up(std::move(keys)), true); };
  if (done && check_unique && txn_->buffer().has_spilled()) done = txn_->buffer().check_spilled(mark, false, check);
  if (done && check_unique) done = check(txn_->buffer().unchecked_since(mark));
  if (!done) return std::unexpected(in_words(done.error()));
  return {};
}

/// Of keys that the statement has inserted, those that nobody has looked up yet.
std::vector<Bytes> Executor::to_look_up(std::vector<Bytes> unchecked) {
  std::vector<Bytes> keys;
  for (Bytes& key : unchecked) {
    if (stages_.known_absent(key)) {
      txn_->buffer().set_checked(key);
    } else if (!stages_.drawn(key)) {
      keys.push_back(std::move(key));
    }
  }
  return keys;
}

/// K18. The keys that were inserted since `mark` are checked along, unless rows have to be locked before them (K5). Null: none are.
ForeignKeyChecks::FindParents Executor::find_parents(const WriteBuffer::Mark* mark) {
  return [this, mark](std::vector<Bytes> rows, std::vector<Bytes> entries) -> Result<bool> {
    if (!read_tables_->mechanisms().has(Mechanism::batch_checks)) return false;
    auto inserted = mark != nullptr && !stages_.has_freed() ? to_look_up(txn_->buffer().unchecked_since(*mark)) : std::vector<Bytes>{};
    return txn_->check_together(std::move(rows), std::move(entries), std::move(inserted));
  };
}

/// Nobody asks whether the user may do it: it is what the table's owner has asked for. `within`: a statement runs, and the stage has other
/// rows, too; else all that is paged in is to be changed.
Result<std::shared_ptr<Plan>> Executor::plan_action(const ForeignKeyChecks::Change& change, bool within) {
  constexpr size_t actions_max = 256;
  const std::string where = " WHERE " + change.where;
  const std::string text = std::to_string(within ? change.depth : 0) + " " + std::to_string(change.child.id) + " " + change.set + where;
  if (const auto known = actions_.find(text); known != actions_.end()) return known->second;
  // The column's own ON CONFLICT IGNORE would leave a row as it is, without its parent.
  const std::string stage = quote_name(stage_name(change.child.name));
  const std::string verb = change.set.empty() ? "DELETE FROM " + stage : "UPDATE OR ABORT " + stage + " SET " + change.set;
  auto load = Query::prepare(db_.get(), load_rows(change.child, change.where), true);
  auto main = Query::prepare(db_.get(), within ? verb + where : verb, true);
  if (!load || !main) return std::unexpected((load ? main : load).error());
  auto plan = std::make_shared<Plan>();
  plan->kind = change.set.empty() ? StatementKind::erase : StatementKind::update;
  plan->main = *std::move(main);
  plan->load = *std::move(load);
  plan->table = change.child.id;
  plan->in_pieces = change.set.empty() && planner_.schema().triggers_of(change.child.name).empty();
  if (!within && actions_.size() > actions_max) actions_.clear();
  actions_.emplace(text, plan);
  return plan;
}

/// Behind the user's statement.
Result<void> Executor::run_action(const ForeignKeyChecks::Change& change) {
  if (auto ready = stages_.prepare(change.child.name, false); !ready) return ready;
  if (triggers_.of(change.child.name, false) != nullptr) return run_action_with_programs(change);
  auto plan = plan_action(change, false);
  if (!plan) return std::unexpected(plan.error());
  const Bound bound{.plan = *std::move(plan), .values = {change.parameters.begin(), change.parameters.end()}, .runs = 1, .owned = {}};
  std::vector<std::vector<Value>> rows;
  const auto changed = on_stage(bound, rows);
  return changed ? Result<void>{} : std::unexpected(changed.error().error);
}

Result<void> Executor::run_action_with_programs(const ForeignKeyChecks::Change& change) {
  const std::string table = "main." + quote_name(change.child.name);
  const std::string verb = change.set.empty() ? "DELETE FROM " + table : "UPDATE OR ABORT " + table + " SET " + change.set;
  const auto changed = [&]() -> SqlResult<int64_t> {
    auto plan = plan_own(verb + " WHERE " + change.where, true);
    if (!plan) return std::unexpected(plan.error());
    const Bound bound{.plan = *std::move(plan), .values = {change.parameters.begin(), change.parameters.end()}, .runs = 1, .owned = {}};
    const Restore is_running{bound.plan->is_running, true}, rests{now_.rests, false};
    const auto schema = schema_;  // a program may replace it, once the children are found
    const bool pins = std::exchange(now_.pins_schema, true);
    const auto begun = begin_triggers(*bound.plan);
    now_.pins_schema = pins;
    std::vector<std::vector<Value>> rows;
    return begun ? change_rows(bound, rows) : std::unexpected(begun.error());
  }();
  if (changed) return {};
  now_.raised = changed.error();
  return std::unexpected(changed.error().error);
}

/// Between two rows of it, or of another action.
Result<void> Executor::run_within(const ForeignKeyChecks::Change& change) {
  auto plan = plan_action(change, true);
  if (!plan) return std::unexpected(plan.error());
  const Bound bound{.plan = *std::move(plan), .values = {change.parameters.begin(), change.parameters.end()}, .runs = 1, .owned = {}};
  const Stages::Pass pass = stages_.set_pass(Stages::Pass::paging);
  auto done = change.loaded ? SqlResult<void>{} : load(bound);
  stages_.set_pass(Stages::Pass::real);
  if (done) {
    bind_run(bound.plan->main, bound, 0);
    done = step_to_end(bound.plan->main, nullptr);
  }
  stages_.set_pass(pass);
  return done ? Result<void>{} : std::unexpected(done.error().error);
}

Result<void> Executor::act_now() {
  if (now_.defers_actions) return {};
  const bool defer = defer_foreign_keys || options_.unique_check == UniqueCheck::at_commit;
  return while_validating(
      [&] { return checks_.act_now([this](const ForeignKeyChecks::Change& change) { return run_within(change); }, defer); });
}

/// Of the rows that a DELETE has paged in.
SqlResult<void> Executor::fetch_children() {
  const auto load = [this](const Table& child, const std::string& where, bool go) -> Result<void> {
    stages_.expect_deletes(go);
    const auto query = Query::prepare(db_.get(), load_rows(child, where));
    return query ? query->run() : std::unexpected(query.error());
  };
  const auto fetched = while_validating([&] { return checks_.fetch_children(load); });
  stages_.expect_deletes(false);
  if (fetched) return {};
  const auto of_stage = stages_.take_error();
  const auto of_read = read_tables_->take_error();
  return std::unexpected(in_words(of_stage.value_or(of_read.value_or(fetched.error()))));
}

/// On the stages, in one run or some; how many rows it changed.
SqlResult<int64_t> Executor::on_stage(const Bound& bound, std::vector<std::vector<Value>>& rows) {
  if (bound.plan->source) return row_by_row(bound, rows);
  int64_t changed = 0;
  stages_.forget_noted();
  const bool at_once = foreign_keys && bound.plan->table != 0 && checks_.acts_at_once(bound.plan->table);
  const Restore defers{now_.defers_actions, now_.defers_actions || (at_once && has_programs_below(bound.plan->table))};
  const Restore writing{is_writing_, true}, rests{now_.rests, false};
  const bool follows = at_once && !now_.defers_actions;
  const bool by_keys = bound.plan->plain_erase && stages_.note_keys(bound.plan->table, foreign_keys);
  if (bound.plan->in_pieces && !follows && !by_keys) stages_.page_at_most(piece_rows);
  do {
    if (auto begun = stages_.begin_run(bound.plan->claims, foreign_keys); !begun) {
      return std::unexpected(to_sql_error(begun.error()));
    }
    const auto passed = passes(bound, follows, rows, changed);
    transaction_lost_ |= stages_.end_run();
    checks_.forget_children();
    if (passed) continue;
    stages_.forget_noted();
    kept_changes_ = kept_changes_ && !transaction_lost_;
    kept_rows_ = changed;
    return std::unexpected(passed.error());
  } while (stages_.has_noted());
  stages_.forget_noted();
  return changed;
}

/// The stage is faster, but holds all rows in memory. Whether they fit is known before the first one changes.
SqlResult<int64_t> Executor::on_stage_if_fits(const Bound& bound, std::vector<std::vector<Value>>& rows) {
  const bool in_memory = read_tables_->mechanisms().has(Mechanism::write_in_memory);
  stages_.limit_memory(in_memory ? std::max(piece_bytes, MemoryBudget::of_process().available() / 4) : spill_.bytes_max);
  auto changed = on_stage(bound, rows);
  stages_.limit_memory(SIZE_MAX);
  if (!stages_.take_outgrown() || transaction_lost_) return changed;
  random_.repeat();  // numbers that the dry pass has drawn from sequences are not lost
  const Table& table = planner_.schema().tables.at(bound.plan->table);
  const ParsedStatement s = parse_statement(bound.plan->large_text);
  auto change = RowChange::of(s, RowChange::Target::table, &table, db_.get());
  if (!change) return on_stage(bound, rows);
  // Unique keys and triggers show the order of the rows, which on the stage is that of their identity.
  if (change->event != Event::insert && s.head.dml.order_limit.empty())
    for (size_t i = 1; i <= change->identity.size(); ++i) change->source += (i == 1 ? " ORDER BY " : ", ") + std::to_string(i);
  if (options_.triggers_run) options_.triggers_run(TriggerPass::changes);
  return change_each_row(bound, *change, rows);
}

/// The end of a run on the stage would end a scan of a temporary table, so the source is read first.
SqlResult<int64_t> Executor::insert_from_temporary(const Query& source, Bound piece, std::vector<std::vector<Value>>& rows) {
  SpillQueue waiting{MemoryUse::transaction};
  int rc = source.step();
  for (; rc == SQLITE_ROW; rc = source.step())
    if (auto pushed = waiting.push_row(owned_row(source)); !pushed) return std::unexpected(to_sql_error(pushed.error()));
  if (rc != SQLITE_DONE) return std::unexpected(failure());
  int64_t changed = 0;
  while (!waiting.empty()) {
    const auto next = waiting.pop_rows(piece_rows);
    if (!next) return std::unexpected(to_sql_error(next.error()));
    piece.runs = next->size();
    piece.values.clear();
    for (const std::vector<Value>& row : *next)
      for (const Value& value : row) piece.values.push_back(codec::to_view(value));
    const auto inserted = change_rows(piece, rows);
    if (!inserted) return kept_rows_ += changed, inserted;
    changed += *inserted;
  }
  return changed;
}

/// INSERT from a query that does not see what is inserted.
SqlResult<int64_t> Executor::row_by_row(const Bound& bound, std::vector<std::vector<Value>>& rows) {
  const Query& source = bound.plan->source;
  auto into = plan(bound.plan->row_text);
  if (!into) return std::unexpected(into.error());
  const ResetGuard guard{source};
  bind_run(source, bound, 0);
  int64_t changed = 0;
  Bound piece{.plan = *std::move(into), .values = {}, .runs = 0, .owned = {}};
  if (bound.plan->reads_temporary) return insert_from_temporary(source, std::move(piece), rows);
  const int columns = source.columns();
  Bytes last_placed;
  for (int rc = SQLITE_ROW; rc == SQLITE_ROW;) {
    piece.runs = 0;
    piece.values.clear();
    std::pmr::monotonic_buffer_resource arena;
    for (size_t bytes = 0; piece.runs < piece_rows && bytes < piece_bytes && (rc = source.step()) == SQLITE_ROW; ++piece.runs) {
      for (int i = 0; i < columns; ++i) bytes += owned_bytes(piece.values.emplace_back(kept_in(arena, source.column(i))));
    }
    if (rc != SQLITE_ROW && rc != SQLITE_DONE) {
      kept_rows_ = changed;
      SqlError error = failure();
      // The statement cannot be repeated by itself: its first rows are stored.
      if (fills_new_table && txn_->has_placed() && worth_restarting(error.error)) transaction_lost_ = true;
      return std::unexpected(std::move(error));
    }
    if (piece.runs == 0) break;
    const auto inserted = change_rows(piece, rows);
    if (!inserted) kept_rows_ += changed;
    if (!inserted) return inserted;
    changed += *inserted;
    if (auto placed = fills_new_table ? txn_->stream_own(last_placed) : Result<void>{}; !placed) {
      transaction_lost_ = true;
      return std::unexpected(in_words(placed.error()));
    }
  }
  return changed;
}

/// The next piece of an UPDATE or DELETE. Rows that need no stage to be deleted count in `changed` at once.
SqlResult<void> Executor::load_noted(const Plan& plan, int64_t& changed) {
  const auto erased = stages_.page_noted(piece_rows, plan.plain_erase);
  if (!erased) return std::unexpected(in_words(erased.error()));
  changed += static_cast<int64_t>(*erased);
  return take_turns(*erased);
}

/// What an UPDATE or DELETE will change, or the first piece of it.
SqlResult<void> Executor::load(const Bound& bound) {
  const Plan& plan = *bound.plan;
  const env::LockMode mode = plan.lock_mode();
  bind_run(plan.load, bound, 0);
  read_tables_->reads_for_update(plan.table, mode);
  stages_.lock_found(locks_found_ ? mode : env::LockMode::none);
  stages_.load_as_of(now_.with != nullptr ? now_.snapshot : nullptr);
  const auto loaded = step_to_end(plan.load, nullptr);
  stages_.load_as_of(nullptr);
  read_tables_->reads_for_update(0);
  if (!loaded || !locks_found_) return loaded;
  const auto locked = stages_.lock_now();
  return locked ? SqlResult<void>{} : std::unexpected(in_words(locked.error()));
}

/// `follows`: children follow the rows at once.
SqlResult<void> Executor::passes(const Bound& bound, bool follows, std::vector<std::vector<Value>>& rows, int64_t& changed) {
  const Plan& plan = *bound.plan;
  if (plan.load) {
    const bool deletes = follows && plan.kind == StatementKind::erase;
    stages_.set_pass(Stages::Pass::paging);
    stages_.expect_deletes(deletes);
    const auto loaded = stages_.has_noted() ? load_noted(plan, changed) : load(bound);
    stages_.expect_deletes(false);
    if (!loaded) return loaded;
    if (auto fetched = deletes ? fetch_children() : SqlResult<void>{}; !fetched) return fetched;
  }
  read_tables_->expect_other_values(true);
  stages_.lock_claims(plan.only_ignores ? env::LockMode::key_share : env::LockMode::no_key_update, locks_found_);
  if (plan.claims && !plan.on_view && plan.kind == StatementKind::insert) {
    if (auto loaded = load_all(plan.table); !loaded) return loaded;
    random_.record();
    const bool checks_now = foreign_keys && !defer_foreign_keys && options_.unique_check != UniqueCheck::at_commit;
    // A statement that commits by itself may guess: its locks end with it, and it is repeated after a conflict.
    if (checks_now && read_tables_->mechanisms().has(Mechanism::batch_checks))
      stages_.expect_parents(one_statement_ ? plan.maybe_proposed : plan.proposed);
    stages_.set_pass(Stages::Pass::dry);
    if (options_.triggers_run) options_.triggers_run(TriggerPass::looks);
    for (size_t run = 0; run < bound.runs; ++run) {
      bind_run(plan.main, bound, run);
      auto collected = step_to_end(plan.main, nullptr);
      if (!collected && collected.error().error.message == not_while_looking) break;
      if (!collected) return collected;
    }
    if (auto resolved = stages_.resolve_claims(); !resolved) {
      return std::unexpected(in_words(resolved.error()));
    }
    random_.repeat();  // the rows whose claims were resolved
  }
  stages_.limit_memory(SIZE_MAX);  // once a row has changed, on_stage_if_fits() cannot begin anew
  stages_.set_pass(Stages::Pass::real);
  if (options_.triggers_run) options_.triggers_run(TriggerPass::changes);
  for (size_t run = 0; run < bound.runs; ++run) {
    const int64_t before = changed;
    stages_.begin_row(plan.one_row);
    bind_run(plan.main, bound, run);
    const auto ran = step_to_end(plan.main, plan.columns.empty() ? nullptr : &rows);
    const int error = sqlite3_extended_errcode(db_.get());
    const bool constraint = (error & 0xff) == SQLITE_CONSTRAINT && error != SQLITE_CONSTRAINT_DATATYPE;
    changed += sqlite3_changes64(db_.get());
    // Only ON CONFLICT FAIL leaves changes behind: all else takes the failed run's back, and their count with them. What triggers did
    // before it is not counted.
    const bool fails = plan.on_conflict == OnConflict::fail && error != SQLITE_CONSTRAINT_TRIGGER;
    if (!ran) kept_changes_ = constraint && bound.runs == 1 && (changed > before || fails);
    if (!ran) return ran;
  }
  return {};
}

/// Appends the query's row. If these are the rows of RETURNING, they spill when they are many.
Result<void> Executor::keep_row(const Query& query, std::vector<std::vector<Value>>& rows) {
  rows.push_back(owned_row(query));
  Outcome* const outcome = now_.returning;
  if (outcome == nullptr || &rows != &outcome->rows) return {};
  for (const Value& value : rows.back()) now_.returned_bytes += owned_bytes(codec::to_view(value));
  if (now_.returned_bytes < std::min(piece_bytes, spill_.bytes_max)) return {};
  if (outcome->spilled == nullptr) outcome->spilled = std::make_shared<SpillQueue>(MemoryUse::result);
  for (const std::vector<Value>& row : rows)
    if (auto pushed = outcome->spilled->push_row(std::span{row}.first(outcome->columns.size())); !pushed) return pushed;
  outcome->result.rows += rows.size();
  rows.clear();
  now_.returned_bytes = 0;
  return {};
}

SqlResult<void> Executor::step_to_end(const Query& query, std::vector<std::vector<Value>>* rows) {
  const ResetGuard guard{query};
  int rc = query.step();
  for (; rc == SQLITE_ROW; rc = query.step()) {
    auto kept = rows != nullptr ? keep_row(query, *rows) : Result<void>{};
    if (!kept) return std::unexpected(in_words(stages_.take_error().value_or(kept.error())));
  }
  auto of_stage = stages_.take_error();
  if (of_stage) return std::unexpected(in_words(*of_stage));
  if (rc != SQLITE_DONE) return std::unexpected(failure());
  return {};
}

}  // namespace ddb::sql
