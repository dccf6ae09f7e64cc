#include "sql/write/program_triggers.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/row/spill_queue.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema_text/old_definitions.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::sql {

namespace {

constexpr uint64_t first_temporary_trigger = uint64_t{1} << 63;  // above the ids of all triggers of a schema

bool is_fired_by(const TriggerSet::One& one, Timing timing, const TriggerEvent& change) {
  return one.traits.each_row != change.is_statement() && one.is_for(timing, change.event, change.assigned);
}

/// With its timing and its event.
TriggerSet::One head_of(const Trigger& trigger, Routines::Traits traits) {
  TriggerSet::One one{.trigger = trigger, .traits = std::move(traits), .timing = Timing::before};
  TriggerHead head = parse_trigger(parse_statement(trigger.sql));
  if (head.is_after || descriptor_of(trigger).marks.view_timing == "AFTER") one.timing = Timing::after;
  if (head.event == StatementKind::erase) one.event = one.traits.on_truncate ? Event::truncate : Event::erase;
  if (head.event == StatementKind::update) one.event = Event::update;
  one.columns = std::move(head.columns);
  return one;
}

/// UPDATE OF a generated column fires when a column that it reads is set, or may be set by a BEFORE trigger.
void follow_generated_columns(TriggerSet& set, const Table& table) {
  for (TriggerSet::One& one : set.all) {
    for (const std::string& name : std::vector{one.columns}) {
      const Column* const column = table.find_column(name);
      if (column == nullptr || column->generated == Generated::no) continue;
      if (set.has_for_rows(Timing::before, Event::update)) {
        one.columns.clear();
        break;
      }
      const ParsedStatement value = parse_statement(descriptor_of(table).column(name).generation);
      for (const SyntaxNode& node : value.tree().nodes())
        if (node.is(NodeKind::column)) one.columns.push_back(value.name(node.token));
    }
  }
}

/// Visits the rows of the statement's earlier parts, and then its own.
SqlResult<void> for_each_row(ProgramTriggers::Statement& statement, const TriggerQueue::Visitor& visit) {
  auto done = statement.parts != nullptr ? statement.parts->rows.for_each(visit) : SqlResult<void>{};
  return done ? statement.rows.for_each(visit) : done;
}

/// The transition tables of one statement. Each is filled when a trigger first needs it.
class TransitionTables {
 public:
  explicit TransitionTables(ProgramTriggers::Statement& statement) : statement_{statement} {}

  SqlResult<const Transitions*> of(const TriggerEvent& change) {
    const auto [at, is_new] = tables_.try_emplace({change.triggers->relation, change.event});
    Transitions& tables = at->second;
    if (!is_new) return &tables;
    const auto loaded = for_each_row(statement_, [&](const TriggerEvent& row) -> SqlResult<void> {
      if (row.event != change.event || row.triggers->relation != change.triggers->relation) return {};
      auto pushed = row.old_row.empty() ? Result<void>{} : tables.old_rows.push(pack_values(row.old_row));
      if (pushed && !row.new_row.empty()) pushed = tables.new_rows.push(pack_values(row.new_row));
      return pushed ? SqlResult<void>{} : std::unexpected(to_sql_error(pushed.error()));
    });
    if (!loaded) return std::unexpected(loaded.error());
    return &tables;
  }

 private:
  ProgramTriggers::Statement& statement_;
  std::map<std::pair<std::string, Event>, Transitions> tables_;
};

TriggerSet& set_of(std::map<std::string, std::shared_ptr<TriggerSet>>& sets, const std::string& relation) {
  auto& set = sets[to_lower(relation)];
  if (set == nullptr) set = std::make_shared<TriggerSet>(relation);
  return *set;
}

/// Returns TriggerSet::One::partitions, which is empty for a trigger that never fires.
std::optional<std::set<uint64_t>> partitions_for(const TriggerSet::One& one, const Schema& schema, bool as_replica) {
  const TriggerMarks& marks = descriptor_of(one.trigger).marks;
  const auto own = Partition::find(schema, marks.partition);
  std::set<uint64_t> out;
  if (!marks.partition.empty() && !own) return out;
  const bool is_enabled = fires_in(marks.state, as_replica);
  if (is_enabled) out.insert(own ? own->id : 0);
  if (one.traits.each_row) {
    if (!own && marks.states.empty()) return is_enabled ? std::nullopt : std::optional{out};
    for (const Partition& below : partitions_of(schema, descriptor_of(one.trigger).relation))
      if (fires_in(marks.state_in(below.name), as_replica)) out.insert(below.id);
  } else if (own && is_enabled && one.event == Event::truncate) {
    out.insert(0);
    for (const Partition& above : ancestors_of(schema, *own)) out.insert(above.id);
  }
  return out;
}

/// The statement triggers of a view fire only around its INSTEAD OF triggers.
void remove_idle_view_triggers(TriggerSet& set) {
  std::set<Event> handled;
  for (const TriggerSet::One& one : set.all)
    if (one.traits.each_row) handled.insert(one.event);
  std::erase_if(set.all, [&](const TriggerSet::One& one) { return !handled.contains(one.event); });
}

std::vector<Value> owned_values(const RowView* row) {
  std::vector<Value> out;
  if (row == nullptr) return out;
  out.reserve(row->values.size());
  for (const ValueView& value : row->values) out.push_back(codec::to_owned(value));
  return out;
}

}  // namespace

bool TriggerSet::One::is_for(Timing when, Event change, const Assigned& assigned) const {
  const auto is_assigned = [&](const std::string& column) {
    return std::ranges::any_of(*assigned, [&](const std::string& other) { return same_name(column, other); });
  };
  return timing == when && event == change &&
         (columns.empty() || assigned == nullptr || std::ranges::any_of(columns, is_assigned));
}

bool TriggerSet::needs_each_row(Event event) const {
  return std::ranges::count(bodies, event, &One::event) > 0 || tests_each_row(event) || has_for_rows(Timing::before, event) ||
         std::ranges::any_of(all, [&](const One& one) { return one.timing == Timing::before && one.event == event; });
}

bool TriggerSet::tests_each_row(Event event) const {
  return std::ranges::any_of(
      all, [&](const One& one) { return one.event == event && one.traits.each_row && one.traits.condition_calls; });
}

bool TriggerSet::has_for_rows(Timing timing, Event event) const {
  const bool may_move = is_partitioned && event == Event::update;
  return std::ranges::any_of(
      all, [&](const One& one) { return one.timing == timing && (one.event == event || may_move) && one.traits.each_row; });
}

void ProgramTriggers::use_schema(const Schema& schema, bool has_temporary, bool enabled) {
  const bool has_any = routines_ != nullptr && enabled;
  known_ = has_any ? schema.derived<Known>(*routines_) : std::make_shared<const Known>();
  if (routines_ != nullptr && !enabled && as_replica_)
    known_ = std::make_shared<const Known>(schema, *routines_, nullptr, std::span<const Trigger>{}, true);
  if (!has_any || !has_temporary) return;
  const auto rows = Query::prepare(db_, "SELECT name, tbl_name, sql FROM temp.sqlite_schema WHERE type = 'trigger'");
  std::vector<Trigger> own;
  while (rows && rows->next().value_or(false))
    own.push_back({first_temporary_trigger + own.size(), rows->text(0), rows->text(1), rows->text(2)});
  for (Trigger& one : own) one.identity = implied_identity(one);
  if (!own.empty() || !known_->with_bodies.empty()) known_ = std::make_shared<const Known>(schema, *routines_, db_, own);
}

ProgramTriggers::Known::Known(const Schema& schema, Routines& routines, sqlite3* db, std::span<const Trigger> own,
                              bool as_replica) {
  const auto add_program = [&](const Trigger& trigger, Sets& sets) {  // false: it is none
    const auto traits = routines.traits_of(trigger);
    if (!traits) return false;
    TriggerSet::One one = head_of(trigger, *traits);
    one.partitions = partitions_for(one, schema, as_replica);
    if (one.partitions && one.partitions->empty()) return true;
    std::vector<TriggerSet::One>& all = set_of(sets, trigger.table).all;
    const auto name_of = [](const TriggerSet::One& other) -> const std::string& { return other.trigger.name; };
    all.insert(std::ranges::upper_bound(all, trigger.name, {}, name_of), std::move(one));
    return true;
  };
  std::vector<const Trigger*> bodies;
  for (const auto& [id, trigger] : schema.triggers)
    if (!add_program(trigger, stored) && !as_replica && fires_in(descriptor_of(trigger).marks.state, false))
      bodies.push_back(&trigger);
  for (const auto& [relation, set] : stored) {
    const Table* const table = schema.find_table(relation);
    if (table == nullptr) remove_idle_view_triggers(*set);
    if (table == nullptr) continue;
    follow_generated_columns(*set, *table);
    set->is_partitioned = descriptor_of(*table).partition_key.has_value();
    if (!set->is_partitioned || !set->has_for_rows(Timing::before, Event::insert)) continue;
    for (const Partition& partition : partitions_of(schema, table->name)) {
      auto& names = set->ancestors[partition.id] = {{partition.id, partition.name}};
      for (const Partition& above : ancestors_of(schema, partition)) names[above.id] = above.name;
    }
  }
  for (const Trigger& trigger : own)
    if (!add_program(trigger, temporary) && descriptor_of(trigger).uses.functions.contains("pg_fires"))
      bodies.push_back(&trigger);
  add_bodies(schema, bodies, db);
}

/// `bodies`: the oldest first.
void ProgramTriggers::Known::add_bodies(const Schema& schema, const std::vector<const Trigger*>& bodies, sqlite3* db) {
  std::set<std::string> with_programs, hidden;
  for (const Sets* const sets : {&stored, &temporary})
    for (const auto& [relation, set] : *sets) with_programs.insert(relation);
  with_bodies = relations_with_bodies(schema, with_programs, bodies);
  const auto is_stored = [&](const std::string& name) {
    return schema.find_table(name) != nullptr || schema.find_object(name) != nullptr;
  };
  const auto names = db != nullptr && !with_bodies.empty() ? Query::prepare(db, "SELECT name FROM temp.sqlite_schema") : Query{};
  while (names && *names && names->next().value_or(false))
    if (is_stored(names->text(0))) hidden.insert(to_lower(names->text(0)));
  for (const Trigger* const trigger : bodies) {
    if (!with_bodies.contains(to_lower(trigger->table))) continue;
    const bool is_temporary = trigger->id >= first_temporary_trigger || !is_stored(trigger->table);
    TriggerSet::One one = head_of(*trigger, {});
    one.body.emplace(*trigger, schema, [&](const std::string& name) { return !is_temporary && hidden.contains(to_lower(name)); });
    one.body->is_temporary = is_temporary;
    std::vector<TriggerSet::One>& all = set_of(is_temporary ? temporary : stored, trigger->table).bodies;
    const auto follows = [&](const TriggerSet::One& other) {
      return !other.body->is_rule || (one.body->is_rule && other.trigger.name > trigger->name);
    };
    const auto place = std::ranges::find_if(all, follows);
    all.insert(place, std::move(one));
  }
}

std::string ProgramTriggers::function_of(std::string_view create) const {
  const auto traits =
      routines_ == nullptr ? std::nullopt : routines_->traits_of({.name = {}, .table = {}, .sql = std::string{create}});
  return traits ? traits->function : std::string{};
}

std::shared_ptr<const TriggerSet> ProgramTriggers::of(std::string_view relation, bool temporary) const {
  const Sets& sets = temporary ? known_->temporary : known_->stored;
  const auto found = sets.empty() ? sets.end() : sets.find(to_lower(relation));
  return found == sets.end() ? nullptr : found->second;
}

SqlResult<bool> ProgramTriggers::applies(const TriggerSet::One& one, Change& change) {
  if (one.partitions) {
    const auto partition = change.is_statement()
                               ? change.partition
                               : routines_->partition_of(one.trigger, change.old_row.empty() ? change.new_row : change.old_row);
    if (!partition) return std::unexpected(partition.error());
    if (!one.partitions->contains(*partition)) return false;
  }
  if (!one.traits.has_condition) return true;
  auto truncation = std::exchange(truncation_, std::nullopt);
  statement_.tests_condition = true;
  auto holds = routines_->applies({one.trigger, change.event, change.old_row, change.new_row});
  statement_.tests_condition = false;
  truncation_ = std::move(truncation);
  return holds;
}

/// The statements of a TRUNCATE trigger are no part of the truncation.
SqlResult<bool> ProgramTriggers::fire(const TriggerSet::One& one, Change& change, const Transitions* transitions) {
  auto truncation = std::exchange(truncation_, std::nullopt);
  auto fired = routines_->fire({one.trigger, change.event, change.old_row, change.new_row, transitions});
  truncation_ = std::move(truncation);
  return fired;
}

SqlResult<bool> ProgramTriggers::fire_before(Change& change) {
  for (const TriggerSet::One& one : change.triggers->all) {
    auto holds = is_fired_by(one, Timing::before, change) ? applies(one, change) : false;
    if (!holds) return holds;
    if (auto fired = *holds ? fire(one, change) : true; !fired || (!*fired && !change.is_statement())) return fired;
  }
  return true;
}

/// A row that a trigger has sent to another partition would have missed the triggers there.
SqlResult<bool> ProgramTriggers::fire_before_insert(Change& change) {
  const auto own = std::ranges::find_if(change.triggers->all, [&](const TriggerSet::One& one) {
    return one.partitions && is_fired_by(one, Timing::before, change);
  });
  if (own == change.triggers->all.end()) return fire_before(change);
  const std::vector<Value> given = change.new_row;
  if (auto goes_on = fire_before(change); goes_on != true) return goes_on;
  auto moves = routines_->changes_partition({own->trigger, change.event, given, change.new_row});
  if (moves != true) return moves ? true : moves;
  return std::unexpected(to_sql_error({SqlState::check_violation, "new row violates partition constraint",
                                       "a BEFORE INSERT trigger cannot change its partition"}));
}

/// As in PostgreSQL, the bounds are checked behind the triggers and before the keys: DO NOTHING must not skip a row of another partition.
SqlResult<bool> ProgramTriggers::fits_named_partition(const Change& change) {
  const TriggerSet& set = *change.triggers;
  const auto begun = std::ranges::find_if(
      statement_.begun, [&](const Change& one) { return one.event == Event::insert && one.triggers->relation == set.relation; });
  if (begun == statement_.begun.end() || !set.ancestors.contains(begun->partition)) return true;
  const auto for_rows = std::ranges::find_if(set.all, [](const TriggerSet::One& one) { return one.traits.each_row; });
  const auto innermost = routines_->partition_of(for_rows->trigger, change.new_row);
  if (!innermost) return std::unexpected(innermost.error());
  const auto found = set.ancestors.find(*innermost);
  if (found == set.ancestors.end() || found->second.contains(begun->partition)) return true;  // a row without any fails later
  const std::string& name = set.ancestors.at(begun->partition).at(begun->partition);
  return refuse(SqlState::check_violation, "new row for relation \"" + name + "\" violates partition constraint");
}

bool ProgramTriggers::runs_phase(TruncatePhase phase) const {
  return !truncation_ || truncation_->phase == TruncatePhase::all || truncation_->phase == phase;
}

SqlResult<void> ProgramTriggers::begin(Change change) {
  if (truncation_ && !same_name(truncation_->table, change.triggers->relation)) return {};
  if (truncation_) change.event = Event::truncate;
  if (change.event == Event::update) statement_.target = change.triggers->relation, statement_.assigned = change.assigned;
  const auto is_same = [&](const Change& other) {
    return other.event == change.event && other.triggers->relation == change.triggers->relation &&
           other.partition == change.partition;
  };
  if (std::ranges::any_of(statement_.begun, is_same)) return {};
  // The events of an upsert or a MERGE end in the reverse order.
  const Change* const first = statement_.begun.empty() ? nullptr : &statement_.begun.front();
  const bool ends_first = first != nullptr && (first->event == Event::insert ||
                                               (first->event == Event::update && first->triggers == change.triggers));
  statement_.begun.insert(ends_first ? statement_.begun.begin() : statement_.begun.end(), change);
  const auto fired = runs_phase(TruncatePhase::before) ? fire_before(change) : true;
  return fired ? SqlResult<void>{} : std::unexpected(fired.error());
}

SqlResult<bool> ProgramTriggers::changes_partition(Change& change) {
  if (!change.triggers->is_partitioned || change.event != Event::update) return false;
  for (const TriggerSet::One& one : change.triggers->all)
    if (one.traits.each_row) return routines_->changes_partition({one.trigger, change.event, change.old_row, change.new_row});
  return false;
}

SqlResult<bool> ProgramTriggers::before_row(Change& change) {
  if (change.triggers == nullptr || truncation_) return true;
  if (change.event == Event::insert && change.triggers->is_partitioned) {
    const auto goes_on = fire_before_insert(change);
    return goes_on != true ? goes_on : fits_named_partition(change);
  }
  if (auto goes_on = fire_before(change); goes_on != true) return goes_on;
  if (auto moves = changes_partition(change); moves != true) return moves ? true : moves;
  Change erased{.triggers = change.triggers, .event = Event::erase, .old_row = change.old_row};
  if (auto goes_on = fire_before(erased); goes_on != true) return goes_on;
  Change inserted{.triggers = change.triggers, .event = Event::insert, .new_row = std::move(change.new_row)};
  auto goes_on = fire_before_insert(inserted);
  change.new_row = std::move(inserted.new_row);
  if (goes_on != false) return goes_on;
  return std::unexpected(SqlError{
      {Code::refused, "a BEFORE INSERT trigger cannot skip a row that moves to another partition", "delete the row instead", {}},
      "0A000",
      std::nullopt});
}

SqlResult<void> ProgramTriggers::test_conditions(Change& change) {
  for (size_t place = 0; place < change.triggers->all.size(); ++place) {
    const TriggerSet::One& one = change.triggers->all[place];
    const auto holds = is_fired_by(one, Timing::after, change) ? applies(one, change) : true;
    if (!holds) return std::unexpected(holds.error());
    if (!*holds) change.skipped.push_back(place);
  }
  return {};
}

SqlResult<void> ProgramTriggers::test_conditions() {
  TriggerQueue untested = std::exchange(statement_.untested, {});  // a nested statement replaces statement_
  return untested.for_each([this](Change& change) -> SqlResult<void> {
    const auto moves = changes_partition(change);
    if (!moves) return std::unexpected(moves.error());
    if (!*moves) return queue_tested(std::move(change));
    auto done = queue_tested({.triggers = change.triggers, .event = Event::erase, .old_row = change.old_row});
    if (done) done = queue_tested({.triggers = change.triggers, .event = Event::insert, .new_row = change.new_row});
    // The transition tables of the UPDATE still have the row.
    for (size_t place = 0; place < change.triggers->all.size(); ++place) change.skipped.push_back(place);
    statement_.rows.push(std::move(change));
    return done;
  });
}

SqlResult<void> ProgramTriggers::queue_tested(Change change) {
  auto tested = test_conditions(change);
  statement_.rows.push(std::move(change));
  return tested;
}

Assigned ProgramTriggers::assigned_in(const Change& change, std::span<const Column> columns) const {
  if (change.event != Event::update) return nullptr;
  if (statement_.target == change.triggers->relation) return statement_.assigned;
  if (columns.empty()) return nullptr;
  std::vector<std::string> names;
  for (size_t i = 0; i < columns.size(); ++i)
    if (change.old_row[i] != change.new_row[i]) names.push_back(columns[i].name);
  return std::make_shared<const std::vector<std::string>>(std::move(names));
}

void ProgramTriggers::note_row(std::string_view relation, bool temporary, std::span<const Column> columns, const RowView* before,
                               const RowView* after) {
  Change change{.triggers = of(relation, temporary),
                .event = before == nullptr  ? Event::insert
                         : after == nullptr ? Event::erase
                                            : Event::update};
  if (change.triggers == nullptr) return;
  if (!change.triggers->bodies.empty())
    statement_.written = {.triggers = change.triggers,
                          .event = change.event,
                          .old_row = owned_values(before),
                          .new_row = owned_values(after),
                          .old_rowid = before == nullptr ? -1 : before->rowid,
                          .new_rowid = after == nullptr ? -1 : after->rowid};
  if (truncation_) return;
  // REPLACE and the actions of foreign keys write without begin().
  const auto is_same = [&](const Change& other) {
    return other.event == change.event && other.triggers->relation == change.triggers->relation;
  };
  if (std::ranges::none_of(statement_.begun, is_same)) statement_.begun.push_back(change);
  const auto needs_row = [&](const TriggerSet::One& one) {
    return one.timing == Timing::after && one.event == change.event && one.traits.has_transitions;
  };
  if (!change.triggers->has_for_rows(Timing::after, change.event) && std::ranges::none_of(change.triggers->all, needs_row))
    return;
  change.old_row = owned_values(before);
  change.new_row = owned_values(after);
  change.assigned = assigned_in(change, columns);
  const auto has_condition = [](const TriggerSet::One& one) {
    return one.traits.has_condition || (one.partitions && one.traits.each_row);
  };
  const bool may_move = change.triggers->is_partitioned && change.event == Event::update;
  const bool is_tested = !may_move && statement_.untested.empty() && std::ranges::none_of(change.triggers->all, has_condition);
  (is_tested ? statement_.rows : statement_.untested).push(std::move(change));
}

void ProgramTriggers::begin_part(bool nested) {
  if (!nested) statement_.parts = parts_;
  if (statement_.parts == nullptr || !statement_.begun.empty()) return;
  statement_.begun = statement_.parts->begun;
}

SqlResult<void> ProgramTriggers::end_statement(const Defers& defers) {
  if (auto tested = test_conditions(); !tested) return tested;
  Statement ended = std::exchange(statement_, {});
  if (!runs_phase(TruncatePhase::after)) return {};
  if (Parts* const parts = ended.parts.get(); parts != nullptr && std::exchange(parts->next, NextPart::none) != NextPart::none) {
    parts->begun = std::move(ended.begun);
    return parts->rows.append(std::move(ended.rows));
  }
  for (Change& change : ended.begun)
    if (auto tested = test_conditions(change); !tested) return tested;
  auto fired = fire_after(ended, defers);
  // The earlier parts keep their rows if a trigger fails, because the last one may be repeated.
  if (fired && ended.parts != nullptr) *ended.parts = {};
  return fired;
}

SqlResult<void> ProgramTriggers::fire_after(Statement& ended, const Defers& defers) {
  TransitionTables tables{ended};
  const auto fire_all = [&](Change& change) -> SqlResult<void> {
    for (size_t place = 0; place < change.triggers->all.size(); ++place) {
      const TriggerSet::One& one = change.triggers->all[place];
      if (!is_fired_by(one, Timing::after, change) || std::ranges::count(change.skipped, place) > 0) continue;
      const auto transitions = one.traits.has_transitions ? tables.of(change) : nullptr;
      if (!transitions) return std::unexpected(transitions.error());
      if (one.traits.deferrable && defers(one.traits.deferred)) {
        if (auto added = deferred_.add(change, place); !added) return added;
      } else if (const auto fired = fire(one, change, *transitions); !fired) {
        return std::unexpected(fired.error());
      }
    }
    return {};
  };
  auto done = for_each_row(ended, fire_all);
  for (auto change = ended.begun.begin(); done && change != ended.begun.end(); ++change) done = fire_all(*change);
  return done;
}

SqlResult<void> ProgramTriggers::run_deferred(const Defers& defers) {
  return deferred_.run(defers, [this](Change& change) {
    const auto fired = fire(change.triggers->all[change.deferred_place], change);
    return fired ? SqlResult<void>{} : std::unexpected(fired.error());
  });
}

}  // namespace ddb::sql
