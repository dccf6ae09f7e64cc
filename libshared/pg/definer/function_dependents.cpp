#include "pg/definer/function_dependents.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/define/expression_words.hpp"
#include "pg/define/materialized.hpp"
#include "pg/define/names.hpp"
#include "pg/translate/routine.hpp"
#include "sql/catalog/alter_table.hpp"

namespace ddb::pg {

namespace {

class DependentsFinder {
 public:
  DependentsFinder(const sql::Schema& schema, const sql::View& function)
      : schema_{schema}, routine_{Routine::of(function).value()}, argument_{"(" + sql::quote_text(function.name) + ", "} {
    is_overloaded_ = DropFunctionCommand::Name{routine_.name, std::nullopt}.views_in(schema).size() > 1;
  }

  std::vector<Dependent> all() {
    for (const auto& [id, view] : schema_.views) look_at(view);
    for (const auto& [id, trigger] : schema_.triggers) look_at(trigger);
    for (const auto& [id, table] : schema_.tables) look_at(table);
    return std::move(out_);
  }

 private:
  void add(std::string what, std::string drop) {
    if (std::ranges::count(out_, drop, &Dependent::drop) == 0) out_.push_back({std::move(what), std::move(drop)});
  }

  /// Only the words of an index or a generated column tell of a function that was inlined, and they do not tell its arguments' types.
  bool has_copy(std::string_view sql, const sql::Table& table) const {
    if (sql.contains(argument_)) return true;
    const std::string words = is_overloaded_ ? "" : kept_words(sql, table).value_or("");
    const sql::ParsedStatement s = sql::parse_statement(words);
    for (size_t i = 0; i < s.tokens.size(); ++i)
      if (s.is_name(i) && s.symbol(i + 1, "(") && s.name(i) == routine_.name) return true;
    return false;
  }

  void look_at(const sql::View& view) {
    const std::string_view materialized = materialized_by(view.name);
    if (const auto other = Routine::of(view); other && other->aggregate) {
      const size_t count = routine_.arguments.size(), all = other->arguments.size() + 1;
      const bool is_first =
          count > 0 && shown_columns({{"", routine_.arguments[0].type}}) == shown_columns({{"", other->aggregate->state}});
      const bool is_part = (other->aggregate->step == routine_.name && count == all) ||
                           (other->aggregate->final == routine_.name && count == (other->aggregate->final_extra ? all : 1));
      if (is_part && (is_first || !is_overloaded_))
        add("function " + view.name, fmt::format("DROP AGGREGATE IF EXISTS {}({}) CASCADE", qualified_name(schema_, other->name),
                                                 all == 1 ? "*" : other->signature()));
    } else if (view.sql.contains(argument_) && !materialized.empty()) {
      add(fmt::format("materialized view {}", materialized),
          "DROP MATERIALIZED VIEW IF EXISTS " + qualified_name(schema_, materialized) + " CASCADE");
    } else if (view.sql.contains(argument_) && is_relation(view)) {
      add("view " + view.name, "DROP VIEW IF EXISTS " + qualified_name(schema_, view.name) + " CASCADE");
    }
  }

  void look_at(const sql::Trigger& trigger) {
    const auto command = trigger_command(trigger);
    if (command ? !routine_.arguments.empty() || !sql::same_name(command->function, routine_.name)
                : !trigger.sql.contains(argument_))
      return;
    const std::string& name = command ? command->name : trigger.name;
    add(fmt::format("trigger {} on table {}", name, trigger.table),
        fmt::format("DROP TRIGGER IF EXISTS {} ON {}", sql::quote_name(name), qualified_name(schema_, trigger.table)));
  }

  void look_at(const sql::Table& table) {
    for (const sql::Index& index : table.indexes)
      if (has_copy(index.where, table) ||
          std::ranges::any_of(index.columns, [&](const auto& key) { return has_copy(key.expression, table); }))
        add("index " + index.name, "DROP INDEX IF EXISTS " + qualified_name(schema_, index.name));
    if (!table.sql.contains(argument_) && !table.sql.contains("/* pg: ")) return;
    const std::string alter = "ALTER TABLE " + qualified_name(schema_, table.name);
    const sql::ParsedStatement s = sql::parse_statement(table.sql);
    for (const auto& [name, text] : sql::named_constraints(s, table, {}))
      if (s.cut(text).contains(argument_))
        add(fmt::format("constraint {} on table {}", name, table.name),
            fmt::format("{} DROP CONSTRAINT IF EXISTS {}", alter, sql::quote_name(name)));
    for (const sql::Column& column : table.columns) {
      const std::string what = fmt::format("column {} of table {}", column.name, table.name), name = sql::quote_name(column.name);
      if (column.default_sql.contains(argument_))
        add("default value for " + what, fmt::format("{} ALTER {} DROP DEFAULT", alter, name));
      if (column.generated == sql::Generated::no) continue;
      if (const auto [open, behind] = generation_span(s, column.name); has_copy(s.cut({open + 1, behind - 1}), table))
        add(what, fmt::format("{} DROP COLUMN {} CASCADE", alter, name));
    }
  }

  const sql::Schema& schema_;
  const Routine routine_;
  const std::string argument_;  // how a call begins behind pg_call and its like
  bool is_overloaded_ = false;
  std::vector<Dependent> out_;
};

}  // namespace

std::vector<Dependent> dependents_of(const sql::Schema& schema, const sql::View& function) {
  return DependentsFinder{schema, function}.all();
}

}  // namespace ddb::pg
