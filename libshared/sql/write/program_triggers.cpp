#include "sql/write/program_triggers.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sql/catalog/schema_part.hpp"
#include "sql/parse/head.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql {

namespace {

using Change = ProgramTriggers::Change;

bool is_fired_by(const TriggerSet::One& one, Timing timing, const Change& change) {
  if (one.timing != timing || one.event != change.event || one.traits.each_row == change.is_statement()) return false;
  const auto is_assigned = [&](const std::string& column) {
    return std::ranges::any_of(*change.assigned, [&](const std::string& other) { return same_name(column, other); });
  };
  return one.columns.empty() || change.assigned == nullptr || std::ranges::any_of(one.columns, is_assigned);
}

std::vector<Value> owned_values(const RowView* row, size_t& bytes) {
  std::vector<Value> out;
  if (row == nullptr) return out;
  out.reserve(row->values.size());
  for (const ValueView& value : row->values) {
    out.push_back(codec::to_owned(value));
    const auto* const text = std::get_if<std::string_view>(&value);
    const auto* const blob = std::get_if<codec::BlobView>(&value);
    bytes += sizeof(Value) + (text != nullptr ? text->size() : blob != nullptr ? blob->bytes.size() : 0);
  }
  return out;
}

}  // namespace

bool TriggerSet::has(Timing timing, Event event) const {
  return std::ranges::any_of(all, [&](const One& one) { return one.timing == timing && one.event == event; });
}

bool TriggerSet::has_for_rows(Timing timing, Event event) const {
  return std::ranges::any_of(all,
                             [&](const One& one) { return one.timing == timing && one.event == event && one.traits.each_row; });
}

void ProgramTriggers::use_schema(const Schema& schema, bool has_temporary, bool enabled) {
  stored_.clear();
  temporary_.clear();
  if (routines_ == nullptr || !enabled) return;
  for (const auto& [id, trigger] : schema.triggers) add(trigger, stored_);
  const auto own =
      has_temporary ? Query::prepare(db_, "SELECT name, tbl_name, sql FROM temp.sqlite_schema WHERE type = 'trigger'") : Query{};
  while (own && *own && own->next().value_or(false))
    add({.name = own->text(0), .table = own->text(1), .sql = own->text(2)}, temporary_);
}

void ProgramTriggers::add(const Trigger& trigger, Sets& sets) const {
  const auto traits = routines_->traits_of(trigger);
  if (!traits) return;
  TriggerSet::One one{.trigger = trigger, .traits = *traits};
  const ParsedStatement s = parse_statement(trigger.sql);
  const size_t on = find_word(s, {0, s.tokens.size()}, "ON");
  for (size_t i = 0; i < on; ++i) {
    if (s.is(i, "BEFORE") || s.is(i, "INSTEAD")) one.timing = Timing::before;
    if (s.is(i, "DELETE")) one.event = Event::erase;
    if (!s.is(i, "UPDATE")) continue;
    one.event = Event::update;
    for (i += 2; i < on; i += 2) one.columns.push_back(s.name(i));
  }
  auto& set = sets[to_lower(trigger.table)];
  if (set == nullptr) set = std::make_shared<TriggerSet>(trigger.table);
  const auto name_of = [](const TriggerSet::One& other) -> const std::string& { return other.trigger.name; };
  set->all.insert(std::ranges::upper_bound(set->all, trigger.name, {}, name_of), std::move(one));
}

std::string ProgramTriggers::function_of(std::string_view create) const {
  const auto traits =
      routines_ == nullptr ? std::nullopt : routines_->traits_of({.name = {}, .table = {}, .sql = std::string{create}});
  return traits ? traits->function : std::string{};
}

std::shared_ptr<const TriggerSet> ProgramTriggers::of(std::string_view relation, bool temporary) const {
  const Sets& sets = temporary ? temporary_ : stored_;
  const auto found = sets.empty() ? sets.end() : sets.find(to_lower(relation));
  return found == sets.end() ? nullptr : found->second;
}

SqlResult<bool> ProgramTriggers::fire(const TriggerSet::One& one, Change& change) const {
  if (muted_) return true;
  return routines_->fire({.trigger = one.trigger, .event = change.event, .old_row = change.old_row, .new_row = change.new_row});
}

SqlResult<void> ProgramTriggers::begin(Change change) {
  if (change.event == Event::update) statement_.target = change.triggers->relation, statement_.assigned = change.assigned;
  const auto is_same = [&](const Change& other) {
    return other.event == change.event && other.triggers->relation == change.triggers->relation;
  };
  if (std::ranges::any_of(statement_.begun, is_same)) return {};
  // Of an upsert the UPDATE ends first.
  const bool upserts = !statement_.begun.empty() && statement_.begun.front().event == Event::insert;
  statement_.begun.insert(upserts ? statement_.begun.begin() : statement_.begun.end(), change);
  for (const TriggerSet::One& one : change.triggers->all) {
    if (!is_fired_by(one, Timing::before, change)) continue;
    if (const auto fired = fire(one, change); !fired) return std::unexpected(fired.error());
  }
  return {};
}

SqlResult<bool> ProgramTriggers::before_row(Change& change) const {
  if (change.triggers == nullptr) return true;
  for (const TriggerSet::One& one : change.triggers->all) {
    if (!is_fired_by(one, Timing::before, change)) continue;
    if (auto fired = fire(one, change); !fired || !*fired) return fired;
  }
  return true;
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
  if (change.triggers == nullptr || muted_) return;
  // A trigger of SQLite's writes without begin().
  const auto is_same = [&](const Change& other) {
    return other.event == change.event && other.triggers->relation == change.triggers->relation;
  };
  if (std::ranges::none_of(statement_.begun, is_same)) statement_.begun.push_back(change);
  if (!change.triggers->has_for_rows(Timing::after, change.event)) return;
  change.old_row = owned_values(before, statement_.bytes);
  change.new_row = owned_values(after, statement_.bytes);
  change.assigned = assigned_in(change, columns);
  statement_.rows.push_back(std::move(change));
}

void ProgramTriggers::end_part(bool is_last) {
  std::ranges::move(statement_.rows, std::back_inserter(parts_.rows));
  parts_.begun = std::move(statement_.begun);
  parts_.bytes += statement_.bytes;
  statement_ = is_last ? std::exchange(parts_, {}) : Statement{};
}

SqlResult<void> ProgramTriggers::end_statement(const Defers& defers) {
  Statement ended = std::exchange(statement_, {});
  for (std::vector<Change>* const changes : {&ended.rows, &ended.begun}) {
    for (Change& change : *changes) {
      for (size_t place = 0; place < change.triggers->all.size(); ++place) {
        const TriggerSet::One& one = change.triggers->all[place];
        if (!is_fired_by(one, Timing::after, change)) continue;
        if (one.traits.deferrable && defers(one.traits)) deferred_.push_back({.change = change, .place = place});
        else if (const auto fired = fire(one, change); !fired) return std::unexpected(fired.error());
      }
    }
  }
  return {};
}

/// What ran after the savepoint has to run again, because its effects are undone.
std::vector<const Table*> tables_named_before_rows(const TriggerSet& triggers, const Schema& schema) {
  std::vector<const View*> functions;
  for (const TriggerSet::One& one : triggers.all)
    if (const View* const function = schema.find_view(one.traits.function))
      if (one.timing == Timing::before && one.traits.each_row) functions.push_back(function);
  const auto is_named = [&](std::string_view stored) {
    stored = stored.substr(0, stored.find('('));
    const std::string_view name = stored.substr(stored.rfind('.') + 1);
    return std::ranges::any_of(functions, [&](const View* function) { return may_name(function->sql, name); });
  };
  for (size_t known = 0; known != functions.size();) {
    known = functions.size();
    for (const auto& [id, view] : schema.views)
      if (view.name.ends_with(')') && std::ranges::count(functions, &view) == 0 && is_named(view.name))
        functions.push_back(&view);
  }
  std::vector<const Table*> tables;
  for (const auto& [id, table] : schema.tables)
    if (!table.text && is_named(table.name)) tables.push_back(&table);
  return tables;
}

void ProgramTriggers::forget_deferred(size_t keep) {
  for (; !ran_.empty() && ran_.back().second > keep; ran_.pop_back()) deferred_[ran_.back().first].done = false;
  deferred_.resize(std::min(keep, deferred_.size()));
}

SqlResult<void> ProgramTriggers::run_deferred(const Defers& defers) {
  for (size_t i = 0; i < deferred_.size(); ++i) {
    if (deferred_[i].done || defers(deferred_[i].change.triggers->all[deferred_[i].place].traits)) continue;
    Deferred next = deferred_[i];
    deferred_[i].done = true;
    deferred_.push_back({.change = {}, .done = true});  // so that a savepoint before this run has a lower number
    ran_.emplace_back(i, deferred_.size());
    if (const auto fired = fire(next.change.triggers->all[next.place], next.change); !fired)
      return std::unexpected(fired.error());
  }
  return {};
}

}  // namespace ddb::sql
