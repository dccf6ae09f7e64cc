// Whether rows keep to FOREIGN KEY constraints: which changes touch them, and what must hold when the statement or transaction ends.
//
// SQLite counts violations as it goes; here the changed key values are remembered and looked at when the time comes:
//   FK1. A key value K of a constraint is violated when a child row holds K and no parent row does.
//   FK2. Every change that can violate K (a child row with K appears, a parent row with K goes) puts K on the list.
//   FK3. Looking changes nothing, so K may stay on the list when the change was undone.
//   FK4. Actions wait for the end too, but are for the children of that moment: REPLACE may have put another parent in the
//        old one's place, and who refers to K since then means the new one.
//   FK5. RESTRICT alone does not wait: a child that refers to K while its parent goes is one too many, even if it goes next.
//        For PostgreSQL's clients it waits like the other actions.
//   FK6. The commit validates the search for a gone parent's children (P12), so without an index any change of their table fails it.
//        Where the transaction cannot be repeated then, the statement's search is not validated, and is repeated just before the commit.
//        Otherwise a schema change, whose commit may take seconds, would hardly ever succeed beside writers of that table.
// So savepoints need no counters, 500 new children cost one look at their parents, and 20 000 parents that go one look at the children.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sql/constraint/constraint_keys.hpp"
#include "sql/constraint/foreign_key_index.hpp"
#include "sql/constraint/held_changes.hpp"
#include "sql/constraint/key_order.hpp"
#include "sql/constraint/parent_set.hpp"
#include "sql/row/query.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/spill_queue.hpp"
#include "sql/schema/foreign_key.hpp"

namespace ddb::sql {

/// What one transaction's changes demand of the constraints. Not thread-safe.
class ForeignKeyChecks {
 public:
  /// What an action does (CASCADE, SET NULL, SET DEFAULT), as a part of the user's statement.
  struct Change {
    const Table& child;
    const std::string& where;                    // its rows that fulfil this
    const std::string& set;                      // are updated by this list; empty: they go
    std::span<const ValueView> parameters = {};  // of both
    bool loaded = false;                         // the rows are where they are changed, by fetch_children()
    int depth = 0;                               // of actions that run within each other
  };
  using RunAction = std::function<Result<void>(const Change& change)>;

  /// K18: whether all these keys of rows and of unique index entries exist. False: unknown. May be empty.
  using FindParents = std::function<Result<bool>(std::vector<Bytes> rows, std::vector<Bytes> entries)>;

  /// `place`: SQLite's name of the schema that the tables are in, main or temp.
  explicit ForeignKeyChecks(sqlite3* db, std::string place = "main") : db_{db}, place_{std::move(place)}, parents_{db, place_} {}

  /// RESTRICT waits for the end of the statement, and the oldest constraint acts first.
  void act_as_postgres() { as_postgres_ = true; }
  void tell_by(MayTell may_tell) { may_tell_ = std::move(may_tell); }
  /// As SessionOptions::assign_cascaded.
  using Assign = std::function<std::string(const std::string& value, const Column& from, const Column& to)>;
  void assign_by(Assign assign) { assign_ = std::move(assign); }
  /// Key values beyond one batch go to temporary files, whose errors are those of end_statement().
  void spill_by(const SpillPolicy& policy) { spill_ = policy; }
  /// How a query finds parents, whose rows it has to lock (K5). None: no such query runs.
  enum class Lookup : uint8_t { none, by_row_key, by_index };
  /// `refer` is called before and after each query that looks for parents.
  void refer_by(std::function<void(Lookup)> refer) { refer_ = std::move(refer); }
  /// FK6. Is called with true before a search in this child table, and returns whether it has suspended validation; if so, with false after it.
  void postpone_by(std::function<bool(uint64_t child, bool begins)> postpone) { postpone_ = std::move(postpone); }
  /// The schema must outlive its use. Its constraints are read once a row changes: hundreds of definitions may come first.
  void use_schema(const Schema& schema);
  /// One row of `table` changed; no `before`: inserted; no `after`: deleted. Once more, and `beyond`, with what it is on the other side
  /// of a migration, where Schema::beyond has the table.
  void on_change(uint64_t table, const RowView* before, const RowView* after, bool beyond = false);
  /// SN3: on_change() only adds to `held` from now on; nullptr: it works as usual again.
  void hold_in(HeldChanges* held) { held_ = held; }
  /// Calls on_change() with each of them. Errors: of their file; failed: a table has other columns by now.
  Result<void> catch_up(const HeldChanges& held);

  /// False: on_change() ignores the table.
  bool involves(uint64_t table);
  /// The positions of the table's columns that refer to parents.
  std::vector<size_t> child_columns(uint64_t table);
  /// Adds the keys of the rows that `row` refers to by immediate constraints within `columns`, as far as they follow from its values.
  void add_parent_rows(uint64_t table, const RowView& row, std::span<const size_t> columns, std::vector<Bytes>& keys);

  /// Rows of this parent show when its children follow (key_order.hpp): act_now() is due behind each that has changed.
  bool acts_at_once(uint64_t parent);
  /// What acts when a row of the parent changes, and then of the children, and theirs.
  std::vector<const ForeignKey*> acting_below(uint64_t parent);
  /// Within the statement, of all that has changed so far. What is left to be done runs behind the row that this is within, or at the end.
  Result<void> act_now(const RunAction& run, bool defer_all);

  /// So that act_now() need not look for the children of each row: a row is about to be deleted, with others.
  void expect_deleted(uint64_t table, const RowView& row);
  /// Has the children loaded that actions are going to change, and those of children that go as well, which `load` expects to be deleted.
  using LoadChildren = std::function<Result<void>(const Table& child, const std::string& where, bool go)>;
  Result<void> fetch_children(const LoadChildren& load);
  /// They are not there any more.
  void forget_children();

  /// The statement is over: runs the actions, then checks what is not deferred (`defer_all`: the rest too is left for
  /// the commit). failed: "FOREIGN KEY constraint failed" and its like.
  Result<void> end_statement(const RunAction& run, bool defer_all, const FindParents& find = {});
  /// The statement failed: what it demanded is forgotten.
  void abandon_statement();
  /// SET CONSTRAINTS ... DEFERRED: what may wait for the commit does, until the transaction ends.
  void defer(bool all) { defers_ = all; }
  bool defers() const { return defers_; }
  /// SET CONSTRAINTS name IMMEDIATE: the constraints of these names, in lower case, no longer wait for the commit. A name is
  /// forgotten when its constraint is dropped, or the transaction ends.
  void set_immediate(std::set<std::string> names) { immediate_ = std::move(names); }
  const std::set<std::string>& immediate() const { return immediate_; }
  /// Checks what these constraints had left for the commit before.
  Result<void> check_immediate();
  /// Before the commit, or before the table `child` goes; zero: all.
  Result<void> check_deferred(uint64_t child = 0, const FindParents& find = {});
  bool has_deferred() const { return !deferred_.empty(); }
  /// FK6: repeats the searches that were not validated.
  Result<void> check_postponed();
  bool has_postponed() const { return !postponed_.empty(); }
  void end_transaction();
  class Suspended;

 private:
  using KeyId = ConstraintId;  // while the schema lacks the constraint, there are no rows to look at
  struct Gone {                // of a parent row: its key's old and, after an UPDATE, new values
    KeyId key;
    std::vector<Value> before;
    std::vector<Value> after;  // empty: deleted
  };
  using Demand = std::pair<KeyId, Bytes>;  // the constraint, key values as a row
  using DemandIterator = std::set<Demand>::const_iterator;
  /// FK4, by the constraint and the parent's key: child rows by what identifies them.
  using NewerRows = std::map<std::pair<KeyId, Bytes>, std::vector<std::vector<Value>>>;
  /// The parents whose actions have yet to run.
  struct GoneParents {
    std::unique_ptr<SpillQueue> earlier{};  // null: none
    std::vector<Gone> latest{};
    ConstraintKeys keys{};  // folded, of those that have an action
    NewerRows newer{};

    bool empty() const { return latest.empty() && earlier == nullptr; }
  };

  void read_keys();
  bool is_immediate(const ForeignKey& key) const;
  void demand(KeyId key, std::vector<ValueView> values);
  void leave_parent(KeyId id, const ForeignKey& key, const RowView& child, const std::vector<ValueView>& values);
  void note(const Result<void>& result);
  bool has(const ConstraintKeys& keys, const Demand& key);
  Result<void> spill_gone();
  Result<std::vector<Gone>> take_gone(SpillQueue& from);
  Result<void> check_or_defer(const std::set<Demand>& demands, const FindParents& find);
  Result<void> end_run();
  Result<void> act_on_gone(const RunAction& run);
  KeyAction action_of(const Gone& gone) const;
  Result<void> act_on_all(const std::vector<Gone>& all, const NewerRows& newer, const RunAction& run);
  Result<void> act(std::span<const Gone> all, const NewerRows& newer, const RunAction& run);
  std::string cascade_list(const ForeignKey& key, const std::function<std::string(size_t place)>& new_value) const;
  Result<void> act_alone(const Gone& gone, const NewerRows& newer, const RunAction& run);
  Result<void> act_together(std::span<const Gone> all, const NewerRows& newer, const RunAction& run);
  Result<void> check_together(const std::set<Demand>& demands, const FindParents& find);
  Result<void> check(const std::set<Demand>& demands, bool may_postpone = true);
  Result<void> search_children(KeyId id, const std::vector<std::vector<Value>>& parents,
                               const std::function<Result<void>()>& search);
  Result<std::vector<std::vector<Value>>> without_parent(const ForeignKey& key, DemandIterator first, DemandIterator last);
  Result<void> check_children(const ForeignKey& key, const std::vector<std::vector<Value>>& orphaned);
  std::unexpected<Error> lacks_parent(const ForeignKey& key, const std::vector<Value>& values) const;
  Result<void> check_restricted(const ForeignKey& key, const std::string& children, const std::vector<ValueView>& values);
  Result<bool> any_row(const std::string& table, const std::string& where, const std::vector<ValueView>& values);

  sqlite3* db_;
  MayTell may_tell_;
  Assign assign_;
  std::function<void(Lookup)> refer_ = [](Lookup) {};
  std::function<bool(uint64_t, bool)> postpone_ = [](uint64_t, bool) { return false; };
  std::string place_;
  ParentSet parents_;
  const Schema* unread_ = nullptr;
  std::shared_ptr<const ForeignKeyIndex> index_ = std::make_shared<const ForeignKeyIndex>();
  int depth_ = 0;                                              // of actions that run
  std::map<KeyId, std::vector<std::vector<Value>>> expected_;  // parents' keys that are about to go
  std::set<std::pair<KeyId, Bytes>> fetched_;                  // those whose children are loaded
  std::set<KeyId> all_fetched_;
  SpillPolicy spill_;
  GoneParents gone_;
  ConstraintKeys demands_;    // of the statement (FK2, FK3)
  ConstraintKeys deferred_;   // of the transaction
  ConstraintKeys postponed_;  // FK6
  std::set<std::string> immediate_;
  bool as_postgres_ = false;
  bool defers_ = false;
  bool defers_all_ = false;       // the statement that is ending leaves everything to the commit
  Result<void> broken_;           // the statement touched a constraint that makes no sense, broke MATCH FULL, or could not spill
  std::optional<KeyId> lacking_;  // it touched one whose parent table is not there
  ConstraintKeys restricted_;     // FK5: parents' keys that have gone in the run so far
  Result<void> restrained_;
  HeldChanges* held_ = nullptr;
  int suspended_ = 0;
};

/// Sets aside what the running statement demands, for as long as another one runs within it.
class ForeignKeyChecks::Suspended {
 public:
  explicit Suspended(ForeignKeyChecks& checks) : checks_{checks} { exchange(1); }
  ~Suspended() { exchange(-1); }
  Suspended(const Suspended&) = delete;
  Suspended& operator=(const Suspended&) = delete;

 private:
  void exchange(int change) {
    checks_.suspended_ += change;
    std::swap(depth_, checks_.depth_), std::swap(defers_all_, checks_.defers_all_);
    std::swap(gone_, checks_.gone_), std::swap(demands_, checks_.demands_);
    std::swap(broken_, checks_.broken_), std::swap(lacking_, checks_.lacking_);
    std::swap(restricted_, checks_.restricted_), std::swap(restrained_, checks_.restrained_);
    std::swap(held_, checks_.held_);
  }

  ForeignKeyChecks& checks_;
  int depth_ = 0;
  bool defers_all_ = false;
  GoneParents gone_;
  ConstraintKeys demands_;
  Result<void> broken_, restrained_;
  std::optional<KeyId> lacking_;
  ConstraintKeys restricted_;
  HeldChanges* held_ = nullptr;
};

}  // namespace ddb::sql
