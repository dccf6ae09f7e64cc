#include "sql/write/stage.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>

#include "base/assert.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/rewrite/chosen_change.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/counterpart.hpp"
#include "sql/row/function_library.hpp"
#include "sql/write/pieces.hpp"
#include "sql/write/plain_stage.hpp"

namespace ddb::sql {

namespace {

constexpr size_t staged_row_overhead = 256;  // bytes of memory
constexpr size_t known_absent_max = 32'768;  // keys that are kept from one run to the next; others are looked up again

std::string without_quotes(std::string_view function) { return std::string{function.substr(1, function.size() - 2)}; }

Error too_large(size_t bytes, size_t bytes_max) {
  return {Code::too_long,
          "transaction too large: " + std::to_string(bytes) + " bytes, over the limit of " + std::to_string(bytes_max),
          "use smaller transactions, or raise the gateway's --transaction-max",
          {}};
}

/// The unique keys of a stored row. Empty if they cannot be told from what is stored.
std::vector<IndexEntry> claims_of_stored(const Table& table, RowWriter& writer, BytesView key, BytesView value) {
  if (std::ranges::none_of(table.indexes, &Index::unique)) return {};
  uint32_t cells = 0;
  const auto row = decode_stored(table, key, value, &cells);
  if (!row || std::ranges::any_of(table.columns, [&](const Column& column) { return lacks(column, cells, true); })) return {};
  const auto values = views(*row);
  return writer.claims({row->rowid, values}).value_or(std::vector<IndexEntry>{});
}

/// Copies the values of `holders` to `rows`, if all of them are among the keys.
bool take_holders(std::span<const Bytes> keys, const std::vector<std::optional<Bytes>>& values, const std::vector<Bytes>& holders,
                  std::vector<std::optional<Bytes>>& rows) {
  std::map<BytesView, size_t> places;
  for (size_t i = 0; i < keys.size() && !holders.empty(); ++i) places.emplace(keys[i], i);
  if (!std::ranges::all_of(holders, [&](const Bytes& key) { return places.contains(key); })) return false;
  for (const Bytes& key : holders) rows.push_back(values[places.at(key)]);
  return true;
}

}  // namespace

/// SQLite's callbacks, as members' thin clothes.
struct Stages::Hooks {
  static Stages& self(sqlite3_context* context) { return *static_cast<Stages*>(sqlite3_user_data(context)); }

  static Stage* stage(sqlite3_context* context, sqlite3_value** arguments) {
    Stage* const found = self(context).stages_.find(static_cast<uint64_t>(sqlite3_value_int64(arguments[0])));
    if (found == nullptr) set_error(context, {SqlState::internal_error, "internal function"});
    return found;
  }

  static bool failed(sqlite3_context* context, const Result<void>& result) {
    if (result) return false;
    self(context).note(result);
    set_error(context, result.error());
    return true;
  }

  static void live(sqlite3_context* context, int, sqlite3_value**) {
    sqlite3_result_int(context, static_cast<int>(self(context).pass_));
  }

  /// A statement of a trigger is over, if the argument is 1, or the first one begins.
  static void count(sqlite3_context* context, int, sqlite3_value** arguments) {
    Stages& stages = self(context);
    const bool over = sqlite3_value_int(arguments[0]) != 0;
    stages.counted_ = over ? std::optional<int64_t>{sqlite3_changes64(stages.db_)} : std::nullopt;
  }

  static void act(sqlite3_context* context, int, sqlite3_value**) { failed(context, self(context).act_()); }

  /// Where a statement of the command has failed, the read tables know better why: that is not noted here.
  static void text(sqlite3_context* context, int, sqlite3_value** arguments) {
    Stage* at = stage(context, arguments);
    if (at == nullptr || at->text == nullptr) return;
    const auto done = self(context).call_text(*at, sqlite3_value_int(arguments[1]) != 0, sqlite3_value_int64(arguments[2]));
    if (!done && done.error().code == Code::failed) set_error(context, done.error());
    else failed(context, done);
  }

  /// Another gateway's row may have brought the rowid. A plain INSERT fails then, and is repeated; a conflict clause would take that row for
  /// one that the user means, and replace it. Such a statement looks the key up in any case (ST2), so it does that here.
  static Result<int64_t> draw_free(Stages& stages, Stage& stage) {
    const Table& table = *stage.table;
    const bool claims = stage.claims && stages.looks_up_claims();
    if (!claims || table.clustering != Clustering::rowid) return stages.rowids_.draw(table);
    for (int64_t skip = 0;; skip = std::min<int64_t>(2 * skip + 1, RowIds::block_max)) {
      const auto drawn = stages.rowids_.draw(table);
      if (!drawn) return drawn;
      const IndexEntry claim = rowid_claim(table, *drawn);
      if (!stages.looked_up_.contains(claim.key)) {
        if (auto looked = stages.look_up({{&stage, claim}}); !looked) return std::unexpected(looked.error());
      }
      if (claim.index != nullptr ? stages.absent_.contains(claim.key) : !stages.paged_.contains(claim.key)) return drawn;
      if (!stages.rowids_.pass_over(table, *drawn, skip)) return drawn;  // it may be the first of many
    }
  }

  static void rowid(sqlite3_context* context, int, sqlite3_value** arguments) {
    Stage* at = stage(context, arguments);
    if (at != nullptr && self(context).pass_ == Pass::dry) ++at->dry_draws;
    if (at == nullptr || self(context).pass_ != Pass::real) return;  // NULL
    const auto drawn = draw_free(self(context), *at);
    if (drawn) {
      sqlite3_result_int64(context, *drawn);
    } else {
      failed(context, std::unexpected(drawn.error()));
    }
  }

  template <bool Chooses>
  static void load(sqlite3_context* context, int count, sqlite3_value** arguments) {
    if (count < 3) return self(context).chosen_.clear();
    Stage* at = stage(context, arguments);
    if (at == nullptr) return;
    const ValueView key = view_of(arguments[1]);
    const ValueView row = view_of(arguments[2]);
    const auto* key_bytes = std::get_if<codec::BlobView>(&key);
    const auto* row_bytes = std::get_if<codec::BlobView>(&row);
    if (key_bytes == nullptr || row_bytes == nullptr) return;  // an outer join's empty row
    if (const auto* const snapshot = self(context).loaded_as_of_;
        snapshot != nullptr && snapshot->is_outdated(key_bytes->bytes)) {
      failed(context, fail(SqlState::triggered_data_change_violation, "a row was already modified by another part of this WITH",
                           "change each row in one part"));
      return;
    }
    if (self(context).rows_left_ != SIZE_MAX && self(context).paged_bytes_ > piece_bytes) self(context).rows_left_ = 0;
    if (self(context).rows_left_ == 0) {
      self(context).noted_stage_ = at;
      self(context).noted_are_chosen_ = Chooses;
      if (!self(context).noted_) self(context).noted_.emplace(MemoryUse::transaction);
      failed(context, self(context).noted_->push({key_bytes->bytes, self(context).notes_keys_ ? BytesView{} : row_bytes->bytes}));
      return;
    }
    if (self(context).rows_left_ != SIZE_MAX) --self(context).rows_left_;
    if (self(context).found_lock_ != env::LockMode::none) self(context).found_.emplace_back(key_bytes->bytes);
    failed(context, Chooses ? self(context).choose(*at, key_bytes->bytes, row_bytes->bytes, {arguments + 3, arguments + count})
                            : self(context).page_in(*at, key_bytes->bytes, row_bytes->bytes));
  }

  static void find(sqlite3_context* context, int count, sqlite3_value** arguments) {
    Stage* at = stage(context, arguments);
    if (at == nullptr) return;
    const Table& table = *at->table;
    std::vector<ValueView> values(table.columns.size());
    RowView row{0, values};
    for (size_t i = 0; i < table.key_columns().size() && static_cast<int>(i) + 1 < count; ++i) {
      const uint32_t column = table.key_columns()[i].column;
      if (column == table.rowid_alias) row.rowid = sqlite3_value_int64(arguments[i + 1]);
      if (column != rowid_column) values[table.position(column)] = view_of(arguments[i + 1]);
    }
    const auto key = row_key(table, row);
    if (failed(context, key ? Result<void>{} : std::unexpected(key.error()))) return;
    const auto stored = self(context).reader_->get(*key);
    if (failed(context, stored ? Result<void>{} : std::unexpected(stored.error())) || !*stored) return;
    failed(context, self(context).page_in(*at, *key, **stored));
  }

  /// 1 in the dry pass.
  static void claim(sqlite3_context* context, int count, sqlite3_value** arguments) {
    Stage* at = stage(context, arguments);
    if (at == nullptr) return;
    Stages& stages = self(context);
    sqlite3_result_int(context, stages.pass_ == Pass::dry ? 1 : 0);
    if (!stages.looks_up_claims()) return;
    std::vector<ValueView> values(at->table->columns.size());
    for (size_t i = 0; i < at->claim_columns.size(); ++i) values[at->claim_columns[i]] = view_of(arguments[i + 2]);
    const RowView row{sqlite3_value_int64(arguments[1]), values};
    const bool takes_rowid =
        static_cast<size_t>(count) > at->claim_columns.size() + 2 && sqlite3_value_int(arguments[count - 1]) != 0;
    if (takes_rowid && failed(context, stages.claim_rowid(*at, row))) return;
    failed(context, stages.claim(*at, row));
  }

  static void preupdate(void* stages, sqlite3*, int operation, const char* schema, const char* table, sqlite3_int64 old_rowid,
                        sqlite3_int64 new_rowid) {
    Stages& self = *static_cast<Stages*>(stages);
    if (std::string_view{schema} != "temp") return self.on_change(operation, table, old_rowid, new_rowid);
    if (self.programs_.any()) self.on_temporary_change(operation, table, old_rowid, new_rowid);
    if (self.watcher_ != nullptr) self.watcher_->changes_temporary(operation, table, old_rowid, new_rowid);
    if (self.temporary_keys_ != nullptr) self.temporary_keys_->on_change(operation, table, old_rowid, new_rowid);
  }
};

Stages::Stages(sqlite3* db, RowIds& row_ids, RowidFloors& floors, DrawnNumbers& numbers, ForeignKeyChecks& foreign_keys,
               DeferredUnique& deferred_unique, ProgramTriggers& programs, const SpillPolicy& spill, MemoryGuard& guard)
    : db_{db},
      foreign_keys_{foreign_keys},
      deferred_unique_{deferred_unique},
      programs_{programs},
      spill_{spill},
      guard_{guard},
      stages_{db, row_ids, foreign_keys, programs},
      rowids_{row_ids, floors, numbers} {
  const auto add = [&](std::string_view name, int arguments, void (*function)(sqlite3_context*, int, sqlite3_value**)) {
    sqlite3_create_function_v2(db_, without_quotes(name).c_str(), arguments, SQLITE_UTF8, this, function, nullptr, nullptr,
                               nullptr);
  };
  add(internal::live_function, 0, Hooks::live);
  add(internal::count_function, 1, Hooks::count);
  add(internal::act_function, 0, Hooks::act);
  add(internal::text_function, 3, Hooks::text);
  add(internal::rowid_function, 1, Hooks::rowid);
  add(internal::load_function, 3, Hooks::load<false>);
  add(quote_name(chosen_names().choose), -1, Hooks::load<true>);
  add(internal::find_function, -1, Hooks::find);
  add(internal::claim_function, -1, Hooks::claim);
  sqlite3_preupdate_hook(db_, Hooks::preupdate, this);
}

Stages::~Stages() { sqlite3_preupdate_hook(db_, nullptr, nullptr); }

Result<void> Stages::use_schema(const Schema& schema) {
  last_changed_ = nullptr;
  rowids_.forget();
  return stages_.use_schema(schema);
}

void Stages::forget() {
  last_changed_ = nullptr;
  rowids_.forget();
  stages_.forget();
}

void Stages::use_transaction(Reader* reader, WriteBuffer* buffer, size_t bytes_max) {
  reader_ = reader;
  buffer_ = buffer;
  bytes_max_ = bytes_max;
  if (reader == nullptr) rowids_.used().end_transaction();
  if (watcher_ != nullptr && buffer != nullptr) watcher_->transaction_begins();
}

Result<void> Stages::call_text(Stage& stage, bool command, int64_t number) {
  if (command) {
    written_.insert(stage.table->id);
    return stage.text->obey({*reader_, *buffer_, [this] { return check_size(); }}, number);
  }
  const Pass pass = std::exchange(pass_, Pass::paging);  // ST3
  const auto removed = stage.remove.run(std::array{ValueView{number}});
  paged_rows_ += sqlite3_changes64(db_);
  pass_ = pass;
  return removed;
}

/// After each row that was written.
Result<void> Stages::check_size() {
  if (buffer_->bytes() > bytes_max_) return std::unexpected(too_large(buffer_->bytes(), bytes_max_));
  const size_t bytes = buffer_->bytes() + buffer_->own_bytes();
  const size_t growth = bytes - std::min(bytes, std::exchange(buffered_bytes_, bytes));
  if (auto fits = guard_.check(growth + staged_row_overhead); !fits) return fits;
  return buffer_->make_room(spill_);
}

/// The run keeps one more row or claim in memory.
Result<void> Stages::hold(size_t bytes) {
  held_bytes_ += bytes + staged_row_overhead;
  if (held_bytes_ + chosen_.bytes() <= held_bytes_max_) return guard_.check(bytes + staged_row_overhead);
  is_outgrown_ = true;
  found_.clear();
  return out_of_memory("the rows of the statement");
}

void Stages::on_temporary_change(int operation, const char* table, int64_t old_rowid, int64_t new_rowid) {
  if (programs_.of(table, true) == nullptr) return;
  const auto read = [&](int (*get)(sqlite3*, int, sqlite3_value**)) {
    std::vector<ValueView> values(static_cast<size_t>(sqlite3_preupdate_count(db_)));
    sqlite3_value* value = nullptr;
    for (size_t i = 0; i < values.size(); ++i)
      if (get(db_, static_cast<int>(i), &value) == SQLITE_OK) values[i] = view_of(value);
    return values;
  };
  const auto old_values = operation == SQLITE_INSERT ? std::vector<ValueView>{} : read(sqlite3_preupdate_old);
  const auto new_values = operation == SQLITE_DELETE ? std::vector<ValueView>{} : read(sqlite3_preupdate_new);
  const RowView before{old_rowid, old_values}, after{new_rowid, new_values};
  programs_.note_row(table, true, {}, operation == SQLITE_INSERT ? nullptr : &before,
                     operation == SQLITE_DELETE ? nullptr : &after);
}

bool Stages::note_keys(uint64_t table, bool foreign_keys) {
  constexpr size_t paged_max = 32;  // these cost less than a second piece, which may need a request for locks
  const Table& known = stages_.schema().tables.at(table);
  notes_keys_ = watcher_ == nullptr && std::ranges::none_of(known.indexes, &Index::has_entries) && known.second.empty() &&
                !(foreign_keys && foreign_keys_.involves(table));
  if (!notes_keys_) return false;
  rows_left_ = paged_max;
  return true;
}

Result<size_t> Stages::erase_keys(const std::vector<env::KeyValue>& rows) {
  written_.insert(noted_stage_->table->id);
  for (const env::KeyValue& row : rows) buffer_->erase(row.key);
  if (auto fits = check_size(); !fits) return std::unexpected(fits.error());
  paged_rows_ -= std::ssize(rows);
  return rows.size();
}

Result<std::vector<env::KeyValue>> Stages::take_noted(size_t rows) {
  std::vector<env::KeyValue> piece;
  for (size_t bytes = 0; has_noted() && piece.size() < rows && bytes < piece_bytes;) {
    const auto row = noted_->pop();
    if (!row) return std::unexpected(row.error());
    bytes += row->key.size() + row->value.size();
    piece.push_back({Bytes{row->key}, Bytes{row->value}});
  }
  return piece;
}

Result<size_t> Stages::page_noted(size_t rows, bool erases) {
  const auto piece = take_noted(rows);
  if (!piece) return std::unexpected(piece.error());
  if (found_lock_ != env::LockMode::none) {
    std::vector<Bytes> keys;
    std::ranges::transform(*piece, std::back_inserter(keys), &env::KeyValue::key);
    if (auto locked = reader_->lock(keys, found_lock_); !locked) return std::unexpected(locked.error());
  }
  if (notes_keys_) return erase_keys(*piece);
  size_t erased = 0;
  for (const auto& [key, value] : *piece) {
    const auto gone = erases ? erase_if_plain(*noted_stage_, key, value) : false;
    if (!gone) return std::unexpected(gone.error());
    erased += *gone ? 1 : 0;
    if (*gone) continue;
    const auto paged = noted_are_chosen_ ? choose(*noted_stage_, key, value, {}) : page_in(*noted_stage_, key, value);
    if (!paged) return std::unexpected(paged.error());
  }
  return erased;
}

Result<bool> Stages::erase_if_plain(Stage& stage, const Bytes& key, const Bytes& value) {
  const auto row = decode_stored(*stage.table, key, value);
  if (!row) return std::unexpected(row.error());
  if (!is_plain(*stage.table, *row)) return false;
  const Found found{.key = key, .value = value, .row = *row};
  const auto erased = change_row(stage.table->id, &found, nullptr, foreign_keys_on_);
  return erased ? Result<bool>{true} : std::unexpected(erased.error());
}

Result<void> Stages::lock_now() { return reader_->lock(std::exchange(found_, {}), found_lock_); }

/// Table by table: those that the transaction has made are read elsewhere.
Result<void> Stages::lock_freed() {
  for (const auto& [table, keys] : std::exchange(freed_, {}))
    if (auto locked = reader_->lock(keys, env::LockMode::update, true); !locked) return locked;
  return {};
}

void Stages::forget_noted() {
  rows_left_ = SIZE_MAX;
  notes_keys_ = false;
  noted_.reset();
}

void Stages::begin_statement(bool stays_open) {
  rowids_.begin_statement();
  notes_freed_ = stays_open;
  freed_.clear();
  if (watcher_ != nullptr) watcher_->statement_begins();
  found_.clear();
  absent_.clear();
  paged_rows_ = 0;
  error_.reset();
  counted_.reset();
  unnamed_insert_ = {};
}

Result<void> Stages::run_once(const std::string& sql) { return run_with_library(db_, sql); }

Result<void> Stages::begin_run(bool claims, bool foreign_keys) {
  if (absent_.size() > known_absent_max) absent_.clear();
  claims_ = claims;
  foreign_keys_on_ = foreign_keys;
  nested_ = sqlite3_get_autocommit(db_) == 0;
  if (nested_) return run_declared(db_, "SAVEPOINT \"$run\"");
  for (Query* query : {&begin_, &rollback_}) {
    if (*query) continue;
    auto prepared = Query::prepare(db_, query == &begin_ ? "BEGIN" : "ROLLBACK", true);
    if (!prepared) return std::unexpected(prepared.error());
    *query = *std::move(prepared);
  }
  return begin_.run();
}

/// No trigger runs, because the pass is not the real one.
Result<void> Stages::empty_stages() {
  std::string sql;
  for (const auto& [id, stage] : stages_.all()) {
    sql += "DELETE FROM main." + quote_name(stage->name) + ";";
    if (stage->text != nullptr) sql += "DELETE FROM main." + quote_name(stage_name(stage->name)) + ";";
  }
  const int64_t before = sqlite3_total_changes64(db_);
  const auto emptied = run_once(sql + "RELEASE \"$run\"");
  paged_rows_ += sqlite3_total_changes64(db_) - before;
  return emptied;
}

bool Stages::end_run() {
  pass_ = Pass::paging;
  paged_.clear();
  chosen_.clear();
  counterparts_.clear();
  counterparts_wanted_.clear();
  for (const auto& [id, stage] : stages_.all()) {
    stage->rowids.clear();
    stage->paged.clear();
    stage->dry_rows = stage->dry_draws = 0;
  }
  rowids_.end_run();
  paged_bytes_ = held_bytes_ = 0;
  claimed_.clear();
  proposed_.clear();
  parents_.clear();
  looked_up_.clear();
  const bool rolled_back = sqlite3_get_autocommit(db_) != 0;
  if (!rolled_back) {
    const auto empty = [&] {
      if (keeps_temporary_ && nested_) return empty_stages();
      return nested_ ? run_declared(db_, "ROLLBACK TO \"$run\"; RELEASE \"$run\"") : rollback_.run();
    };
    auto emptied = empty();
    if (!emptied)
      emptied = empty();  // SQLite counts the steps of all its runs towards the next yield, which may bring an interrupt
    DDB_ASSERT(emptied.has_value());  // nothing is open that could refuse
  }
  return rolled_back;
}

int64_t Stages::last_insert_rowid() const {
  const int64_t inserted = sqlite3_last_insert_rowid(db_);
  return inserted == unnamed_insert_.first && unnamed_insert_.first != 0 ? unnamed_insert_.second : inserted;
}

std::optional<Error> Stages::take_error() { return std::exchange(error_, std::nullopt); }

void Stages::note(const Result<void>& result) {
  if (!result && !error_) error_ = result.error();
}

Result<void> Stages::page_in(Stage& stage, BytesView key, BytesView value) {
  const Table& table = *stage.table;
  auto row = decode_stored(table, key, value);
  if (!row) return std::unexpected(row.error());
  paged_bytes_ += key.size() + value.size();
  if (auto held = hold(3 * (key.size() + value.size())); !held) return held;  // in the stage, its journal, and paged_
  const Pass pass = std::exchange(pass_, Pass::paging);                       // ST3
  const ResetGuard guard{stage.insert};
  int position = 0;
  if (table.rowid_alias == 0 && !rowid_name(table).empty()) stage.insert.bind(++position, row->rowid);
  for (size_t i = 0; i < table.columns.size(); ++i) {
    if (table.columns[i].generated == Generated::no) stage.insert.bind(++position, codec::to_view(row->values[i]));
  }
  if (stage.rowid_is_shadowed && !stage.paged.insert(row->rowid).second) {
    pass_ = pass;
    return {};
  }
  const int64_t inserted = sqlite3_last_insert_rowid(db_);  // by the user's own statements
  const int rc = stage.insert.step();
  pass_ = pass;
  if (rc != SQLITE_DONE) return std::unexpected(sqlite_error(db_));
  if (stage.rowid_is_shadowed && sqlite3_changes64(db_) > 0) stage.rowids[sqlite3_last_insert_rowid(db_)] = row->rowid;
  sqlite3_set_last_insert_rowid(db_, inserted);
  const bool fresh = sqlite3_changes64(db_) > 0;
  paged_rows_ += fresh ? 1 : 0;
  if (fresh && expects_deletes_) {
    const auto values = views(*row);
    foreign_keys_.expect_deleted(table.id, {row->rowid, values});
  }
  if (!table.other.empty()) {  // most that are paged in are changed
    const auto values = views(*row);
    auto counterpart = stage.writer.counterpart_key({row->rowid, values});
    if (!counterpart) return std::unexpected(counterpart.error());
    if (*counterpart) counterparts_wanted_.push_back(**std::move(counterpart));
  }
  paged_.insert_or_assign(Bytes{key}, Bytes{value});
  return {};
}

Result<void> Stages::choose(Stage& stage, BytesView key, BytesView value, std::span<sqlite3_value*> packs) {
  const auto row = decode_stored(*stage.table, key, value);
  if (!row) return std::unexpected(row.error());
  chosen_.add(*stage.table, *row, packs);
  return page_in(stage, key, value);
}

Result<void> Stages::claim(Stage& stage, const RowView& row) {
  auto claims = stage.writer.claims(row);
  if (!claims) return std::unexpected(claims.error());
  std::vector<std::pair<Stage*, IndexEntry>> fresh;
  // A row with this tenant and key would also have the entry in the key index, or the rowid that was just drawn.
  const Table& table = *stage.table;
  const bool is_implied = table.prepends_tenant() &&
                          (table.rowid_alias != 0 || (table.primary_key.empty() && rowids_.has_drawn(*stage.table, row.rowid)));
  for (IndexEntry& entry : *claims) {
    if (is_implied && entry.index == nullptr) continue;
    if (!looked_up_.contains(entry.key)) fresh.emplace_back(&stage, std::move(entry));
  }
  if (pass_ == Pass::real) return look_up(fresh);
  std::ranges::move(fresh, std::back_inserter(claimed_));
  if (!proposed_.empty()) foreign_keys_.add_parent_rows(table.id, row, proposed_, parents_);
  ++stage.dry_rows;
  return hold(fresh.size() * 2 * staged_row_overhead);
}

/// ST2 for a rowid that no key has. A row that is replaced by its key mostly brings its own, which spares the scan.
Result<void> Stages::claim_rowid(Stage& stage, const RowView& row) {
  if (pass_ != Pass::real || rowids_.has_drawn(*stage.table, row.rowid)) return {};
  const Table& table = *stage.table;
  const auto key = row_key(table, row);
  const auto stored = key ? reader_->get(*key) : std::unexpected(key.error());
  if (!stored) return std::unexpected(stored.error());
  if (const auto same = *stored ? decode_stored(table, *key, **stored) : Row{}; *stored && same && same->rowid == row.rowid)
    return {};
  const auto holder = rowids_.used().holder(*reader_, table, row.rowid);
  if (!holder) return std::unexpected(holder.error());
  return *holder ? page_in(stage, (*holder)->key, (*holder)->value) : Result<void>{};
}

/// Of a row that is about to be written. With claims SQLite has looked itself.
Result<void> Stages::check_rowid(Stage& stage, const RowView* before, const RowView& after) {
  const Table& table = *stage.table;
  if (table.clustering != Clustering::primary_key || (before != nullptr && before->rowid == after.rowid)) return {};
  const bool is_known = (before == nullptr && rowids_.has_drawn(table, after.rowid)) || (stage.claims && looks_up_claims());
  const auto holder = is_known ? Result<std::optional<env::KeyValue>>{} : rowids_.used().holder(*reader_, table, after.rowid);
  if (!holder) return std::unexpected(holder.error());
  if (*holder)
    return std::unexpected(
        duplicate_key_error({.table = table.name, .columns = {"rowid"}}, "another row has " + std::to_string(after.rowid)));
  if (before != nullptr) rowids_.used().add(table, after.rowid);  // StageRowids::note_row() does it for new rows
  return {};
}

/// If every row is going to draw a rowid, these are drawn now, so that their keys are looked up with the other claims.
Result<void> Stages::claim_new_rowids(Stage& stage) {
  if (stage.dry_rows == 0 || stage.dry_draws != stage.dry_rows || stage.table->clustering != Clustering::rowid) return {};
  const auto reserved = rowids_.reserve(*stage.table, stage.dry_rows);
  if (!reserved) return std::unexpected(reserved.error());
  std::erase_if(claimed_, [&](const auto& claim) {
    return claim.first == &stage && claim.second.index == stage.table->key_index();
  });  // of rowid -1
  for (const int64_t rowid : *reserved) claimed_.emplace_back(&stage, rowid_claim(*stage.table, rowid));
  return {};
}

Result<void> Stages::resolve_claims(bool draws) {
  pass_ = Pass::paging;
  for (const auto& [id, stage] : stages_.all())
    if (auto claimed = draws ? claim_new_rowids(*stage) : Result<void>{}; !claimed) return claimed;
  return look_up(std::exchange(claimed_, {}));
}

struct Stages::Claimed {
  std::vector<std::optional<Bytes>> values;  // of the claims
  std::vector<Bytes> holders;                // keys of the rows of those entries that are there
  std::vector<std::optional<Bytes>> rows;    // of the holders
};

/// K5: an UPSERT is going to write the row, there or not. Outside a transaction several keys are left to the commit (K8), but not the rows
/// in the way that it may leave as they are: they may be about to go.
Result<void> Stages::get_claimed(const std::vector<std::pair<Stage*, IndexEntry>>& claims, std::span<const Bytes> keys,
                                 Claimed& out) {
  const bool locks = keys.size() == 1 || locks_claims_;
  auto values = locks ? reader_->get_locked(keys, {claim_lock_, env::LockMode::update}) : reader_->get(keys);
  if (!values) return std::unexpected(values.error());
  out = {.values = *std::move(values), .holders = {}, .rows = {}};
  std::vector<Bytes> left;
  for (size_t i = 0; i < claims.size(); ++i) {
    const auto& [stage, entry] = claims[i];
    if (!out.values[i]) continue;
    if (entry.index == nullptr) {
      if (!locks && claim_lock_ == env::LockMode::key_share) left.push_back(entry.key);
      continue;
    }
    auto key = row_key_of_entry(*stage->table, *entry.index, entry.key, *out.values[i]);
    if (!key) return std::unexpected(key.error());
    out.holders.push_back(*std::move(key));
  }
  left.insert(left.begin(), out.holders.begin(), out.holders.end());
  if (locks && take_holders(keys, out.values, left, out.rows)) return {};
  if (left.empty()) return {};
  auto rows = reader_->get_locked(left, claim_lock_, std::exchange(parents_, {}));
  if (!rows) return std::unexpected(rows.error());
  out.rows = *std::move(rows);
  return {};
}

Result<void> Stages::look_up(const std::vector<std::pair<Stage*, IndexEntry>>& claims) {
  if (claims.empty()) return {};
  std::vector<Bytes> keys;
  for (const auto& [stage, entry] : claims) keys.push_back(entry.key);
  Claimed found;
  const auto get = [&] { return get_claimed(claims, keys, found); };
  const bool locks_entries = (claims.size() == 1 || locks_claims_) &&
                             std::ranges::any_of(claims, [](const auto& claim) { return claim.second.index != nullptr; });
  if (auto got = locks_entries ? reader_->lock_together(keys, {claim_lock_, env::LockMode::update}, get) : get(); !got)
    return got;
  // DO UPDATE claims the other unique keys of the row in its way. Their holder is that row, so they need no look-up.
  const auto page_holder = [&](Stage& stage, const Bytes& key, const Bytes& value) {
    for (IndexEntry& held : claims_of_stored(*stage.table, stage.writer, key, value)) looked_up_.insert(std::move(held.key));
    return page_in(stage, key, value);
  };
  size_t holder = 0;
  for (size_t i = 0; i < claims.size(); ++i) {
    const auto& [stage, entry] = claims[i];
    const auto& value = found.values[i];
    looked_up_.insert(entry.key);
    if (!value) {
      if (buffer_->find(entry.key) == nullptr) absent_.insert(entry.key);
    } else if (entry.index == nullptr) {
      if (auto paged = page_holder(*stage, entry.key, *value); !paged) return paged;
    } else {
      const auto& row = found.rows[holder];
      if (!row) return fail(Code::bad_data, "an index of " + stage->table->name + " names a row that is not there");
      if (auto paged = page_holder(*stage, found.holders[holder++], *row); !paged) return paged;
    }
  }
  return {};
}

void Stages::on_change(int operation, const char* name, int64_t old_rowid, int64_t new_rowid) {
  if (pass_ != Pass::real || error_) return;
  if (last_changed_ == nullptr || last_changed_->name != name) {
    const auto at = std::ranges::find_if(stages_.all(), [&](const auto& item) { return item.second->name == name; });
    if (at == stages_.all().end()) return;
    last_changed_ = at->second.get();
  }
  Stage& stage = *last_changed_;
  const Table& table = *stage.table;
  const auto read = [&](std::vector<ValueView>& values, int (*get)(sqlite3*, int, sqlite3_value**)) {
    values.resize(table.columns.size());
    for (size_t i = 0; i < values.size(); ++i) {
      sqlite3_value* value = nullptr;
      if (get(db_, static_cast<int>(i), &value) != SQLITE_OK) return note(std::unexpected(sqlite_error(db_)));
      values[i] = view_of(value);
      // SQLite stores 2.0 in a REAL column as 2; the hook shows what is stored.
      const auto* integer = std::get_if<int64_t>(&values[i]);
      if (integer != nullptr && table.columns[i].affinity == Affinity::real) values[i] = static_cast<double>(*integer);
    }
  };
  const bool inserts = operation == SQLITE_INSERT;
  if (stage.rowid_is_shadowed) {
    if (inserts) {
      const auto drawn = rowids_.draw(table);
      if (!drawn) return note(std::unexpected(drawn.error()));
      stage.rowids[new_rowid] = *drawn;
      unnamed_insert_ = {new_rowid, *drawn};
      stage.paged.insert(*drawn);
    }
    old_rowid = new_rowid = stage.rowids[inserts ? new_rowid : old_rowid];
  }
  if (!inserts) read(old_values_, sqlite3_preupdate_old);
  if (operation != SQLITE_DELETE) read(new_values_, sqlite3_preupdate_new);
  if (error_) return;
  const RowView before{old_rowid, old_values_};
  const RowView after{new_rowid, new_values_};
  if (operation != SQLITE_DELETE) note(check_rowid(stage, inserts ? nullptr : &before, after));
  if (error_) return;
  note(write_change(stage, inserts ? nullptr : &before, operation == SQLITE_DELETE ? nullptr : &after));
  if (inserts && !table.has_rowid())
    unnamed_insert_ = {new_rowid, last_insert_rowid()};  // the stage may have rowids all the same
  if (operation != SQLITE_DELETE) rowids_.note_row(*stage.table, inserts ? nullptr : &before, after);
}

Result<int64_t> Stages::draw_rowid(uint64_t table) {
  begin_row(true);
  return rowids_.draw(*stages_.at(table).table);
}

Result<void> Stages::change_row(uint64_t table, const Found* before, const Row* after, bool foreign_keys) {
  Stage& stage = stages_.at(table);
  const auto view = [](const Row* row, std::vector<ValueView>& values) -> std::optional<RowView> {
    if (row == nullptr) return std::nullopt;
    values.resize(row->values.size());
    std::ranges::transform(row->values, values.begin(), [](const Value& value) { return codec::to_view(value); });
    return RowView{row->rowid, values};
  };
  const auto was = view(before != nullptr ? &before->row : nullptr, old_values_);
  const auto is = view(after, new_values_);
  foreign_keys_on_ = foreign_keys;
  const bool updates = before != nullptr && after != nullptr;
  if (updates) paged_.emplace(before->key, before->value);
  auto written = write_change(stage, was ? &*was : nullptr, is ? &*is : nullptr);
  if (updates) paged_.erase(before->key);
  if (is) rowids_.note_row(*stage.table, was ? &*was : nullptr, *is);
  if (written) --paged_rows_;
  return written;
}

Result<void> Stages::insert_row(uint64_t table, const RowView& row, bool foreign_keys) {
  Stage& stage = stages_.at(table);
  foreign_keys_on_ = foreign_keys;
  auto written = write_change(stage, nullptr, &row);
  rowids_.note_row(*stage.table, nullptr, row);
  if (auto clash = buffer_->take_clash(); clash && written) return fail(Code::exists, "the key exists", {}, *std::move(clash));
  if (written) --paged_rows_;
  return written;
}

/// What is stored of the row on the other side of a migration; empty: nothing.
Result<Bytes> Stages::counterpart_of(Stage& stage, const RowView& row) {
  auto key = stage.writer.counterpart_key(row);
  if (!key) return std::unexpected(key.error());
  if (!*key) return Bytes{};
  if (const auto* own = buffer_->find(**key)) return own->value;  // of an erased one: empty
  if (const auto known = counterparts_.find(**key); known != counterparts_.end()) return known->second;
  std::vector<Bytes> keys = std::exchange(counterparts_wanted_, {});
  keys.push_back(**key);
  const auto values = reader_->get(keys);
  if (!values) return std::unexpected(values.error());
  for (size_t i = 0; i < keys.size(); ++i) counterparts_.insert_or_assign(std::move(keys[i]), (*values)[i].value_or(Bytes{}));
  return counterparts_.at(**key);
}

/// The row as the other side has it; nullopt: it is not there. `stored`: what the store has of it, where the transaction has written
/// nothing.
Result<std::optional<Row>> Stages::row_beyond(Stage& stage, const RowView& row, const StoredRow& stored) {
  const bool shared = stage.beyond->rows == stage.table->rows;
  const auto key = shared ? row_key(*stage.table, row) : counterpart_key(*stage.table, row, *stage.beyond);
  if (!key) return std::unexpected(key.error());
  const auto* own = buffer_->find(*key);
  const BytesView value = own != nullptr ? BytesView{own->value} : shared ? stored.value : stored.counterpart;
  if (value.empty()) return std::nullopt;
  auto decoded = stage.decoder->decode(*key, value);
  return decoded ? Result<std::optional<Row>>{*std::move(decoded)} : std::unexpected(decoded.error());
}

Result<void> Stages::write_change(Stage& stage, const RowView* before, const RowView* after) {
  const Table& table = *stage.table;
  written_.insert(table.id);
  if (stage.text != nullptr) return stage.text->change({*reader_, *buffer_, [this] { return check_size(); }}, before, after);
  if (watcher_ != nullptr) watcher_->changes(table, before, after);
  if (programs_.any()) programs_.note_row(table.name, false, table.columns, before, after);
  if (foreign_keys_on_) foreign_keys_.on_change(table.id, before, after);
  deferred_unique_.on_change(table.id, before, after);
  const bool tells_beyond = foreign_keys_on_ && stage.beyond != nullptr;  // SC10
  Bytes previous;                                                         // copies: what the buffer has is about to change
  Bytes counterpart;
  if (before != nullptr && (after != nullptr || !table.other.empty() || tells_beyond)) {
    const auto key = row_key(table, *before);
    if (!key) return std::unexpected(key.error());
    if (const auto* own = buffer_->find(*key)) {
      previous = own->value;
    } else if (const auto paged = paged_.find(*key); paged != paged_.end()) {
      previous = paged->second;
    }
    auto found = counterpart_of(stage, *before);
    if (!found) return std::unexpected(found.error());
    counterpart = *std::move(found);
  }
  const StoredRow stored{.value = previous, .counterpart = counterpart};
  const auto was = tells_beyond && before != nullptr ? row_beyond(stage, *before, stored) : Result<std::optional<Row>>{};
  if (!was) return std::unexpected(was.error());
  const auto written = before == nullptr  ? stage.writer.insert(*after, *buffer_)
                       : after == nullptr ? stage.writer.erase(*before, *buffer_, stored)
                                          : stage.writer.update(*before, stored, *after, *buffer_);
  if (!written) return written;
  constexpr size_t freed_max = 10'000;  // rows of one table and statement; an INSERT does not wait for the others
  // A commit waits for the new children of a row that it erases (K8), but not of one that only loses the value that they refer to.
  const bool frees = before != nullptr && (after == nullptr || stage.writer.has_freed());
  if (frees && (notes_freed_ || (after != nullptr && foreign_keys_.involves(table.id))) && freed_[table.id].size() < freed_max) {
    if (auto key = row_key(table, *before)) freed_[table.id].push_back(*std::move(key));
  }
  if (tells_beyond) {
    const auto is = after != nullptr ? row_beyond(stage, *after, stored) : Result<std::optional<Row>>{};
    if (!is) return std::unexpected(is.error());
    tell_beyond(table.id, *was, *is);
  }
  return check_size();
}

void Stages::tell_beyond(uint64_t table, const std::optional<Row>& before, const std::optional<Row>& after) {
  const auto old_values = before ? views(*before) : std::vector<ValueView>{};
  const auto new_values = after ? views(*after) : std::vector<ValueView>{};
  const RowView was{before ? before->rowid : 0, old_values};
  const RowView is{after ? after->rowid : 0, new_values};
  foreign_keys_.on_change(table, before ? &was : nullptr, after ? &is : nullptr, true);
}

}  // namespace ddb::sql
