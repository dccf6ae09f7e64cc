// The triggers that SQLite does not run (routines.hpp, trigger_body.hpp): which a relation has, their order, and those that wait for the end of their
// statement (RT3) or transaction.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sql/row/rows.hpp"
#include "sql/write/deferred_triggers.hpp"
#include "sql/write/routines.hpp"
#include "sql/write/trigger_body.hpp"
#include "sql/write/trigger_queue.hpp"
#include "sql/write/with_parts.hpp"

namespace ddb::sql {

enum class Timing : uint8_t { before, after };  // INSTEAD OF counts as before

/// Those of one table or view, sorted by name.
struct TriggerSet {
  struct One {
    Trigger trigger;
    Routines::Traits traits;
    Timing timing = Timing::after;
    Event event = Event::insert;
    std::vector<std::string> columns = {};  // of UPDATE OF; empty: any
    std::optional<TriggerBody> body = {};
    /// It fires only for the rows of the partitions with these ids, or for statements that name them; zero is the root. nullopt: for all.
    std::optional<std::set<uint64_t>> partitions = {};

    /// `assigned`: nullptr if the columns are unknown.
    bool is_for(Timing when, Event change, const Assigned& assigned) const;
  };
  std::string relation;
  std::vector<One> all = {};     // the programs
  std::vector<One> bodies = {};  // the newest first, as SQLite runs them; rules by name
  bool is_partitioned = false;
  /// With BEFORE INSERT triggers for rows: for the id of each partition, the ids and names of itself and of those above it.
  std::map<uint64_t, std::map<uint64_t, std::string>> ancestors = {};

  /// Some have to run between the rows of such a change (RT2).
  bool needs_each_row(Event event) const;
  /// The WHEN of some has to be evaluated as soon as a row is written.
  bool tests_each_row(Event event) const;
  /// An UPDATE may also fire those of DELETE and INSERT, for a row that changes its partition.
  bool has_for_rows(Timing timing, Event event) const;
};

/// Of one session. Not thread-safe.
class ProgramTriggers {
 public:
  using Change = TriggerEvent;
  /// What the earlier parts of a statement have done: batches of COPY, or changes in a WITH.
  struct Parts {
    TriggerQueue rows = {};
    std::vector<Change> begun = {};
    NextPart next = NextPart::none;        // what follows the part that runs next
    std::shared_ptr<WithParts> with = {};  // nullptr: they are batches
  };
  /// What one statement has done so far.
  struct Statement {
    TriggerQueue rows = {};
    TriggerQueue untested = {};      // later rows, whose `skipped` is not known yet
    std::vector<Change> begun = {};  // it and its foreign keys, once for each relation and event
    std::string target = {};         // the relation that is being updated, and how
    Assigned assigned = {};
    std::optional<Change> written = {};  // the last row of a relation with bodies
    std::shared_ptr<Parts> parts = {};   // that it is one of; nullptr: it is whole
    std::shared_ptr<Parts> nested = {};  // of a statement that its programs run
    bool tests_condition = false;        // a nested statement is the WHEN of a trigger, which belongs to this one (RT1)
  };
  struct Truncation {
    std::string table;
    TruncatePhase phase = TruncatePhase::all;
  };
  using Defers = DeferredTriggers::Defers;

  explicit ProgramTriggers(sqlite3* db) : db_{db} {}

  /// nullptr: there is no interpreter, and so there are no such triggers.
  void run_by(Routines* routines) { routines_ = routines; }
  /// Again after temporary objects have changed. `enabled`: false hides all triggers.
  void use_schema(const Schema& schema, bool has_temporary, bool enabled);
  /// Has the next use_schema() keep the triggers of ENABLE REPLICA and ALWAYS where it hides the others.
  void act_as_replica(bool on) { as_replica_ = on; }
  bool acts_as_replica() const { return as_replica_; }
  bool any() const { return !known_->stored.empty() || !known_->temporary.empty(); }
  /// Makes a DELETE fire only the table's TRUNCATE triggers, until it is called with nullopt.
  void truncate(std::optional<Truncation> truncation) { truncation_ = std::move(truncation); }
  bool runs(const Trigger& trigger) const { return routines_ != nullptr && routines_->traits_of(trigger); }
  bool has_bodies(std::string_view relation) const { return known_->with_bodies.contains(to_lower(relation)); }
  /// The stored name of the function that this CREATE TRIGGER has the interpreter call; empty: none.
  std::string function_of(std::string_view create) const;
  /// nullptr: it has none.
  std::shared_ptr<const TriggerSet> of(std::string_view relation, bool temporary) const;

  /// Of the running statement. A nested one exchanges it for its own.
  Statement& statement() { return statement_; }
  /// A change of the relation begins, by the statement or by a foreign key. Runs the BEFORE triggers for the statement, once.
  SqlResult<void> begin(Change change);
  /// Runs the BEFORE or INSTEAD OF triggers of one row, and leaves its new values in `change`. False: the row is skipped.
  SqlResult<bool> before_row(Change& change);
  /// A row is being written. `columns`: their names; empty: unknown.
  void note_row(std::string_view relation, bool temporary, std::span<const Column> columns, const RowView* before,
                const RowView* after);
  /// Evaluates WHEN of the AFTER triggers for the rows that were noted since the last call.
  SqlResult<void> test_conditions();
  /// The columns that the running statement assigns in this row, or else those whose values differ.
  Assigned assigned_in(const Change& change, std::span<const Column> columns) const;
  /// Between the parts of a statement; nullptr: there is none. `nested`: within the running statement.
  std::shared_ptr<Parts>& parts(bool nested) { return nested ? statement_.nested : parts_; }
  /// Whether the statement that begins is a part.
  bool is_part(bool nested) const {
    const auto& parts = nested ? statement_.parts : parts_;
    return parts != nullptr && (parts->next != NextPart::none || parts->with != nullptr || !parts->begun.empty());
  }
  /// A change begins, perhaps as a part.
  void begin_part(bool nested);
  /// RT3. For a part that is not the last, they wait.
  SqlResult<void> end_statement(const Defers& defers);

  DeferredTriggers& deferred() { return deferred_; }
  /// Runs the deferred triggers that `defers` does not hold back any longer, also those that these cause.
  SqlResult<void> run_deferred(const Defers& defers);

 private:
  using Sets = std::map<std::string, std::shared_ptr<TriggerSet>>;  // by the relation, in lower case

  /// Sessions share it, unless their temporary objects matter.
  struct Known {
    Known() = default;
    /// `db`: the connection with the temporary objects; `own`: its triggers.
    Known(const Schema& schema, Routines& routines, sqlite3* db = nullptr, std::span<const Trigger> own = {},
          bool as_replica = false);
    void add_bodies(const Schema& schema, const std::vector<const Trigger*>& bodies, sqlite3* db);

    Sets stored, temporary;
    std::set<std::string> with_bodies;
  };

  SqlResult<bool> applies(const TriggerSet::One& one, Change& change);
  SqlResult<bool> fire(const TriggerSet::One& one, Change& change, const Transitions* transitions = nullptr);
  SqlResult<bool> fire_before(Change& change);
  SqlResult<bool> fire_before_insert(Change& change);
  SqlResult<bool> fits_named_partition(const Change& change);
  SqlResult<bool> changes_partition(Change& change);
  SqlResult<void> test_conditions(Change& change);
  SqlResult<void> queue_tested(Change change);
  SqlResult<void> fire_after(Statement& ended, const Defers& defers);
  bool runs_phase(TruncatePhase phase) const;

  sqlite3* db_;
  Routines* routines_ = nullptr;
  bool as_replica_ = false;
  std::optional<Truncation> truncation_;
  std::shared_ptr<const Known> known_ = std::make_shared<const Known>();
  Statement statement_;
  std::shared_ptr<Parts> parts_;
  DeferredTriggers deferred_;
};

}  // namespace ddb::sql
