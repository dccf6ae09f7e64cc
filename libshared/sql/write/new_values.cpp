#include "sql/write/new_values.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>
#include <vector>

#include "sql/bind/query_blocks.hpp"
#include "sql/bind/sources.hpp"
#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/change_clauses.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/parameters.hpp"

namespace ddb::sql {

namespace {

constexpr size_t value_tokens_max = size_t{1} << 18;  // each value may say others several times

using ColumnValues = std::map<std::string, Subtree>;  // by the column's name in lower case

/// What one statement of a trigger sets, all at the same time.
struct NewValues {
  StatementPtr trigger;
  std::vector<std::pair<std::string, const SyntaxNode*>> values;  // by column
  SyntaxNodes conditions;                                         // all must hold

  const SyntaxNode* value_of(std::string_view column) const {
    const auto found = std::ranges::find_if(values, [&](const auto& one) { return same_name(one.first, column); });
    return found != values.end() ? found->second : nullptr;
  }
  /// The value if the conditions hold, and else the other one. `changes` are those of the trigger.
  Subtree choice(const SyntaxNode& value, const Subtree& otherwise, const Replacements& changes) const {
    if (conditions.empty()) return changes.of(value);
    return build::cases({build::all_of(changes.of(conditions)), changes.of(value), otherwise});
  }
  bool mentions(const std::string& column) const {
    const auto has = [&](const SyntaxNode* part) {
      return trigger->tree().may_have(part->span, [&](const SyntaxNode& node) {
        return node.is(NodeKind::column) && same_name(trigger->name(node.token), column);
      });
    };
    return std::ranges::any_of(conditions, has) || std::ranges::any_of(values | std::views::values, has);
  }
};

/// Whether a trigger is for a change that sets these columns; nullptr: for an INSERT.
bool is_for(const TriggerHead& trigger, const std::vector<std::string>* set) {
  if (!trigger.is_before || trigger.event != (set == nullptr ? StatementKind::insert : StatementKind::update)) return false;
  return set == nullptr || trigger.columns.empty() || std::ranges::find_first_of(*set, trigger.columns, same_name) != set->end();
}

/// Reads each step of the form SELECT set_new('column', value), set_new(...) [WHERE condition].
std::vector<NewValues> values_in(const StatementPtr& trigger) {
  const ParsedStatement& s = *trigger;
  std::vector<NewValues> out;
  SyntaxNodes when;
  for (const SyntaxNode* const part : s.tree().root() != nullptr ? s.tree().root()->children : SyntaxNodes{}) {
    if (part->is_expression()) when = {part};
    if (!sets_new_values(s, part->span)) continue;
    const SyntaxNode& select = (*part)[0];
    NewValues& all = out.emplace_back(NewValues{trigger, {}, when});
    if (const SyntaxNode* const where = select.child(NodeKind::where)) all.conditions.push_back(&(*where)[0]);
    for (const SyntaxNode* const result : select[0].children) {
      const SyntaxNode* const call = result->child(NodeKind::call);
      if (call != nullptr && s.is(call->token, internal::new_values_function) && call->children.size() == 2 &&
          s.symbol(call->token + 3, ","))
        all.values.emplace_back(s.name(call->token + 2), call->children.back());
    }
  }
  return out;
}

/// Keeps SQLite from merging a subquery into its reader, which would evaluate a result once for each use.
Subtree unmerged(build::Select rows, std::string_view alias) {
  rows.limit = build::integer(-1), rows.offset = build::integer(0);
  return build::from(build::subquery(build::query(std::move(rows))), alias);
}

auto stored_columns(const Table& table) {
  return table.columns | std::views::filter([](const Column& column) { return column.generated == Generated::no; });
}

/// For one change, which must have its parameters numbered in `changes`.
class ValueSetter {
 public:
  ValueSetter(const ParsedStatement& s, const DmlHead& head, const Table& table, std::vector<const Trigger*> triggers,
              Replacements& changes)
      : s_{s}, head_{head}, clauses_{s, head}, table_{table}, triggers_{std::move(triggers)}, changes_{changes} {}

  const ChangeClauses& clauses() const { return clauses_; }
  bool has_set_any() const { return has_set_any_; }

  /// INSERT INTO t (a, b) SELECT a, b FROM (SELECT trim(NEW.a) AS a, NEW.b AS b FROM (... the rows, with DEFAULTs ...) AS NEW) AS NEW
  void set_inserted() {
    const std::vector<NewValues> news = values_for(nullptr);
    std::vector<std::string> given = head_.column_names, columns;
    for (const Column& column : table_.columns)
      if (!head_.has_columns && !head_.default_values && column.generated == Generated::no) given.push_back(column.name);
    const auto fits = [&](const SyntaxNode* row) { return row->children.size() == given.size(); };
    if (news.empty() || given.empty() != (clauses_.source == nullptr)) return;
    if (clauses_.values() != nullptr && !std::ranges::all_of(clauses_.values()->children, fits)) return;  // SQLite says so
    const std::vector<std::string> names = build::numbered_names(given.size());
    build::Select rows;
    build::Subtrees rowids;  // if the statement gives one that no column stands for
    for (size_t i = 0; i < given.size(); ++i) {
      const Column* const column = table_.find_column(given[i]);
      if (column != nullptr && column->generated == Generated::no) continue;
      if (column != nullptr || !table_.has_rowid() || !is_rowid_name(given[i])) return;  // SQLite says what is wrong
      if (table_.rowid_alias != 0) {
        given[i] = table_.column(table_.rowid_alias)->name;
        continue;
      }
      rows.results.push_back(build::result(build::column({}, names[i]), given[i]));
      rowids.push_back(build::result(build::column("NEW", given[i]), given[i]));
      columns.push_back(given[i]);
    }
    for (const Column& column : stored_columns(table_)) {
      const auto at = static_cast<size_t>(
          std::ranges::find_if(given, [&](const std::string& one) { return same_name(one, column.name); }) - given.begin());
      const bool is_assigned =
          std::ranges::any_of(news, [&](const NewValues& one) { return one.value_of(column.name) != nullptr; });
      rows.results.push_back(build::result(at < given.size() ? build::column({}, names[at]) : default_of(column), column.name));
      if (at < given.size() || is_assigned || column.id != table_.rowid_alias) columns.push_back(column.name);
    }
    if (columns.empty()) return;
    if (!given.empty()) {
      rows.with = build::with({build::common_table("$given", names, changes_.of(*clauses_.source))});
      rows.from = build::from(build::table("$given"));
    }
    for (const NewValues& one : news) {
      rows = {.results = new_row(one), .from = unmerged(std::move(rows), "NEW")};
      rows.results.append_range(rowids);
    }
    const Subtree source = build::query({.results = build::columns(columns),
                                         .from = build::from(build::subquery(build::query(std::move(rows))), "NEW"),
                                         .where = build::integer(1)});
    changes_.splice(
        clauses_.change,
        {clauses_.end_of_target, clauses_.source != nullptr ? clauses_.source->span.last : clauses_.end_of_target + 2},
        {build::symbol("("), {.child = build::names(columns), .gap = {}}, build::symbol(")"), {.child = source}});
    has_set_any_ = true;
  }

  /// Replaces the assignments of one SET.
  SqlResult<void> set_updated(const SyntaxNodes& assignments, const std::function<bool(const Subtree&)>& is_volatile) {
    std::vector<std::string> columns;
    ColumnValues values;
    for (const SyntaxNode* const assignment : assignments) {
      const AssignmentParts term{s_, *assignment};
      if (term.parts.empty() && term.query == nullptr) return {};  // SQLite says what is wrong
      columns.append_range(term.columns);
      values.insert_or_assign(to_lower(columns.back()), changes_.of(term.value));
    }
    const std::vector<NewValues> news = values_for(&columns);
    if (news.empty()) return {};
    if (columns.size() != assignments.size())
      return std::unexpected(to_sql_error({Code::refused,
                                           "SET (a, b) = (...) is not supported where a trigger gives the row other values",
                                           "set each column by itself",
                                           {}}));
    std::optional<Subtree> source;
    for (const NewValues& one : news) {
      if (std::ranges::any_of(values, [&](const auto& value) { return one.mentions(value.first) && is_volatile(value.second); }))
        source = computed_once(values, stored(columns.front()), source);
      const ColumnValues before = values;
      const Replacements fields = with_fields(one, before);
      for (const auto& [name, value] : one.values) {
        const auto known = before.find(to_lower(name));
        const auto [set, is_new] = values.insert_or_assign(
            to_lower(name), one.choice(*value, known != before.end() ? known->second : stored(name), fields));
        if (is_new) columns.push_back(name);
        if (set->second.size() > value_tokens_max)
          return std::unexpected(
              to_sql_error({Code::refused, "the table's triggers make too much of a row's new values", {}, {}}));
      }
    }
    replace_assignments(assignments, columns, values, source);
    return {};
  }

 private:
  Subtree stored(std::string_view column) const { return build::column(head_.alias.empty() ? head_.table : head_.alias, column); }

  /// `set`: as for is_for().
  std::vector<NewValues> values_for(const std::vector<std::string>* set) {
    std::vector<NewValues> out;
    for (const Trigger* const trigger : triggers_)
      if (const StatementPtr s = parsed_.emplace_back(parse_owned(runnable_sql(*trigger))); is_for(parse_trigger(*s), set))
        out.append_range(values_in(s));
    return out;
  }

  Subtree default_of(const Column& column) {
    if (column.default_sql.empty()) return build::null();
    const ParsedStatement& s = *parsed_.emplace_back(parse_owned(runnable_default(table_, column)));
    if (s.tree().root() != nullptr) return {s, *s.tree().root()};
    return build::call("raise_error", {build::text("the default of " + column.name + " is nested too deeply")});
  }

  build::Subtrees new_row(const NewValues& one) const {
    build::Subtrees row;
    for (const Column& column : stored_columns(table_)) {
      const Subtree own = build::column("NEW", column.name);
      const SyntaxNode* const value = one.value_of(column.name);
      row.push_back(build::result(value != nullptr ? one.choice(*value, own, Replacements{*one.trigger}) : own, column.name));
    }
    return row;
  }

  /// The trigger with what NEW.x and OLD.x stand for in an UPDATE that sets these values.
  Replacements with_fields(const NewValues& one, const ColumnValues& set) const {
    const ParsedStatement& s = *one.trigger;
    Replacements changes{s};
    for (const RowReference& field : row_references(s, s.all())) {
      const auto changed = field.is_new ? set.find(to_lower(field.column)) : set.end();
      if (const SyntaxNode& node = *s.tree().at(field.token); node.is(NodeKind::column))
        changes.replace(node, changed != set.end() ? changed->second : stored(field.column));
    }
    return changes;
  }

  /// Moves the values into a subquery over `source`, returns that as a FROM, and leaves their names. `row`: a column, so that it runs for each row.
  static Subtree computed_once(ColumnValues& values, const Subtree& row, const std::optional<Subtree>& source) {
    build::Select all{.results = {build::result(row, "$row")}, .from = source};
    for (auto& [column, value] : values)
      all.results.push_back(build::result(std::exchange(value, build::column("$new", column)), column));
    return unmerged(std::move(all), "$new");
  }

  void replace_assignments(const SyntaxNodes& assignments, const std::vector<std::string>& columns, const ColumnValues& values,
                           const std::optional<Subtree>& source) {
    build::Subtrees items;
    for (const std::string& column : columns)
      items.push_back(source ? values.at(to_lower(column)) : build::assignment({column}, values.at(to_lower(column))));
    if (source) items = {build::assignment(columns, build::subquery(build::query({.results = items, .from = source})))};
    changes_.splice(clauses_.change, {assignments.front()->span.last, assignments.back()->span.last});
    changes_.replace_by_list(*assignments.front(), std::move(items));
    has_set_any_ = true;
  }

  const ParsedStatement& s_;
  const DmlHead& head_;
  const ChangeClauses clauses_;
  const Table& table_;
  const std::vector<const Trigger*> triggers_;
  Replacements& changes_;
  std::vector<StatementPtr> parsed_;  // the changes borrow these
  bool has_set_any_ = false;
};

}  // namespace

SqlResult<StatementPtr> with_new_values(const ParsedStatement& s, const Head& head, const Table& table, const Schema& schema,
                                        const ProgramTriggers& programs, sqlite3* db) {
  const bool inserts = head.kind == StatementKind::insert;
  std::vector<const Trigger*> triggers = schema.triggers_and_rules_of(table.name);
  std::erase_if(triggers, [&](const Trigger* one) {
    return !descriptor_of(*one).uses.functions.contains(std::string{internal::new_values_function}) || programs.runs(*one);
  });
  std::ranges::sort(triggers, {}, &Trigger::name);  // PostgreSQL's order
  if (triggers.empty() || (!inserts && head.kind != StatementKind::update)) return nullptr;
  Replacements changes{s};
  number_parameters(s, changes);
  const auto is_volatile = [&](const Subtree& expression) {
    const StatementPtr value = lay_out(expression);
    return VolatileCalls{db, schema, *value}.in(value->all());
  };
  ValueSetter setter{s, head.dml, table, std::move(triggers), changes};
  for (const SyntaxNodes& assignments : setter.clauses().assignment_lists())
    if (const auto set = setter.set_updated(assignments, is_volatile); !set) return std::unexpected(set.error());
  if (inserts) setter.set_inserted();
  return setter.has_set_any() ? changes.statement() : nullptr;
}

bool is_set_by_trigger(const Schema& schema, const Table& table, const Column& column) {
  const bool is_key = std::ranges::count(table.primary_key, column.id, &KeyColumn::column) > 0;
  for (const Trigger* const trigger : schema.triggers_and_rules_of(table.name)) {
    const StatementPtr s = parse_owned(trigger->sql);
    const TriggerHead head = parse_trigger(*s);
    if (!head.is_before || head.event != StatementKind::update) continue;
    if (descriptor_of(*trigger).function && !is_key) return true;
    if (std::ranges::any_of(values_in(s), [&](const NewValues& one) { return one.value_of(column.name) != nullptr; }))
      return true;
  }
  return false;
}

}  // namespace ddb::sql
