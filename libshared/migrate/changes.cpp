#include "migrate/changes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "sql/row/sqlite_values.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::migrate {

namespace {

using sql::Column;
using sql::Generated;
using sql::Index;
using sql::ParsedStatement;
using sql::Schema;
using sql::Table;

/// A constraint of a table's text: how it is compared, and how it is shown.
struct Constraint {
  std::string same;  // columns by ids
  std::string name;  // empty: it has none
  std::string text;
  std::set<uint32_t> columns;
  bool is_foreign_key = false;
};

std::vector<Constraint> checks_of(const Table& table) {
  const ParsedStatement s = sql::parse_statement(table.sql);
  const size_t last = s.tokens.size();
  std::vector<Constraint> checks;
  size_t i = 0;
  while (i < last && !s.symbol(i, "(")) ++i;
  for (++i; i < last; ++i) {
    if (s.is(i, "CHECK") && s.symbol(i + 1, "(")) {
      const size_t end = sql::skip_parentheses(s, i + 1, last);
      Constraint check{.same = {},
                       .name = s.is(i - 2, "CONSTRAINT") ? s.name(i - 1) : "",
                       .text = std::string{s.cut({i, end})},
                       .columns = {}};
      check.same = normal_text(s, {i, end}, [&](const std::string& name) {
        const Column* column = table.find_column(name);
        if (column != nullptr) check.columns.insert(column->id);
        return column == nullptr ? 0 : column->id;
      });
      checks.push_back(std::move(check));
      i = end - 1;
    } else if (s.symbol(i, "(")) {
      i = sql::skip_parentheses(s, i, last) - 1;
    }
  }
  return checks;
}

std::map<uint64_t, std::vector<Constraint>> keys_of(const Schema& schema) {
  std::map<uint64_t, std::vector<Constraint>> all;
  for (const sql::ForeignKey& key : sql::foreign_keys(schema)) {
    Constraint constraint{.same = {}, .name = key.name, .text = "FOREIGN KEY (", .columns = {}, .is_foreign_key = true};
    for (const size_t position : key.child_columns) {
      const Column& column = key.child->columns[position];
      constraint.text += (constraint.columns.empty() ? "" : ", ") + column.name;
      constraint.same += fmt::format("{} ", column.id);
      constraint.columns.insert(column.id);
    }
    constraint.text += ") REFERENCES " + key.parent_name;
    constraint.same += key.parent == nullptr ? "-> " + sql::to_lower(key.parent_name) : fmt::format("-> {}", key.parent->id);
    for (const size_t position : key.parent == nullptr ? std::vector<size_t>{} : key.parent_columns)
      constraint.same += fmt::format(" {}", key.parent->columns[position].id);
    constraint.same +=
        fmt::format(" {} {} {}", std::to_underlying(key.on_delete), std::to_underlying(key.on_update), key.deferred);
    all[key.child->id].push_back(std::move(constraint));
  }
  return all;
}

std::string names_of(const Table& table, const std::vector<sql::KeyColumn>& key) {
  std::string names;
  for (const auto& part : key) {
    const Column* column = table.column(part.column);
    names += (names.empty() ? "" : ", ") + (column != nullptr                       ? column->name
                                            : part.column == sql::expression_column ? part.expression
                                                                                    : "rowid");
  }
  return names;
}

/// AS (...) of a generated column, by ids.
std::string generated_as(const Table& table, const Column& column) {
  const ParsedStatement s = sql::parse_statement(table.sql);
  const sql::TokenSpan definition = sql::column_definition(s, column.name);
  size_t at = sql::find_word(s, definition, "AS");
  if (at == definition.last) return {};
  return by_ids(table, s.cut({at + 1, sql::skip_parentheses(s, at + 1, definition.last)}));
}

/// Empty: the column has no rule.
std::string expiry_of(const Table& table, const Column& column) {
  for (const sql::ExpiryRule& rule : sql::expiry_rules(table))
    if (rule.column == column.name) return rule.text();
  return {};
}

/// One table that both have.
class TableComparison {
 public:
  TableComparison(const Table& before, const Table& after, const std::map<uint32_t, Cell>& cells, Place place,
                  const std::function<Place(const std::string&)>& touched, std::vector<Change>& changes)
      : before_{before}, after_{after}, cells_{cells}, place_{std::move(place)}, touched_{touched}, changes_{changes} {}

  void compare() {
    if (before_.name != after_.name) add(Object::table, Action::rename, after_.name, "was " + before_.name, Work::share);
    compare_columns();
    if (before_.strict != after_.strict) table(after_.strict ? "STRICT" : "no longer STRICT", Work::copy);
    if ((before_.clustering == sql::Clustering::without_rowid) != (after_.clustering == sql::Clustering::without_rowid))
      table(after_.has_rowid() ? "no longer WITHOUT ROWID" : "WITHOUT ROWID", Work::copy);
    if (before_.autoincrement != after_.autoincrement)
      table(after_.autoincrement ? "AUTOINCREMENT" : "no longer AUTOINCREMENT", Work::share);
    if (!same_key(before_.primary_key, before_, after_.primary_key, after_) || before_.rowid_alias != after_.rowid_alias)
      add(Object::constraint,
          after_.primary_key.empty()    ? Action::drop
          : before_.primary_key.empty() ? Action::add
                                        : Action::change,
          after_.name,
          "PRIMARY KEY (" +
              names_of(after_.primary_key.empty() ? before_ : after_,
                       after_.primary_key.empty() ? before_.primary_key : after_.primary_key) +
              ")",
          Work::copy);
    compare_indexes();
  }

  void compare_constraints(const std::vector<Constraint>& before, std::vector<Constraint> after) {
    for (const Constraint& was : before) {
      const auto same = std::ranges::find(after, was.same, &Constraint::same);
      if (same != after.end()) {
        after.erase(same);
        continue;
      }
      add(Object::constraint, Action::drop, name_of(was), was.text, Work::share);
      changes_.back().loosens = true;
      changes_.back().refers = was.is_foreign_key;
    }
    for (const Constraint& is : after) {
      add(Object::constraint, Action::add, name_of(is), is.text, holds_nulls(is) ? Work::share : Work::look);
      changes_.back().refers = is.is_foreign_key;
    }
  }

 private:
  void add(Object object, Action action, std::string name, std::string detail, Work work, std::optional<Place> place = {}) {
    changes_.push_back({object, action, before_.id, std::move(name), std::move(detail), work, place.value_or(place_)});
  }
  /// By itself, or with its table.
  Place touched_at(const std::string& name) const {
    Place place = touched_(name);
    return place.file.empty() ? place_ : place;
  }
  void table(std::string detail, Work work) { add(Object::table, Action::change, after_.name, std::move(detail), work); }

  std::string name_of(const Constraint& constraint) const {
    return constraint.name.empty() ? after_.name : after_.name + "." + constraint.name;
  }

  /// Of a foreign key: all rows that are there have NULL in a new column of it.
  bool holds_nulls(const Constraint& key) const {
    return key.is_foreign_key && std::ranges::any_of(key.columns, [&](uint32_t id) {
             const auto cell = cells_.find(id);
             return before_.column(id) == nullptr && cell != cells_.end() && cell->second.reads.empty() &&
                    after_.column(id)->missing.empty();
           });
  }

  void compare_columns() {
    for (const Column& was : before_.columns)
      if (after_.column(was.id) == nullptr)
        add(Object::column, Action::drop, after_.name + "." + was.name, was.type, Work::share,
            touched_at(after_.name + "." + was.name));
    for (const Column& is : after_.columns) {
      const Column* was = before_.column(is.id);
      const auto cell = cells_.find(is.id);
      const Cell* made = cell == cells_.end() ? nullptr : &cell->second;
      if (was != nullptr) {
        compare_column(*was, is, made);
        continue;
      }
      const bool computed = made == nullptr ? is.generated == Generated::stored : !made->reads.empty();
      add(Object::column, Action::add, after_.name + "." + is.name,
          is.type + (computed && made != nullptr ? " made of " + made->text : ""), computed ? Work::copy : Work::share,
          made != nullptr && made->place.line != 0 ? std::optional{made->place} : std::nullopt);
    }
  }

  void compare_column(const Column& was, const Column& is, const Cell* made) {
    const std::string name = after_.name + "." + is.name;
    const auto change = [&](std::string detail, Work work, std::optional<Place> place = {}) {
      add(Object::column, Action::change, name, std::move(detail), work, std::move(place));
    };
    if (was.name != is.name) add(Object::column, Action::rename, name, "was " + was.name, Work::share, touched_at(name));
    if (const std::string rule = expiry_of(after_, is); rule != expiry_of(before_, was))
      change(rule.empty() ? "rows no longer expire" : "rows expire after " + rule, Work::share);
    if (!sql::same_name(was.type, is.type))
      change(fmt::format("type {}, was {}", is.type.empty() ? "none" : is.type, was.type.empty() ? "none" : was.type),
             keeps_values(before_, was, is) ? Work::share : Work::copy);
    if (was.collation != is.collation)
      change(fmt::format("COLLATE {}, was {}", sql::collation_name(is.collation), sql::collation_name(was.collation)),
             Work::copy);
    const bool told = made != nullptr && made->same != is.id;
    if (told) {
      change("made of " + made->text, Work::copy, made->place);
      changes_.back().fills = true;
    }
    if (!was.not_null && is.not_null) change("NOT NULL", Work::look);
    if (was.not_null && !is.not_null) {
      change("no longer NOT NULL", Work::share);
      changes_.back().loosens = true;
    }
    if (by_ids(before_, was.default_sql) != by_ids(after_, is.default_sql))
      change(is.default_sql.empty() ? "no longer has a DEFAULT" : "DEFAULT " + is.default_sql, Work::share);
    const bool generated = was.generated != Generated::no || is.generated != Generated::no;
    if (generated && (was.generated != is.generated || generated_as(before_, was) != generated_as(after_, is)))
      change(is.generated == Generated::no ? "no longer generated" : "generated otherwise",
             is.generated == Generated::virtual_ ? Work::share : Work::copy);
  }

  void compare_indexes() {
    for (const Index& was : before_.indexes)
      if (after_.index(was.id) == nullptr) index(was, before_, Action::drop, Work::share);
    for (const Index& is : after_.indexes) {
      const Index* was = before_.index(is.id);
      if (was == nullptr) index(is, after_, Action::add, Work::entries);
      else if (was->name != is.name && !is.sql.empty() && !was->sql.empty())
        add(Object::index, Action::rename, is.name, "was " + was->name, Work::share, touched_(is.name));
    }
  }

  /// One that belongs to a UNIQUE constraint is that.
  void index(const Index& index, const Table& table, Action action, Work work) {
    if (index.origin == sql::IndexOrigin::primary_key) return;  // it follows the primary key, whose change is listed
    if (index.origin == sql::IndexOrigin::partitions) return;
    const std::string columns = "(" + names_of(table, index.columns) + ")";
    const std::string key = columns + (index.where.empty() ? "" : " WHERE " + index.where);
    if (index.sql.empty()) add(Object::constraint, action, after_.name, "UNIQUE " + columns, work);
    else
      add(Object::index, action, index.name, (index.unique ? "UNIQUE ON " : "ON ") + after_.name + " " + key, work,
          touched_(index.name));
    if (index.unique) changes_.back().unique_key = key;
  }

  const Table& before_;
  const Table& after_;
  const std::map<uint32_t, Cell>& cells_;
  const Place place_;
  const std::function<Place(const std::string&)>& touched_;
  std::vector<Change>& changes_;
};

/// What a view or trigger says, whatever the tables are called, and in a trigger their columns: renaming those changes its text
/// alone.
class Meaning {
 public:
  explicit Meaning(const Schema& schema) {
    for (const auto& [id, table] : schema.tables) {
      tables_[sql::to_lower(table.name)] = fmt::format("#{}", id);
      for (const Column& column : table.columns) columns_[sql::to_lower(column.name)] += fmt::format("#{}.{}", id, column.id);
    }
  }

  std::string of(const sql::View& view) const { return said(view.sql, false); }
  std::string of(const sql::Trigger& trigger) const { return said(trigger.sql, true); }

 private:
  std::string said(const std::string& text, bool columns) const {
    const ParsedStatement s = sql::parse_statement(text);
    std::string all;
    for (size_t i = 0; i < s.tokens.size(); ++i) {
      const std::string word = s.is_identifier(i) ? sql::to_lower(s.name(i)) : std::string{s.at(i)};
      const auto table = tables_.find(word);
      const auto column = columns_.find(word);
      const bool is_column = columns && column != columns_.end() && s.is_identifier(i);
      all += (is_column ? column->second : table != tables_.end() ? table->second : word) + " ";
    }
    return all;
  }

  std::map<std::string, std::string> tables_;   // by name
  std::map<std::string, std::string> columns_;  // of all tables that have one of this name
};

template <class Map>
void compare_texts(Object kind, const Map& before, const Meaning& meant, const Map& after, const Meaning& means,
                   const auto& table_of, const std::function<Place(const std::string&)>& touched, std::vector<Change>& changes) {
  for (const auto& [id, was] : before)
    if (!after.contains(id)) changes.push_back({kind, Action::drop, table_of(was), was.name, {}, Work::share, touched(was.name)});
  for (const auto& [id, is] : after) {
    const auto was = before.find(id);
    if (was != before.end() && (same_text(was->second.sql, is.sql) || meant.of(was->second) == means.of(is))) continue;
    changes.push_back(
        {kind, was == before.end() ? Action::add : Action::change, table_of(is), is.name, {}, Work::share, touched(is.name)});
  }
}

}  // namespace

const char* name_of(Work work) { return std::array{"shared", "checked", "indexed", "copied"}.at(std::to_underlying(work)); }
const char* name_of(Object object) {
  return std::array{"table", "column", "constraint", "index", "view", "trigger"}.at(std::to_underlying(object));
}
const char* name_of(Action action) { return std::array{"add", "drop", "rename", "change"}.at(std::to_underlying(action)); }

std::vector<Change> changes_between(const Schema& before, const Matched& matched,
                                    const std::function<Place(const std::string& name)>& touched) {
  const Schema& after = matched.schema;
  std::vector<Change> changes;
  auto keys_before = keys_of(before), keys_after = keys_of(after);
  for (const auto& [id, was] : before.tables) {
    const auto is = after.tables.find(id);
    if (is == after.tables.end()) {
      changes.push_back({Object::table, Action::drop, id, was.name, {}, Work::share, touched(was.name)});
      continue;
    }
    TableComparison comparison{was, is->second, matched.cells.at(id), touched(is->second.name), touched, changes};
    comparison.compare();
    comparison.compare_constraints(checks_of(was), checks_of(is->second));
    comparison.compare_constraints(keys_before[id], keys_after[id]);
  }
  for (const auto& [id, table] : after.tables) {
    if (before.tables.contains(id)) continue;
    changes.push_back({Object::table, Action::add, id, table.name, {}, Work::share, touched(table.name)});
    for (const Index& index : table.indexes)
      if (!index.sql.empty())
        changes.push_back({Object::index, Action::add, id, index.name,
                           (index.unique ? "UNIQUE ON " : "ON ") + table.name + " (" + names_of(table, index.columns) + ")",
                           Work::share, touched(index.name)});
  }
  const Meaning meant{before}, means{after};
  const auto none = [](const sql::View&) { return uint64_t{0}; };
  compare_texts(Object::view, before.objects(), meant, after.objects(), means, none, touched, changes);
  const auto table_of = [&](const sql::Trigger& trigger) {
    const Table* table = after.find_table(trigger.table);
    if (table == nullptr) table = before.find_table(trigger.table);
    return table == nullptr ? uint64_t{0} : table->id;
  };
  compare_texts(Object::trigger, sql::stored_triggers(before), meant, sql::stored_triggers(after), means, table_of, touched,
                changes);
  return changes;
}

}  // namespace ddb::migrate
