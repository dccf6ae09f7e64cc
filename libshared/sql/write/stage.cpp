#include "sql/write/stage.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <deque>

#include "base/assert.hpp"
#include "sql/catalog/volatile_calls.hpp"
#include "sql/parse/chosen_change.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/parse/stand_in.hpp"
#include "sql/row/counterpart.hpp"
#include "sql/row/function_library.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/write/plain_stage.hpp"
#include "sql/write/text_writer.hpp"

namespace ddb::sql {

struct Stages::Stage {
  const Table* table;
  std::string name;  // t$w
  RowWriter writer;
  Query insert;                       // pages a row in
  std::vector<size_t> claim_columns;  // what the claim trigger passes
  bool claims = false;                // it has the claim triggers
  std::optional<int64_t> drawn;       // the rowid drawn last
  std::optional<int64_t> brought;     // the highest one that a row brought, not told to row_ids_ yet
  std::optional<int64_t> sole = {};   // that the row which is written has drawn: see begin_row()
  Bytes* run = nullptr;               // in drawn_: the last key of the run that was added to last; null: none in this statement
  int64_t run_end = 0;                // its rowid
  /// Columns have all names of the rowid: no text can say it, and SQLite numbers the stage's rows itself. Theirs by those, of this run.
  bool unnamed = false;
  std::unordered_map<int64_t, int64_t> rowids = {};
  std::set<int64_t> paged = {};   // of the rows that were there before
  const Table* beyond = nullptr;  // SC10: the table as the other side has it, if foreign keys there want to hear of changes
  std::optional<RowDecoder> decoder = {};  // of that
  std::unique_ptr<TextWriter> text = {};   // of a full-text table, in place of `writer`
  Query remove = {};                       // of that: takes a row off the stage
  /// Where rows are stored by another key: the first and last of each run of rowids that the statement has drawn, which nobody else has.
  std::vector<std::pair<int64_t, int64_t>> fresh = {};
  struct Reserved {
    int64_t rowid;
    bool is_earlier;  // an earlier attempt has drawn it
  };
  std::deque<Reserved> reserved = {};  // for the next rows that draw one
  size_t dry_rows = 0;                 // of the dry pass
  size_t dry_draws = 0;

  void add_drawn(int64_t rowid) {
    if (fresh.empty() || fresh.back().second != rowid - 1) fresh.emplace_back(rowid, rowid);
    fresh.back().second = rowid;
  }
  bool has_drawn(int64_t rowid) const {
    return std::any_of(fresh.rbegin(), fresh.rend(), [&](const auto& one) { return one.first <= rowid && rowid <= one.second; });
  }
};

namespace {

/// Values the row's keys are made of; all columns when an expression may read any. `referring`: those of its foreign keys.
std::vector<size_t> columns_in_claims(const Table& table, const std::vector<size_t>& referring) {
  constexpr size_t arguments_max = 100;  // SQLite takes 127
  std::set<size_t> columns;
  const auto add = [&](const std::vector<KeyColumn>& key) {
    for (const auto& part : key) {
      if (part.column != rowid_column) columns.insert(table.position(part.column));
    }
  };
  add(table.key_columns());
  for (const Index& index : table.indexes) {
    if (!index.unique) continue;
    if (index.has_expressions()) {
      for (size_t i = 0; i < table.columns.size(); ++i) columns.insert(i);
    } else {
      add(index.columns);
    }
  }
  if (columns.size() + referring.size() <= arguments_max) columns.insert(referring.begin(), referring.end());
  return {columns.begin(), columns.end()};
}

std::string without_quotes(std::string_view function) { return std::string{function.substr(1, function.size() - 2)}; }

/// INSERT OR IGNORE INTO "t$w"(rowid, a, b) VALUES (?, ?, ?): a row that is there already stays.
std::string page_in_text(const Table& table) {
  std::string names;
  std::string marks;
  const auto add = [&](std::string_view name) {
    names += (names.empty() ? "" : ", ") + quote_name(name);
    marks += marks.empty() ? "?" : ", ?";
  };
  if (table.rowid_alias == 0 && !rowid_name(table).empty()) add(rowid_name(table));
  for (const Column& column : table.columns) {
    if (column.generated == Generated::no) add(column.name);
  }
  return "INSERT OR IGNORE INTO " + quote_name(stage_name(table.name)) + "(" + names + ") VALUES (" + marks + ")";
}

Error too_large(size_t bytes, size_t bytes_max) {
  return {Code::too_long,
          "transaction too large: " + std::to_string(bytes) + " bytes, over the limit of " + std::to_string(bytes_max),
          "use smaller transactions",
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

/// The key that keeps a rowid unique under Clustering::rowid: that of its row, or of its entry in the key index.
IndexEntry rowid_claim(const Table& table, int64_t rowid) {
  const Index* const index = table.key_index();
  IndexEntry claim{.index = index, .key = index != nullptr ? index_prefix(table, *index) : row_prefix(table), .value = {}};
  codec::append_key_part(claim.key, rowid);
  return claim;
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

/// For a NULL that a column does not take, OR REPLACE puts the default.
std::string claimed_value(const Table& table, const Column& column) {
  std::string value = "NEW." + quote_name(column.name);
  if (!column.not_null || column.default_sql.empty()) return value;
  const std::string fallback = runnable_default(table, column);
  return "coalesce(" + value + ", " + (column.affinity == Affinity::text ? "CAST(" + fallback + " AS TEXT)" : fallback) + ")";
}

constexpr std::string_view check_guard = "CASE WHEN \"$live\"() = 1 THEN ", check_guard_end = " END";

/// A stored row may fail such a CHECK by now, and paging it in would skip it.
std::string with_guarded_checks(sqlite3* db, const Schema& schema, std::string create) {
  const ParsedStatement s = parse_statement(create);
  VolatileCalls calls{db, schema, s};
  Edits edits{create};
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const size_t behind = s.is(i, "CHECK") ? skip_parentheses(s, i + 1, s.tokens.size()) : i;
    if (behind <= i + 1 || !(calls_routine(s.cut({i, behind})) || calls.in({i + 1, behind}))) continue;
    edits.insert(s.tokens[i + 1].end(), std::string{check_guard});
    edits.insert(s.tokens[behind - 1].offset, std::string{check_guard_end});
  }
  return edits.apply();
}

}  // namespace

std::string without_check_guard(std::string message) {
  const size_t at = message.find(check_guard);
  if (at == std::string::npos || !message.ends_with(check_guard_end)) return message;
  message.resize(message.size() - check_guard_end.size());
  return message.erase(at, check_guard.size());
}

/// SQLite's callbacks, as members' thin clothes.
struct Stages::Hooks {
  static Stages& self(sqlite3_context* context) { return *static_cast<Stages*>(sqlite3_user_data(context)); }

  static Stage* stage(sqlite3_context* context, sqlite3_value** arguments) {
    const auto found = self(context).stages_.find(static_cast<uint64_t>(sqlite3_value_int64(arguments[0])));
    if (found != self(context).stages_.end()) return found->second.get();
    sqlite3_result_error(context, "internal function", -1);
    return nullptr;
  }

  static bool failed(sqlite3_context* context, const Result<void>& result) {
    if (result) return false;
    self(context).note(result);
    sqlite3_result_error(context, result.error().message.c_str(), -1);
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
    if (!done && done.error().code == Code::failed) sqlite3_result_error(context, done.error().message.c_str(), -1);
    else failed(context, done);
  }

  /// Another gateway's row may have brought the rowid. A plain INSERT fails then, and is repeated; a conflict clause would take that row for
  /// one that the user means, and replace it. Such a statement looks the key up in any case (ST2), so it does that here.
  static Result<int64_t> draw_free(Stages& stages, Stage& stage) {
    const Table& table = *stage.table;
    const bool claims = stage.claims && (stages.claims_ || stages.always_claims_);
    if (!claims || table.clustering != Clustering::rowid) return stages.draw_rowid(stage);
    for (int64_t skip = 0;; skip = std::min<int64_t>(2 * skip + 1, RowIds::block_max)) {
      const auto drawn = stages.draw_rowid(stage);
      if (!drawn) return drawn;
      const IndexEntry claim = rowid_claim(table, *drawn);
      if (!stages.looked_up_.contains(claim.key)) {
        if (auto looked = stages.look_up({{&stage, claim}}); !looked) return std::unexpected(looked.error());
      }
      if (claim.index != nullptr ? stages.absent_.contains(claim.key) : !stages.paged_.contains(claim.key)) return drawn;
      stage.sole.reset();
      if (*drawn < INT64_MAX / 2) stage.brought = *drawn + skip;  // it may be the first of many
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
    if (self(context).rows_left_ == 0) {
      self(context).noted_stage_ = at;
      self(context).noted_are_chosen_ = Chooses;
      return self(context).noted_.add(key_bytes->bytes, row_bytes->bytes);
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
    if (!stages.claims_ && !stages.always_claims_) return;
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
               DeferredUnique& deferred_unique, ProgramTriggers& programs)
    : db_{db},
      row_ids_{row_ids},
      numbers_{numbers},
      foreign_keys_{foreign_keys},
      deferred_unique_{deferred_unique},
      programs_{programs},
      used_rowids_{row_ids, floors} {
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
  add(chosen_names().choose, -1, Hooks::load<true>);
  add(internal::find_function, -1, Hooks::find);
  add(internal::claim_function, -1, Hooks::claim);
  sqlite3_preupdate_hook(db_, Hooks::preupdate, this);
}

Stages::~Stages() { sqlite3_preupdate_hook(db_, nullptr, nullptr); }

Result<void> Stages::use_schema(const Schema& schema) {
  for (const auto& name : view_triggers_) {
    if (auto done = run_once("DROP TRIGGER IF EXISTS " + quote_name(name)); !done) return done;
  }
  for (auto& [id, stage] : stages_) {
    stage->insert = {};
    if (auto done = run_once("DROP TABLE " + quote_name(stage->name)); !done) return done;
    if (std::exchange(stage->text, nullptr) == nullptr) continue;
    if (auto done = run_once("DROP TABLE " + quote_name(stage_name(stage->name))); !done) return done;
  }
  forget();
  schema_ = &schema;
  return {};
}

void Stages::forget() {
  view_triggers_.clear();
  stages_.clear();
  triggers_ready_.clear();
  shadow_tables_.clear();
  last_changed_ = nullptr;
  always_claims_ = false;
}

void Stages::use_transaction(Reader* reader, WriteBuffer* buffer, size_t bytes_max) {
  reader_ = reader;
  buffer_ = buffer;
  bytes_max_ = bytes_max;
  if (reader == nullptr) used_rowids_.end_transaction();
  if (watcher_ != nullptr && buffer != nullptr) watcher_->transaction_begins();
}

Result<Stages::Stage*> Stages::stage_of(uint64_t table_id) {
  if (const auto found = stages_.find(table_id); found != stages_.end()) return found->second.get();
  const Table& table = schema_->tables.at(table_id);
  const std::string create = table_text_ ? table_text_(table, table.stage_sql.front()) : table.stage_sql.front();
  if (auto can = can_stage(table, create); !can) return std::unexpected(can.error());
  auto writer = RowWriter::open(table, row_ids_.numbering(table_id, table.autoincrement));
  if (!writer) return std::unexpected(writer.error());
  auto stage = std::make_unique<Stage>(Stage{.table = &table,
                                             .name = stage_name(table.name),
                                             .writer = *std::move(writer),
                                             .insert = {},
                                             .claim_columns = {},
                                             .drawn = {},
                                             .brought = {},
                                             .unnamed = table.has_rowid() && rowid_name(table).empty()});
  for (const auto& sql : table.stage_sql) {
    if (auto made =
            run_once(with_guarded_checks(db_, *schema_, runnable_sql(table, table_text_ ? table_text_(table, sql) : sql)));
        !made)
      return std::unexpected(made.error());
  }
  if (schema_->beyond != nullptr && schema_->beyond->tables.contains(table_id)) {
    stage->beyond = &schema_->beyond->tables.at(table_id);
    stage->decoder.emplace(*stage->beyond);
  }
  if (auto made = table.text ? create_text(*stage) : Result<void>{}; !made) return std::unexpected(made.error());
  auto insert = Query::prepare(db_, page_in_text(table), true);
  if (!insert) return std::unexpected(insert.error());
  stage->insert = *std::move(insert);
  return stages_.emplace(table_id, std::move(stage)).first->second.get();
}

Result<void> Stages::create_text(Stage& stage) {
  for (const std::string& sql : text_stage_sql(*stage.table))
    if (auto made = run_once(sql); !made) return made;
  while (text_slot_ <= 0) sqlite3_randomness(sizeof text_slot_, &text_slot_);
  auto writer = TextWriter::open(db_, *stage.table, text_slot_);
  if (!writer) return std::unexpected(writer.error());
  auto remove = Query::prepare(db_, "DELETE FROM " + quote_name(stage.name) + " WHERE rowid = ?", true);
  if (!remove) return std::unexpected(remove.error());
  stage.text = *std::move(writer);
  stage.remove = *std::move(remove);
  return {};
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

/// One session in so many looks whether there is something to fold.
std::vector<Bytes> Stages::take_folds() {
  constexpr int64_t sessions = 32;
  std::vector<Bytes> prefixes;
  if (text_slot_ == 0 || text_slot_ % sessions != 0) return prefixes;
  for (const auto& [id, stage] : stages_)
    if (stage->text != nullptr && stage->text->take_new_slot())
      prefixes.push_back(index_prefix(*stage->table, stage->table->indexes.front()));
  return prefixes;
}

Result<void> Stages::check_size() const {
  return buffer_->bytes() > bytes_max_ ? std::unexpected(too_large(buffer_->bytes(), bytes_max_)) : Result<void>{};
}

Result<void> Stages::prepare(const std::string& table_or_view, bool claims) {
  // Triggers write to tables that have triggers: all of them, each once.
  std::set<std::string> seen;
  std::vector<std::string> todo{to_lower(table_or_view)};
  while (!todo.empty()) {
    const std::string name = std::move(todo.back());
    todo.pop_back();
    if (!seen.insert(name).second) continue;
    if (const Table* table = schema_->find_table(name)) {
      const auto stage = stage_of(table->id);
      if (!stage) return std::unexpected(stage.error());
      if (claims) {  // the statement's conflict clause is that of its triggers, too
        if (auto done = create_claims(**stage); !done) return done;
      }
    }
    auto [ready, fresh] = triggers_ready_.try_emplace(name);
    if (fresh) {
      if (auto done = create_triggers(name, ready->second); !done) {
        triggers_ready_.erase(ready);  // or the next statement would run without the rest of them
        for (const Trigger* trigger : schema_->triggers_of(name))
          (void)run_once("DROP TRIGGER IF EXISTS main." + quote_name(trigger->name));
        return done;
      }
    }
    todo.insert(todo.end(), ready->second.begin(), ready->second.end());
  }
  // Actions of foreign keys change children, which have triggers and children of their own: prepared when they run.
  return {};
}

Result<void> Stages::create_triggers(const std::string& table_or_view, std::vector<std::string>& writes) {
  for (const Trigger* trigger : triggers_ ? schema_->triggers_of(table_or_view) : std::vector<const Trigger*>{}) {
    if ((programs_.runs(*trigger) || programs_.has_bodies(table_or_view)) && schema_->find_view(table_or_view) == nullptr)
      continue;
    const std::string sql = with_volatile_marks(db_, *schema_, runnable_sql(*trigger));
    const ParsedStatement s = parse_statement(sql);
    VolatileCalls calls{db_, *schema_, s};
    const RewrittenTrigger rewritten = rewrite_trigger(s, *schema_, [&](const DmlHead& one) { return calls.loaded_once(one); });
    for (const uint64_t id : rewritten.writes) {
      if (auto stage = stage_of(id); !stage) return std::unexpected(stage.error());
      writes.push_back(to_lower(schema_->tables.at(id).name));
    }
    for (const std::string& view : rewritten.views) {
      writes.push_back(to_lower(view));
      if (auto made = create_shadow_stages(view, writes); !made) return made;
    }
    for (const uint64_t id : rewritten.claims) {
      always_claims_ = true;
      if (auto done = create_claims(*stages_.at(id)); !done) return done;
    }
    if (auto made = run_once(rewritten.text); !made) return made;
    if (schema_->find_view(table_or_view) != nullptr) view_triggers_.push_back(trigger->name);
  }
  const Table* const table = schema_->find_table(table_or_view);
  // A duplicate has to fail at its own key, before a module finds it among its keys.
  if (table != nullptr && !shadow_tables_.empty() &&
      std::ranges::any_of(writes, [&](const std::string& name) { return schema_->find_view(name) != nullptr; }))
    if (auto done = create_claims(*stages_.at(table->id)); !done) return done;
  return table != nullptr && foreign_keys_.acts_at_once(table->id) ? create_actions(*table, writes) : Result<void>{};
}

/// If the view stands in for a module's table. No stage can be made once the trigger runs.
Result<void> Stages::create_shadow_stages(const std::string& view, std::vector<std::string>& writes) {
  const View* const found = schema_->find_view(view);
  if (found == nullptr || !stand_in_condition(*found)) return {};
  for (const auto& [id, table] : schema_->tables) {
    if (!same_name(std::string_view{table.name}.substr(0, table.name.rfind('_')), view)) continue;
    const auto stage = stage_of(id);
    if (!stage) return std::unexpected(stage.error());
    if (auto done = create_claims(**stage); !done) return done;
    always_claims_ = true;
    shadow_tables_.insert(id);
    writes.push_back(to_lower(table.name));
  }
  return {};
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

/// SQLite runs the trigger that was made last before the others, and actions before all of them. Children are found by their keys.
Result<void> Stages::create_actions(const Table& table, std::vector<std::string>& writes) {
  for (const ForeignKey* key : foreign_keys_.acting_below(table.id)) {
    const auto child = stage_of(key->child->id);
    if (!child) return std::unexpected(child.error());
    writes.push_back(to_lower(key->child->name));
    std::string columns;
    for (const size_t column : key->child_columns)
      columns += (columns.empty() ? "" : ", ") + quote_name(key->child->columns[column].name);
    const std::string index = quote_name(fmt::format("${}({})", key->child->name, columns));
    const std::string sql = fmt::format("CREATE INDEX IF NOT EXISTS {} ON {}({})", index, quote_name((*child)->name), columns);
    if (auto made = run_once(sql); !made) return made;
  }
  for (const char* event : {"UPDATE", "DELETE"}) {
    const std::string name = quote_name("$" + table.name + "$acts$" + event);
    const std::string sql = "CREATE TRIGGER " + name + " AFTER " + event + " ON " + quote_name(stage_name(table.name)) +
                            " WHEN " + std::string{internal::live_function} + "() = 1 BEGIN SELECT " +
                            std::string{internal::act_function} + "(); END";
    if (auto made = run_once(sql); !made) return made;
  }
  return {};
}

/// BEFORE triggers see the row with its affinities applied and its generated columns computed.
Result<void> Stages::create_claims(Stage& stage) {
  if (stage.claims) return {};
  const Table& table = *stage.table;
  stage.claim_columns = columns_in_claims(table, foreign_keys_.child_columns(table.id));
  std::string call = std::string{internal::claim_function} + "(" + std::to_string(table.id);
  const std::string rowid = rowid_name(table);
  call += rowid.empty() ? ", 0" : ", NEW." + quote_name(rowid);
  for (const size_t position : stage.claim_columns) call += ", " + claimed_value(table, table.columns[position]);
  const bool claims_rowid = table.clustering == Clustering::primary_key && !rowid.empty();
  const std::string guard = " ON " + quote_name(stage.name) + " WHEN " + std::string{internal::live_function} + "() BEGIN ";
  for (const char* event : {"INSERT", "UPDATE"}) {
    const std::string is_new = *event == 'I' ? ", 1" : ", NEW." + quote_name(rowid) + " <> OLD." + quote_name(rowid);
    const std::string sql =
        fmt::format("CREATE TRIGGER {} BEFORE {}{}SELECT RAISE(IGNORE) WHERE {}{}); END",
                    quote_name("$" + table.name + "$" + event), event, guard, call, claims_rowid ? is_new : "");
    if (auto made = run_once(sql); !made) return made;
  }
  stage.claims = true;
  return {};
}

bool Stages::note_keys(uint64_t table, bool foreign_keys) {
  constexpr size_t paged_max = 32;  // these cost less than a second piece, which may need a request for locks
  const Table& known = schema_->tables.at(table);
  notes_keys_ = watcher_ == nullptr && std::ranges::none_of(known.indexes, &Index::has_entries) && known.second.empty() &&
                !(foreign_keys && foreign_keys_.involves(table));
  if (!notes_keys_) return false;
  rows_left_ = paged_max;
  noted_ = NotedRows{0};
  return true;
}

Result<size_t> Stages::erase_keys(const std::vector<env::KeyValue>& rows) {
  written_.insert(noted_stage_->table->id);
  for (const env::KeyValue& row : rows) buffer_->erase(row.key);
  if (auto fits = check_size(); !fits) return std::unexpected(fits.error());
  paged_rows_ -= std::ssize(rows);
  return rows.size();
}

Result<size_t> Stages::page_noted(size_t rows, bool erases) {
  std::vector<env::KeyValue> piece = noted_.take(rows);
  std::vector<Bytes> keys;
  if (found_lock_ != env::LockMode::none) {
    std::ranges::transform(piece, std::back_inserter(keys), &env::KeyValue::key);
    if (auto locked = reader_->lock(std::exchange(keys, {}), found_lock_); !locked) return std::unexpected(locked.error());
  }
  if (notes_keys_) return erase_keys(piece);
  for (const env::KeyValue& row : piece)
    if (row.value.empty()) keys.push_back(row.key);
  auto values = reader_->get(keys);
  if (!values) return std::unexpected(values.error());
  size_t erased = 0;
  for (auto read = values->begin(); auto& [key, value] : piece) {
    if (value.empty()) value = std::move(*read++).value_or(Bytes{});
    if (value.empty()) continue;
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
  std::exchange(noted_, NotedRows{});  // an assignment would keep the memory
}

void Stages::begin_statement(bool stays_open) {
  for (auto& [id, stage] : stages_) stage->fresh.clear();
  notes_freed_ = stays_open;
  freed_.clear();
  if (watcher_ != nullptr) watcher_->statement_begins();
  found_.clear();
  absent_.clear();
  if (!drawn_.empty())
    for (const auto& [id, stage] : stages_) stage->run = nullptr;
  drawn_.clear();
  paged_rows_ = 0;
  error_.reset();
  counted_.reset();
  unnamed_insert_ = {};
}

Result<void> Stages::run_once(const std::string& sql) { return run_with_library(db_, sql); }

Result<void> Stages::begin_run(bool claims, bool foreign_keys) {
  claims_ = claims;
  foreign_keys_on_ = foreign_keys;
  nested_ = sqlite3_get_autocommit(db_) == 0;
  if (nested_) return run_once("SAVEPOINT \"$run\"");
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
  for (const auto& [id, stage] : stages_) {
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
  for (auto& [id, stage] : stages_) {
    stage->rowids.clear();
    stage->paged.clear();
    stage->reserved.clear();
    stage->dry_rows = stage->dry_draws = 0;
  }
  paged_bytes_ = 0;
  claimed_.clear();
  proposed_.clear();
  parents_.clear();
  looked_up_.clear();
  const bool rolled_back = sqlite3_get_autocommit(db_) != 0;
  if (!rolled_back) {
    const auto empty = [&] {
      if (keeps_temporary_ && nested_) return empty_stages();
      return nested_ ? run_once("ROLLBACK TO \"$run\"; RELEASE \"$run\"") : rollback_.run();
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

Result<void> Stages::end_statement() {
  for (auto& [id, stage] : stages_) {
    const auto brought = std::exchange(stage->brought, std::nullopt);
    if (!brought) continue;
    if (auto told = used_rowids_.observe(*stage->table, *brought); !told) return told;
  }
  return {};
}

void Stages::note(const Result<void>& result) {
  if (!result && !error_) error_ = result.error();
}

void Stages::begin_row(bool alone) {
  alone_ = alone;
  for (const auto& [id, stage] : stages_) stage->sole.reset();
}

/// Until the stage has so many.
Result<void> Stages::reserve_rowids(Stage& stage, size_t count) {
  if (stage.brought) {  // the next one is above what this statement's rows have brought
    if (auto told = used_rowids_.observe(*stage.table, *stage.brought); !told) return told;
    while (!stage.reserved.empty() && stage.reserved.front().rowid <= *stage.brought) stage.reserved.pop_front();
    stage.brought.reset();
  }
  const bool has_other_key = stage.table->clustering == Clustering::primary_key;
  if (has_other_key && stage.fresh.empty()) {
    if (auto may = used_rowids_.before_drawing(*stage.table); !may) return std::unexpected(may.error());
  }
  const auto fresh = [&] { return row_ids_.next(stage.table->id, stage.table->autoincrement); };
  while (stage.reserved.size() < count) {
    const auto earlier = watcher_ != nullptr ? watcher_->earlier_rowid(stage.table->id) : std::nullopt;
    // A watcher remembers rowids itself, and two records of them would give one twice.
    const auto drawn = earlier               ? Result<int64_t>{*earlier}
                       : watcher_ != nullptr ? fresh()
                                             : numbers_.draw(stage.table->id, fresh);
    if (!drawn) return std::unexpected(drawn.error());
    if (watcher_ != nullptr && !earlier) watcher_->drew_rowid(stage.table->id, *drawn);
    stage.reserved.push_back({*drawn, earlier.has_value()});
  }
  return {};
}

Result<int64_t> Stages::draw_rowid(Stage& stage) {
  if (alone_ && stage.sole) return *stage.sole;
  if (auto reserved = reserve_rowids(stage, 1); !reserved) return std::unexpected(reserved.error());
  const auto [drawn, is_earlier] = stage.reserved.front();
  stage.reserved.pop_front();
  if (stage.table->clustering == Clustering::primary_key) {
    stage.add_drawn(drawn);
    used_rowids_.drew(*stage.table, drawn);
  }
  stage.sole = drawn;
  stage.drawn = is_earlier ? std::nullopt : stage.sole;  // an earlier one is looked up: it may be why that attempt failed
  numbers_.note(stage.table->id, drawn);
  return drawn;
}

Result<void> Stages::page_in(Stage& stage, BytesView key, BytesView value) {
  const Table& table = *stage.table;
  auto row = decode_stored(table, key, value);
  if (!row) return std::unexpected(row.error());
  paged_bytes_ += key.size() + value.size();
  if (paged_bytes_ > bytes_max_) return std::unexpected(too_large(paged_bytes_, bytes_max_));
  const Pass pass = std::exchange(pass_, Pass::paging);  // ST3
  const ResetGuard guard{stage.insert};
  int position = 0;
  if (table.rowid_alias == 0 && !rowid_name(table).empty()) stage.insert.bind(++position, row->rowid);
  for (size_t i = 0; i < table.columns.size(); ++i) {
    if (table.columns[i].generated == Generated::no) stage.insert.bind(++position, codec::to_view(row->values[i]));
  }
  if (stage.unnamed && !stage.paged.insert(row->rowid).second) {
    pass_ = pass;
    return {};
  }
  const int64_t inserted = sqlite3_last_insert_rowid(db_);  // by the user's own statements
  const int rc = stage.insert.step();
  pass_ = pass;
  if (rc != SQLITE_DONE) return std::unexpected(sqlite_error(db_));
  if (stage.unnamed && sqlite3_changes64(db_) > 0) stage.rowids[sqlite3_last_insert_rowid(db_)] = row->rowid;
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
  if (chosen_.bytes() > bytes_max_) return std::unexpected(too_large(chosen_.bytes(), bytes_max_));
  return page_in(stage, key, value);
}

Result<void> Stages::claim(Stage& stage, const RowView& row) {
  auto claims = stage.writer.claims(row);
  if (!claims) return std::unexpected(claims.error());
  std::vector<std::pair<Stage*, IndexEntry>> fresh;
  // A row with this tenant and key would also have the entry in the key index, or the rowid that was just drawn.
  const Table& table = *stage.table;
  const bool is_implied =
      table.prepends_tenant() && (table.rowid_alias != 0 || (table.primary_key.empty() && stage.has_drawn(row.rowid)));
  for (IndexEntry& entry : *claims) {
    if (is_implied && entry.index == nullptr) continue;
    if (!looked_up_.contains(entry.key)) fresh.emplace_back(&stage, std::move(entry));
  }
  if (pass_ == Pass::real) return look_up(fresh);
  std::ranges::move(fresh, std::back_inserter(claimed_));
  if (!proposed_.empty()) foreign_keys_.add_parent_rows(table.id, row, proposed_, parents_);
  ++stage.dry_rows;
  return {};
}

/// ST2 for a rowid that no key has. A row that is replaced by its key mostly brings its own, which spares the scan.
Result<void> Stages::claim_rowid(Stage& stage, const RowView& row) {
  if (pass_ != Pass::real || stage.has_drawn(row.rowid)) return {};
  const Table& table = *stage.table;
  const auto key = row_key(table, row);
  const auto stored = key ? reader_->get(*key) : std::unexpected(key.error());
  if (!stored) return std::unexpected(stored.error());
  if (const auto same = *stored ? decode_stored(table, *key, **stored) : Row{}; *stored && same && same->rowid == row.rowid)
    return {};
  const auto holder = used_rowids_.holder(*reader_, table, row.rowid);
  if (!holder) return std::unexpected(holder.error());
  return *holder ? page_in(stage, (*holder)->key, (*holder)->value) : Result<void>{};
}

/// Of a row that is about to be written. With claims SQLite has looked itself.
Result<void> Stages::check_rowid(Stage& stage, const RowView* before, const RowView& after) {
  const Table& table = *stage.table;
  if (table.clustering != Clustering::primary_key || (before != nullptr && before->rowid == after.rowid)) return {};
  const bool is_known = (before == nullptr && stage.has_drawn(after.rowid)) || (stage.claims && (claims_ || always_claims_));
  const auto holder = is_known ? Result<std::optional<env::KeyValue>>{} : used_rowids_.holder(*reader_, table, after.rowid);
  if (!holder) return std::unexpected(holder.error());
  if (*holder)
    return fail(Code::exists, "UNIQUE constraint failed: " + table.name + ".rowid",
                "another row has " + std::to_string(after.rowid));
  if (before != nullptr) used_rowids_.add(table, after.rowid);  // note_rowid() does it for new rows
  return {};
}

/// If every row is going to draw a rowid, these are drawn now, so that their keys are looked up with the other claims.
Result<void> Stages::claim_new_rowids(Stage& stage) {
  if (stage.dry_rows == 0 || stage.dry_draws != stage.dry_rows || stage.table->clustering != Clustering::rowid) return {};
  if (auto reserved = reserve_rowids(stage, stage.dry_rows); !reserved) return reserved;
  std::erase_if(claimed_, [&](const auto& claim) {
    return claim.first == &stage && claim.second.index == stage.table->key_index();
  });  // of rowid -1
  for (const Stage::Reserved& reserved : stage.reserved) claimed_.emplace_back(&stage, rowid_claim(*stage.table, reserved.rowid));
  return {};
}

Result<void> Stages::resolve_claims(bool draws) {
  pass_ = Pass::paging;
  for (const auto& [id, stage] : stages_)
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
    const auto at = std::ranges::find_if(stages_, [&](const auto& item) { return item.second->name == name; });
    if (at == stages_.end()) return;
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
  if (stage.unnamed) {
    if (inserts) {
      const auto drawn = draw_rowid(stage);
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
  if (operation != SQLITE_DELETE) note_rowid(stage, inserts ? nullptr : &before, after);
}

Result<int64_t> Stages::draw_rowid(uint64_t table) {
  begin_row(true);
  return draw_rowid(*stages_.at(table));
}

Result<void> Stages::change_row(uint64_t table, const Found* before, const Row* after, bool foreign_keys) {
  Stage& stage = *stages_.at(table);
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
  if (is) note_rowid(stage, was ? &*was : nullptr, *is);
  if (written) --paged_rows_;
  return written;
}

Result<void> Stages::insert_row(uint64_t table, const RowView& row, bool foreign_keys) {
  Stage& stage = *stages_.at(table);
  foreign_keys_on_ = foreign_keys;
  auto written = write_change(stage, nullptr, &row);
  note_rowid(stage, nullptr, row);
  if (auto clash = buffer_->take_clash(); clash && written) return fail(Code::exists, "the key exists", {}, *std::move(clash));
  if (written) --paged_rows_;
  return written;
}

/// Rowids that follow each other have no other key of the table between them, so a load leaves a few runs here, and not a key for each row.
void Stages::note_drawn(Stage& stage, const RowView& row) {
  const auto note_singly = [&](const Table& table) {
    if (table.primary_key != stage.table->primary_key) return;  // a copy for ADD PRIMARY KEY
    if (const auto key = row_key(table, row)) drawn_[*key] = *key;
    if (table.rowid_alias == 0) return;
    const Bytes claim = rowid_claim(table, row.rowid).key;
    drawn_[claim] = claim;
  };
  std::ranges::for_each(stage.table->second, note_singly);
  if (stage.table->prepends_tenant()) return note_singly(*stage.table);
  auto key = row_key(*stage.table, row);
  if (!key) return;
  const bool follows = stage.run != nullptr && stage.run_end == row.rowid - 1;
  if (!follows) stage.run = &drawn_[*key];
  *stage.run = *std::move(key);
  stage.run_end = row.rowid;
}

bool Stages::drawn(BytesView key) const {
  const auto next = drawn_.upper_bound(key);
  return next != drawn_.begin() && key <= std::prev(next)->second;
}

/// Of a row that was written. No `before`: it is new.
void Stages::note_rowid(Stage& stage, const RowView* before, const RowView& after) {
  const Table& table = *stage.table;
  const int64_t new_rowid = after.rowid;
  if (!table.has_rowid()) return;
  const bool lowers =
      before != nullptr && new_rowid < before->rowid && table.clustering == Clustering::primary_key;  // for UsedRowids
  if (before != nullptr && (new_rowid > before->rowid || lowers))
    stage.brought = std::max(stage.brought.value_or(new_rowid), new_rowid);
  if (before != nullptr) return;
  stage.sole.reset();
  if (table.clustering == Clustering::primary_key) used_rowids_.add(table, new_rowid);
  if (stage.drawn != new_rowid) {
    stage.brought = std::max(stage.brought.value_or(new_rowid), new_rowid);
  } else if (table.clustering == Clustering::rowid || table.primary_key.empty()) {
    note_drawn(stage, after);
    stage.drawn.reset();  // who brings the same one later is no longer next to certain of it
  }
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
  if (notes_freed_ && before != nullptr && (after == nullptr || stage.writer.has_freed()) &&
      freed_[table.id].size() < freed_max) {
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
