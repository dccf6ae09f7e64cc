// Statements made ready to run: rewritten, prepared, and kept for the next time.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "sql/access/rights.hpp"
#include "sql/condition/constraint.hpp"
#include "sql/execute/by_key.hpp"
#include "sql/execute/session_options.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/parse/sources.hpp"
#include "sql/read/totals_query.hpp"
#include "sql/row/query.hpp"
#include "sql/write/plain_insert.hpp"
#include "sql/write/row_change.hpp"
#include "sql/write/stage.hpp"
#include "sql/write/temporary.hpp"

namespace ddb::sql {

class BatchPlan;
class FragmentPlan;
struct ViewPaths;

namespace optimize {
class PlanVariants;
}

/// A SELECT, EXPLAIN, INSERT, UPDATE or DELETE of one schema version on one connection.
struct Plan {
  StatementKind kind = StatementKind::select;
  std::string tag;
  std::vector<std::string> parameters;  // names by number; empty for those without
  std::vector<ColumnInfo> columns;      // of its rows; empty: it returns none
  StatementEffects effects{};
  Query main;
  std::unique_ptr<ByKey> by_key;        // the same without read tables and stages, of a statement about one row
  std::optional<PlainInsert> plain_insert;  // the same without the stage, of many rows
  std::unique_ptr<TotalsQuery> totals;  // the same by totals that the ranges add up, where they can
  std::unique_ptr<FirstQuery> first;    // of a SELECT whose ranges can leave out all but its first rows
  Query load;                           // UPDATE, DELETE on a table: pages its rows in
  uint64_t table = 0;                   // that a change is of; zero: a view, or a temporary one
  uint64_t emptied = 0;                 // the table or partition of which a DELETE takes all rows; zero: none
  Query source;                         // INSERT from a query: gives its rows, which `row_text` takes one by one
  std::string row_text;
  std::string large_text{};             // its text, if it may become a RowChange when it outgrows the stage
  bool has_late_values = false;         // of that RowChange
  bool has_snapshot = false;            // it follows SN1 and SN2
  bool reads_own_table = false;         // and has queries that would see its rows otherwise
  bool claims = false;                  // conflicting rows are looked up first
  bool only_ignores = false;  // it leaves the rows that are in its way as they are
  bool in_pieces = false;               // its rows need not be in the stage all at once
  bool plain_erase = false;             // DELETE in pieces: only the first one needs the stage
  std::vector<size_t> proposed;         // of an upsert: columns_set_as_proposed()
  std::vector<size_t> maybe_proposed;   // and all that it assigns, whatever the value
  bool one_row = false;                 // INSERT of one row of VALUES
  bool on_view = false;                 // its triggers do the work
  OnConflict on_conflict = OnConflict::none;
  bool can_lift = false;                // INSERT of literals: rows may run one by one
  MisleadingForms forms{};
  bool temporary = false;               // it changes temporary objects, and nothing else
  bool reads_temporary = false;         // it may
  std::string secured{};                // a table whose policies it has (SE13); empty: none. `main` may have one more result column
  std::vector<std::string> audited{};   // tables that it uses, and that ask to be told of
  std::shared_ptr<optimize::PlanVariants> variants{};  // of its queries, from its first run on (optimizer.hpp)
  bool skips_totals = false;            // `main` now reads less than `totals` would
  std::shared_ptr<FragmentPlan> fragments{};  // once it has met a large table (fragment_runner.hpp)
  std::shared_ptr<BatchPlan> batches{};       // the same (batch_runner.hpp)
  std::optional<uint64_t> examined_max{};     // rows, by any complete run of a SELECT
  bool is_part = false;                 // it is a fragment itself, merges some, or belongs to a BatchPlan
  bool reuses_snapshot = false;         // P16 is safe for it, and it has read only by key so far
  uint8_t fresh_runs = 0;               // so many of its next lone runs ask the oracle first, because one needed P22

  // Stored functions and their triggers (write/routines.hpp).
  bool calls = false;                           // it may call some
  bool source_calls = false;                    // so may the source of `rows`
  bool fires_before = false;                    // triggers run before each of `rows`
  bool reads_relations = true;                  // false: it certainly names no table or view
  bool has_cursors = true;                      // false: nor any other source of rows; of `ahead`, if there is one
  Query ahead{};                                // the argument of pg_ahead()
  std::string behind{};                         // the statement with one more parameter in its place; else its text, if RT5 needs it
  bool has_marked_calls = false;                // RT5
  std::shared_ptr<const TriggerSet> triggers{};  // of the relation that it changes
  Assigned assigned{};                          // known if there are any
  std::optional<RowChange> rows{};              // it runs row by row
  uint64_t role = everybody;                    // whose rights it was made with
  std::shared_ptr<const ViewPaths> view_paths{};  // that it was checked with
  Waivers waivers{};                            // under which it was last found to be allowed
  bool is_running = false;
  std::shared_ptr<Plan> next{};                 // of the same text: for another role, or for a run within this one's

  bool is_busy() const;
  bool may_have_fragments() const { return kind == StatementKind::select && variants != nullptr && !is_part; }
  /// The query that batches may replace: a SELECT, or the source of an INSERT. nullptr: it has none.
  const Query* report_query() const { return source && !load ? &source : kind == StatementKind::select && !is_part ? &main : nullptr; }
  bool changes() const { return kind != StatementKind::select && kind != StatementKind::explain; }
  /// Of the rows that an UPDATE or DELETE finds (K5).
  env::LockMode lock_mode() const { return kind == StatementKind::erase ? env::LockMode::update : env::LockMode::no_key_update; }
};

/// Makes plans, and remembers the latest. Not thread-safe.
class Planner {
 public:
  Planner(sqlite3* db, Stages& stages, const Temporary& temporary, const ProgramTriggers& programs, const SessionOptions& options)
      : db_{db}, stages_{stages}, temporary_{temporary}, programs_{programs}, options_{options} {}

  /// Forgets all plans. The schema must outlive its use.
  void use_schema(const Schema& stored);
  /// With the session's temporary triggers.
  const Schema& schema() const { return *schema_; }
  /// The number of texts whose plans are kept.
  size_t size() const { return kept_.size(); }

  /// Of the statement, and of the views that it may read and the triggers that it may fire.
  MisleadingForms forms_of(const ParsedStatement& s);
  MisleadingForms forms_of_triggers() const { return MisleadingForms{} | stored_forms_ | temporary_forms_; }

  /// Plans are kept and found for this role from now on.
  void plan_for(uint64_t role) { role_ = role; }
  /// Those of the statement that is being planned or run; nullptr: none. Plans are kept for these.
  const ViewPaths*& view_paths() { return view_paths_; }
  /// A plan made before that does not run now; nullptr: none.
  std::shared_ptr<Plan> find(std::string_view sql, const ViewPaths* paths = nullptr);
  /// Prepares a statement that is none of transaction control, PRAGMA, and DDL but for temporary objects.
  SqlResult<std::shared_ptr<Plan>> make(const ParsedStatement& s);
  /// The same of the executor's own text, which may have reserved names and is not kept. `whole`: false if it writes one row of a RowChange.
  SqlResult<std::shared_ptr<Plan>> make_own(const ParsedStatement& s, bool whole);
  /// From now on find() gives this plan for the statement.
  std::shared_ptr<Plan> keep(const ParsedStatement& s, std::shared_ptr<Plan> shared);

 private:
  SqlResult<std::shared_ptr<Plan>> make_query(const ParsedStatement& s, Edits& edits);
  bool names_temporary(const ParsedStatement& s) const;
  StatementEffects effects_with_temporary(const ParsedStatement& s) const;
  void note_calls(const ParsedStatement& s, Plan& plan) const;
  SqlResult<void> note_programs(const ParsedStatement& s, RowChange::Target target, const Table* table, Plan& plan) const;
  /// Of a table or view that is read, or changed, under a schema's name, and is not there.
  std::optional<SourceName> misplaced_name(const ParsedStatement& s, const DmlHead& change) const;
  /// So it is in every table that the statement names and that has such a column.
  bool is_decimal(const ParsedStatement& s, std::string_view column) const;
  /// What read tables need in any text.
  void fit_read_tables(const ParsedStatement& s, Edits& edits) const;
  SqlResult<std::shared_ptr<Plan>> make_select(const ParsedStatement& s);
  SqlResult<std::shared_ptr<Plan>> make_temporary(const ParsedStatement& s);
  /// `said`: the user's, which the plan is kept for.
  SqlResult<std::shared_ptr<Plan>> make_dml(const ParsedStatement& s, const Head& head, const Table& table, const ParsedStatement& said);
  bool must_convert(const ParsedStatement& s, const Table& table) const;
  SqlResult<std::shared_ptr<Plan>> make_typed(const ParsedStatement& s, const Head& head, const Table& table, const ParsedStatement& said);
  SqlResult<std::shared_ptr<Plan>> make_changed(const ParsedStatement& s, const std::string& text, const Table& table);
  void take_rows_apart(const ParsedStatement& s, const Head& head, const Table& table, Plan& plan) const;
  SqlResult<std::shared_ptr<Plan>> make_on_view(const ParsedStatement& s, const Head& head, const std::string& view);
  SqlResult<Query> prepare(const ParsedStatement& s, Edits& edits);
  SqlError refused(const DmlHead& head, const ParsedStatement& s, const Table& table, SqlError error);
  SqlError prepare_error(const ParsedStatement& s, const Edits& edits) const;
  std::shared_ptr<Plan> keep(const ParsedStatement& s, Plan plan) { return keep(s, std::make_shared<Plan>(std::move(plan))); }

  static constexpr size_t plans_max = 256;
  static constexpr size_t text_bytes_max = 16 << 10;  // longer texts are not kept: they hardly come again

  sqlite3* db_;
  Stages& stages_;
  const Temporary& temporary_;
  const ProgramTriggers& programs_;
  const SessionOptions& options_;
  uint64_t role_ = everybody;
  const ViewPaths* view_paths_ = nullptr;
  bool is_own_ = false;      // make_own() is at work
  bool is_one_row_ = false;  // for one row
  const Schema* schema_ = nullptr;
  bool has_decimals_ = false;           // a table has columns of them
  MisleadingForms stored_forms_{};      // in the schema's views and triggers
  MisleadingForms temporary_forms_{false, false};  // in temporary ones, of which nobody says when they go
  uint64_t next_totals_ = 1;
  struct Kept {
    std::string text;
    std::shared_ptr<Plan> plan;
  };
  std::list<Kept> kept_;  // latest first
  std::unordered_map<std::string_view, std::list<Kept>::iterator> by_text_;
};

}  // namespace ddb::sql
