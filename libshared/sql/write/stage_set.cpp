#include "sql/write/stage_set.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>

#include "sql/condition/volatile_calls.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/rewrite/stage_trigger.hpp"
#include "sql/row/function_library.hpp"
#include "sql/row/one_row_table.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/write/pieces.hpp"
#include "sql/write/stage_definition.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::sql {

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

/// For a NULL that a column does not take, OR REPLACE puts the default.
std::string claimed_value(const Table& table, const Column& column) {
  std::string value = "NEW." + quote_name(column.name);
  if (!column.not_null || column.default_sql.empty()) return value;
  const std::string fallback = typed_value(table, column, runnable_default(table, column));
  return "coalesce(" + value + ", " + (column.affinity == Affinity::text ? "CAST(" + fallback + " AS TEXT)" : fallback) + ")";
}

/// The trigger to run. A rule asks whether the statement skips it.
StatementPtr with_rule_guard(const Trigger& trigger) {
  StatementPtr s = parse_owned(runnable_sql(trigger));
  if (!trigger.is_rule() || s->tree().root() == nullptr) return s;
  Replacements changes{*s};
  add_trigger_condition(*s, build::call(unquote(fires_rules_function), {build::text(trigger.table)}), changes);
  return changes.statement();
}

}  // namespace

Stage* StageSet::find(uint64_t table) const {
  const auto found = stages_.find(table);
  return found != stages_.end() ? found->second.get() : nullptr;
}

std::shared_ptr<OneRowTable> StageSet::one_row(uint64_t table) {
  Stage& stage = at(table);
  if (stage.one_row == nullptr)
    stage.one_row = std::make_shared<OneRowTable>(db_, *stage.table,
                                                  std::string{internal::one_row_table} + std::to_string(++one_row_tables_));
  return stage.one_row;
}

Result<void> StageSet::use_schema(const Schema& schema) {
  for (const auto& name : view_triggers_) {
    if (auto done = run_with_library(db_, "DROP TRIGGER IF EXISTS " + quote_name(name)); !done) return done;
  }
  for (auto& [id, stage] : stages_) {
    stage->insert = {};
    if (auto done = run_with_library(db_, "DROP TABLE " + quote_name(stage->name)); !done) return done;
    if (std::exchange(stage->text, nullptr) == nullptr) continue;
    if (auto done = run_with_library(db_, "DROP TABLE " + quote_name(stage_name(stage->name))); !done) return done;
  }
  forget();
  schema_ = &schema;
  return {};
}

void StageSet::forget() {
  view_triggers_.clear();
  stages_.clear();
  triggers_ready_.clear();
  shadow_tables_.clear();
  always_claims_ = false;
}

Result<Stage*> StageSet::stage_of(uint64_t table_id) {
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
                                             .rowid_is_shadowed = table.has_rowid() && rowid_name(table).empty()});
  for (const auto& sql : table.stage_sql) {
    std::string text = with_converted_defaults(table, runnable_sql(table, table_text_ ? table_text_(table, sql) : sql));
    if (auto made = run_with_library(db_, with_guarded_checks(db_, *schema_, table, std::move(text))); !made)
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

Result<void> StageSet::create_text(Stage& stage) {
  for (const std::string& sql : text_stage_sql(*stage.table))
    if (auto made = run_with_library(db_, sql); !made) return made;
  while (text_slot_ <= 0) sqlite3_randomness(sizeof text_slot_, &text_slot_);
  auto writer = TextWriter::open(db_, *stage.table, text_slot_);
  if (!writer) return std::unexpected(writer.error());
  auto remove = Query::prepare(db_, "DELETE FROM " + quote_name(stage.name) + " WHERE rowid = ?", true);
  if (!remove) return std::unexpected(remove.error());
  stage.text = *std::move(writer);
  stage.remove = *std::move(remove);
  return {};
}

/// One session in so many looks whether there is something to fold.
std::vector<Bytes> StageSet::take_folds() {
  constexpr int64_t sessions = 32;
  std::vector<Bytes> prefixes;
  if (text_slot_ == 0 || text_slot_ % sessions != 0) return prefixes;
  for (const auto& [id, stage] : stages_)
    if (stage->text != nullptr && stage->text->take_new_slot())
      prefixes.push_back(index_prefix(*stage->table, stage->table->indexes.front()));
  return prefixes;
}

Result<void> StageSet::prepare(const std::string& table_or_view, bool claims) {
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
        for (const Trigger* trigger : schema_->triggers_and_rules_of(name))
          (void)run_with_library(db_, "DROP TRIGGER IF EXISTS main." + quote_name(trigger->name));
        return done;
      }
    }
    todo.insert(todo.end(), ready->second.begin(), ready->second.end());
  }
  // Actions of foreign keys change children, which have triggers and children of their own: prepared when they run.
  return {};
}

Result<void> StageSet::create_triggers(const std::string& table_or_view, std::vector<std::string>& writes) {
  for (const Trigger* trigger : triggers_ ? schema_->triggers_and_rules_of(table_or_view) : std::vector<const Trigger*>{}) {
    if (descriptor_of(*trigger).is_around_view() || !fires_in(descriptor_of(*trigger).marks.state, false)) continue;
    if ((programs_.runs(*trigger) || programs_.has_bodies(table_or_view)) && schema_->find_object(table_or_view) == nullptr)
      continue;
    const StatementPtr marked = with_volatile_marks(db_, *schema_, *with_typed_body(*with_rule_guard(*trigger), *schema_));
    const ParsedStatement& s = *marked;
    VolatileCalls calls{db_, *schema_, s};
    const RewrittenTrigger rewritten = rewrite_trigger(s, *schema_, [&](const DmlHead& one) {
      LoadedOnce once = calls.loaded_once(one);
      if (const Table* const changed = schema_->find_table(one.table))
        once.rows |= may_choose_otherwise(s, one, {*changed, *schema_}, false);
      return once;
    });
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
    if (auto made = run_with_library(db_, rewritten.text); !made) return made;
    if (schema_->find_object(table_or_view) != nullptr) view_triggers_.push_back(trigger->name);
  }
  const Table* const table = schema_->find_table(table_or_view);
  // A duplicate has to fail at its own key, before a module finds it among its keys.
  if (table != nullptr && !shadow_tables_.empty() &&
      std::ranges::any_of(writes, [&](const std::string& name) { return schema_->find_object(name) != nullptr; }))
    if (auto done = create_claims(*stages_.at(table->id)); !done) return done;
  return table != nullptr && foreign_keys_.acts_at_once(table->id) ? create_actions(*table, writes) : Result<void>{};
}

/// If the view stands in for a module's table. No stage can be made once the trigger runs.
Result<void> StageSet::create_shadow_stages(const std::string& view, std::vector<std::string>& writes) {
  const SchemaObject* const found = schema_->find_object(view);
  if (found == nullptr || object_as<ModuleTable>(*found) == nullptr) return {};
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

/// SQLite runs the trigger that was made last before the others, and actions before all of them. Children are found by their keys.
Result<void> StageSet::create_actions(const Table& table, std::vector<std::string>& writes) {
  for (const ForeignKey* key : foreign_keys_.acting_below(table.id)) {
    const auto child = stage_of(key->child->id);
    if (!child) return std::unexpected(child.error());
    writes.push_back(to_lower(key->child->name));
    std::string columns;
    for (const size_t column : key->child_columns)
      columns += (columns.empty() ? "" : ", ") + quote_name(key->child->columns[column].name);
    const std::string index = quote_name(fmt::format("${}({})", key->child->name, columns));
    const std::string sql = fmt::format("CREATE INDEX IF NOT EXISTS {} ON {}({})", index, quote_name((*child)->name), columns);
    if (auto made = run_with_library(db_, sql); !made) return made;
  }
  for (const char* event : {"UPDATE", "DELETE"}) {
    const std::string name = quote_name("$" + table.name + "$acts$" + event);
    const std::string sql = "CREATE TRIGGER " + name + " AFTER " + event + " ON " + quote_name(stage_name(table.name)) +
                            " WHEN " + std::string{internal::live_function} + "() = 1 BEGIN SELECT " +
                            std::string{internal::act_function} + "(); END";
    if (auto made = run_with_library(db_, sql); !made) return made;
  }
  return {};
}

/// BEFORE triggers see the row with its affinities applied and its generated columns computed.
Result<void> StageSet::create_claims(Stage& stage) {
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
    if (auto made = run_with_library(db_, sql); !made) return made;
  }
  stage.claims = true;
  return {};
}

}  // namespace ddb::sql
