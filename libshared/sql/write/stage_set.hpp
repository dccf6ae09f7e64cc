// The stages of a connection as objects in SQLite's schema: tables, triggers and indexes, each made when a statement first needs it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "sql/constraint/foreign_key_checks.hpp"
#include "sql/numbering/row_ids.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/query.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/write/program_triggers.hpp"
#include "sql/write/text_writer.hpp"

namespace ddb::sql {

class OneRowTable;

struct Stage {
  const Table* table;
  std::string name;  // t$w
  RowWriter writer;
  Query insert;                       // pages a row in
  std::vector<size_t> claim_columns;  // what the claim trigger passes
  bool claims = false;                // it has the claim triggers
  /// True if user columns shadow rowid, _rowid_ and oid. SQLite then numbers the staged rows, and `rowids` maps those numbers
  /// to the stored ones.
  bool rowid_is_shadowed = false;
  std::unordered_map<int64_t, int64_t> rowids = {};
  std::set<int64_t> paged = {};   // of the rows that were there before
  const Table* beyond = nullptr;  // SC10: the table as the other side has it, if foreign keys there want to hear of changes
  std::optional<RowDecoder> decoder = {};  // of that
  std::unique_ptr<TextWriter> text = {};   // of a full-text table, in place of `writer`
  Query remove = {};                       // of that: takes a row off the stage
  size_t dry_rows = 0;                     // of the dry pass
  size_t dry_draws = 0;
  std::shared_ptr<OneRowTable> one_row = {};  // once a plan needs it
};

/// Borrows its arguments. Not thread-safe.
class StageSet {
 public:
  StageSet(sqlite3* db, RowIds& row_ids, ForeignKeyChecks& foreign_keys, ProgramTriggers& programs)
      : db_{db}, row_ids_{row_ids}, foreign_keys_{foreign_keys}, programs_{programs} {}

  /// These are as those of Stages.
  void use_texts(std::function<std::string(const Table&, std::string_view)> text) { table_text_ = std::move(text); }
  bool use_triggers(bool on) { return std::exchange(triggers_, on) != on; }
  bool uses_triggers() const { return triggers_; }
  Result<void> use_schema(const Schema& schema);
  void forget();
  Result<void> prepare(const std::string& table_or_view, bool claims);
  bool is_shadow_table(uint64_t table) const { return shadow_tables_.contains(table); }
  std::vector<Bytes> take_folds();

  const Schema& schema() const { return *schema_; }
  /// By table id. They last until use_schema() or forget().
  const std::map<uint64_t, std::unique_ptr<Stage>>& all() const { return stages_; }
  /// Of a table that is prepared.
  Stage& at(uint64_t table) const { return *stages_.at(table); }
  /// The same. Plans share it, because SQLite prepares all statements again when a virtual table is dropped.
  std::shared_ptr<OneRowTable> one_row(uint64_t table);
  /// nullptr: there is none.
  Stage* find(uint64_t table) const;
  /// A trigger's statement needs claims, whatever the statement that fires it says.
  bool always_claims() const { return always_claims_; }

 private:
  Result<Stage*> stage_of(uint64_t table);
  Result<void> create_text(Stage& stage);
  Result<void> create_triggers(const std::string& table_or_view, std::vector<std::string>& writes);
  Result<void> create_shadow_stages(const std::string& view, std::vector<std::string>& writes);
  Result<void> create_actions(const Table& table, std::vector<std::string>& writes);
  Result<void> create_claims(Stage& stage);

  sqlite3* db_;
  RowIds& row_ids_;
  ForeignKeyChecks& foreign_keys_;
  ProgramTriggers& programs_;
  std::function<std::string(const Table&, std::string_view)> table_text_;
  const Schema* schema_ = nullptr;
  std::map<uint64_t, std::unique_ptr<Stage>> stages_;
  /// By table or view, those that its triggers change; in lower case.
  std::map<std::string, std::vector<std::string>> triggers_ready_;
  std::vector<std::string> view_triggers_;  // to drop with the schema
  std::set<uint64_t> shadow_tables_;
  uint64_t one_row_tables_ = 0;
  int64_t text_slot_ = 0;  // in the totals of full-text tables; zero: none is drawn yet
  bool triggers_ = true;
  bool always_claims_ = false;
};

}  // namespace ddb::sql
