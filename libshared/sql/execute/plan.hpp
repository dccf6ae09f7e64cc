// A statement that is ready to run on one connection, for one version of the schema. `Plan` has what every statement needs, and its
// `body` has the rest:
//
//   SelectPlan            SELECT
//   PartPlan              a query that the executor has split from another one
//   ExplainPlan           EXPLAIN of any statement
//   TableChangePlan       a change of a stored table: an Insertion, or the Search of an UPDATE or DELETE
//   ViewChangePlan        a change that triggers carry out
//   TemporaryChangePlan   a change of a temporary table or view
//   TemporaryDdlPlan      CREATE, DROP or ALTER of a temporary object
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sql/access/rights.hpp"
#include "sql/condition/constraint.hpp"
#include "sql/execute/by_key.hpp"
#include "sql/parse/head.hpp"
#include "sql/read/totals_query.hpp"
#include "sql/row/query.hpp"
#include "sql/write/plain_insert.hpp"
#include "sql/write/row_change.hpp"

namespace ddb::sql {

class BatchPlan;
class FragmentPlan;

namespace optimize {
class PlanVariants;
}

/// Besides Plan::main, a SELECT has one member for each other way in which it may run (way_chooser.hpp). nullptr: it has no such way.
struct SelectPlan {
  std::unique_ptr<ByKey> by_key{};
  std::unique_ptr<TotalsQuery> totals{};
  std::unique_ptr<FirstQuery> first{};
  std::shared_ptr<FragmentPlan> fragments{};  // made when it first meets a large table
  std::shared_ptr<BatchPlan> batches{};       // the same
  std::optional<uint64_t> examined_max{};     // rows, by any complete run
  uint8_t fresh_runs = 0;                     // so many of its next lone runs ask the oracle first, because one needed P22
};

/// A fragment, the merge of fragments, or a query of a BatchPlan. It is never split again.
struct PartPlan {};

struct ExplainPlan {};

/// What a change runs outside of SQLite: stored functions and their triggers (../write/routines.hpp).
struct ChangePrograms {
  struct EachRow {
    RowChange change;
    bool source_calls = false;  // the query that finds the rows may call functions
    bool fires_before = false;  // triggers run before each row
  };

  std::shared_ptr<const TriggerSet> triggers{};  // of the changed relation; nullptr: none
  Assigned assigned{};                           // known if there are triggers or calls
  std::optional<EachRow> each_row{};             // nullopt: SQLite can write all rows in one run
};

/// How a change runs on the stages (../write/stage.hpp).
struct Staging {
  enum class Snapshot : uint8_t {
    none,
    implied,  // it follows SN1 and SN2, and none of its queries could see its own rows
    needed,   // it follows them, and its queries need a snapshot for that
  };

  OnConflict on_conflict = OnConflict::none;
  bool claims = false;        // conflicting rows are looked up first
  bool only_ignores = false;  // conflicting rows stay as they are
  Snapshot snapshot = Snapshot::none;

  env::LockMode claim_mode() const { return only_ignores ? env::LockMode::key_share : env::LockMode::no_key_update; }
};

/// The rows of an INSERT.
struct Insertion {
  /// A query whose rows are inserted in pieces.
  struct Source {
    Query query;
    PrintedStatement row;  // the INSERT of one of its rows
    std::shared_ptr<BatchPlan> batches{};
  };

  std::optional<PlainInsert> plain{};
  std::optional<Source> source{};
  std::vector<size_t> proposed{};        // of an upsert: columns_set_as_proposed()
  std::vector<size_t> maybe_proposed{};  // all columns that an upsert assigns, whatever the value
  bool one_row = false;                  // it has one row of VALUES
  bool can_lift = false;                 // rows of literals may run one by one, as parameters
};

/// The rows of an UPDATE or DELETE.
struct Search {
  enum class Pieces : uint8_t {
    none,     // all rows must be in the stage at once
    staged,   // they may pass through it in pieces
    by_keys,  // of a DELETE: only the first piece needs the stage
  };

  Query load{};  // pages them into the stage
  Pieces pieces = Pieces::none;
  uint64_t emptied = 0;  // the table or partition of which a DELETE takes all rows; zero: none
};

struct TableChangePlan {
  /// What it takes to begin anew as a RowChange when the rows outgrow the stage.
  struct Overflow {
    std::string text;
    bool has_late_values = false;
  };

  uint64_t table = 0;
  std::variant<Insertion, Search> rows{};
  Staging staging{};
  ChangePrograms programs{};
  std::unique_ptr<ByKey> by_key{};  // nullptr: it is no statement about one row
  std::optional<Overflow> overflow{};
};

/// Also of a temporary table whose triggers may change stored ones, and of any other statement that is left to SQLite.
struct ViewChangePlan {
  Staging staging{};
  ChangePrograms programs{};
};

struct TemporaryChangePlan {
  ChangePrograms programs{};
};

struct TemporaryDdlPlan {};

/// Of a statement that may call stored functions. Only those of a SELECT differ from the defaults.
struct RoutineUse {
  bool reads_relations = true;    // false: it certainly names no table or view
  bool has_cursors = true;        // false: nor any other source of rows; of `ahead`, if there is one
  bool calls_stable = true;       // false: only its views may call a STABLE function
  bool has_marked_calls = false;  // RT5
  Query ahead{};                  // the argument of pg_ahead()
  std::string behind{};           // the statement with one more parameter in its place; else its text, if RT5 needs it
};

/// What the check of privileges has left for each run to do.
struct Clearance {
  std::string secured{};  // a table whose policies it has (SE13); empty: none. `main` may have one more result column
  std::vector<std::string> audited{};  // tables that it uses, and whose uses are logged
  Waivers waivers{};                   // under which it was last found to be allowed

  bool has_policies() const { return !secured.empty(); }
};

struct Plan {
  using Body =
      std::variant<SelectPlan, PartPlan, ExplainPlan, TableChangePlan, ViewChangePlan, TemporaryChangePlan, TemporaryDdlPlan>;

  StatementKind kind = StatementKind::select;
  std::string tag{};
  std::vector<std::string> parameters{};  // names by number; empty for those without
  std::vector<ColumnInfo> columns{};      // of its rows; empty: it returns none
  Query main{};
  Body body;

  StatementEffects effects{};
  MisleadingForms forms{};
  std::optional<RoutineUse> calls{};  // nullopt: it calls no stored function
  Clearance clearance{};
  bool reads_temporary = false;  // it may

  std::shared_ptr<optimize::PlanVariants> variants{};  // of its queries, from its first run on (optimizer.hpp)
  bool reuses_snapshot = false;                        // P16 is safe for it, and it has read only by key so far
  bool is_running = false;

  // Each of these returns nullptr for a statement that has no such part.
  template <class Kind>
  auto* as(this auto& self) {
    return std::get_if<Kind>(&self.body);
  }
  auto* insertion(this auto& self) {
    auto* const change = self.template as<TableChangePlan>();
    return change != nullptr ? std::get_if<Insertion>(&change->rows) : nullptr;
  }
  auto* search(this auto& self) {
    auto* const change = self.template as<TableChangePlan>();
    return change != nullptr ? std::get_if<Search>(&change->rows) : nullptr;
  }
  const Staging* staging() const {
    if (const auto* const change = as<TableChangePlan>()) return &change->staging;
    return as<ViewChangePlan>() != nullptr ? &as<ViewChangePlan>()->staging : nullptr;
  }
  const ChangePrograms* programs() const {
    if (const auto* const change = as<TableChangePlan>()) return &change->programs;
    if (const auto* const change = as<ViewChangePlan>()) return &change->programs;
    return as<TemporaryChangePlan>() != nullptr ? &as<TemporaryChangePlan>()->programs : nullptr;
  }
  ByKey* by_key() const {
    if (const auto* const select = as<SelectPlan>()) return select->by_key.get();
    return as<TableChangePlan>() != nullptr ? as<TableChangePlan>()->by_key.get() : nullptr;
  }
  /// The query that batches may replace: a SELECT, or the source of an INSERT.
  const Query* report_query() const;

  /// The stored table that it changes; zero: none.
  uint64_t table() const { return as<TableChangePlan>() != nullptr ? as<TableChangePlan>()->table : 0; }
  bool changes() const { return kind != StatementKind::select && kind != StatementKind::explain; }
  /// True if it changes temporary objects, and nothing else.
  bool is_temporary() const { return as<TemporaryChangePlan>() != nullptr || as<TemporaryDdlPlan>() != nullptr; }
  bool is_busy() const;
  /// Frees the trees that its queries hold for the optimizer, which would then parse their texts.
  void drop_statements();
  /// Of the rows that an UPDATE or DELETE finds (K5).
  env::LockMode lock_mode() const { return kind == StatementKind::erase ? env::LockMode::update : env::LockMode::no_key_update; }
};

}  // namespace ddb::sql
