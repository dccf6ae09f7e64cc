#include "sql/write/new_values.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <vector>

#include "sql/bind/sources.hpp"
#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/assignments.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::sql {

namespace {

constexpr size_t text_bytes_max = size_t{1} << 20;  // each value may say others several times

/// Keeps SQLite from merging a subquery into its reader, which would evaluate a result once for each use.
constexpr std::string_view unmerged = " LIMIT -1 OFFSET 0";

using IsVolatile = std::function<bool(const std::string& expression)>;

/// What one statement sets: all at the same time.
struct NewValues {
  std::vector<std::pair<std::string, std::string>> values;  // by column
  std::string condition;                                    // empty: always
};

std::string joined(const std::string& a, const std::string& b) {
  return a.empty() ? b : b.empty() ? a : "(" + a + ") AND (" + b + ")";
}

/// Whether a trigger is for a change that sets these columns; nullptr: for an INSERT.
bool is_for(const TriggerHead& trigger, const std::vector<std::string>* set) {
  if (!trigger.is_before || trigger.event != (set == nullptr ? StatementKind::insert : StatementKind::update)) return false;
  return set == nullptr || trigger.columns.empty() || std::ranges::find_first_of(*set, trigger.columns, same_name) != set->end();
}

/// SELECT set_new('column', value), set_new(...) [WHERE condition]
void read_statement(const ParsedStatement& s, TokenSpan statement, const std::string& when, std::vector<NewValues>& out) {
  const SyntaxNode* const select = sets_new_values(s, statement) ? s.tree().at(statement.first) : nullptr;
  if (select == nullptr) return;
  const std::string condition{s.cut(select->span_of(NodeKind::where))};
  NewValues& all = out.emplace_back(NewValues{.values = {}, .condition = joined(when, condition)});
  for (const TokenSpan one : split_row(s, select->span_of(NodeKind::results))) {
    if (!s.is(one.first, internal::new_values_function) || !s.symbol(one.first + 1, "(") || !s.symbol(one.first + 3, ","))
      continue;
    const size_t close = skip_parentheses(s, one.first + 1, one.last) - 1;
    all.values.emplace_back(s.name(one.first + 2), s.cut({one.first + 4, close}));
  }
}

std::vector<NewValues> values_for(const std::vector<const Trigger*>& triggers, const std::vector<std::string>* set) {
  std::vector<NewValues> out;
  for (const Trigger* trigger : triggers) {
    const std::string sql = runnable_sql(*trigger);
    const ParsedStatement s = parse_statement(sql);
    const TriggerHead head = parse_trigger(s);
    if (!is_for(head, set)) continue;
    for (const TokenSpan statement : head.body) read_statement(s, statement, std::string{s.cut(head.when)}, out);
  }
  return out;
}

const std::string* value_of(const NewValues& of, const std::string& column) {
  for (const auto& [name, value] : of.values)
    if (same_name(name, column)) return &value;
  return nullptr;
}

std::string choice(const std::string& condition, const std::string& value, const std::string& otherwise) {
  return condition.empty() ? "(" + value + ")" : "CASE WHEN " + condition + " THEN " + value + " ELSE " + otherwise + " END";
}

/// INSERT INTO t (a, b) SELECT a, b FROM (SELECT trim(NEW.a) AS a, NEW.b AS b FROM (... the rows, with DEFAULTs ...) AS NEW) AS NEW
std::optional<std::string> rows_of(const ParsedStatement& s, const DmlHead& d, const Table& table,
                                   const std::vector<NewValues>& values, Edits& edits) {
  std::vector<std::string> given = d.column_names;
  for (const Column& column : table.columns)
    if (!d.has_columns && !d.default_values && column.generated == Generated::no) given.push_back(column.name);
  for (const TokenSpan& row : d.rows)
    if (split_row(s, row).size() != given.size()) return std::nullopt;  // SQLite says so
  std::string names, columns;
  const auto place = [&](const std::string& name) {
    return std::ranges::find_if(given, [&](const std::string& one) { return same_name(one, name); }) - given.begin();
  };
  for (size_t i = 0; i < given.size(); ++i) names += (i == 0 ? "\"$" : ", \"$") + std::to_string(i) + "\"";
  std::string source;
  for (const Column& column : table.columns) {
    if (column.generated != Generated::no) continue;
    const auto at = static_cast<size_t>(place(column.name));
    const std::string name = quote_name(column.name);
    const bool assigned =
        std::ranges::any_of(values, [&](const NewValues& one) { return value_of(one, column.name) != nullptr; });
    const std::string value = at < given.size()            ? "\"$" + std::to_string(at) + "\""
                              : column.default_sql.empty() ? "NULL"
                                                           : runnable_default(table, column);
    source.append(source.empty() ? "SELECT " : ", ").append(value).append(" AS ").append(name);
    if (at < given.size() || assigned || column.id != table.rowid_alias) columns += (columns.empty() ? "" : ", ") + name;
  }
  if (!given.empty()) {
    const std::string rows = edits.apply(s.tokens[d.source.first].offset, s.tokens[d.source.last - 1].end());
    source = "WITH \"$given\"(" + names + ") AS (" + rows + ") " + source + " FROM \"$given\"";
  }
  for (const NewValues& one : values) {
    std::string next;
    for (const Column& column : table.columns) {
      if (column.generated != Generated::no) continue;
      const std::string name = quote_name(column.name);
      const std::string* const value = value_of(one, column.name);
      next.append(next.empty() ? "SELECT " : ", ")
          .append(value != nullptr ? choice(one.condition, *value, "NEW." + name) : "NEW." + name)
          .append(" AS ")
          .append(name);
    }
    source = next.append(" FROM (").append(source).append(unmerged).append(") AS NEW");
  }
  return "(" + columns + ") SELECT " + columns + " FROM (" + source + ") AS NEW WHERE true";
}

/// `text` with what NEW.x and OLD.x stand for in an UPDATE.
std::string in_update(const std::string& text, const std::map<std::string, std::string>& set, const std::string& target) {
  const ParsedStatement s = parse_statement(text);
  Edits edits{s.text};
  for (const RowReference& field : row_references(s, s.all())) {
    const auto changed = field.is_new ? set.find(to_lower(field.column)) : set.end();
    edits.replace(field.begin, field.end,
                  changed != set.end() ? "(" + changed->second + ")" : target + "." + quote_name(field.column));
  }
  return edits.apply();
}

bool mentions(const NewValues& one, const std::string& lower_column) {
  const auto has = [&](const std::string& text) {
    const ParsedStatement s = parse_statement(text);
    return s.tree().may_have(s.all(), [&](const SyntaxNode& node) {
      return node.is(NodeKind::column) && same_name(s.name(node.token), lower_column);
    });
  };
  return has(one.condition) || std::ranges::any_of(one.values, [&](const auto& value) { return has(value.second); });
}

/// Moves the values into a subquery over `source`, which it returns, and leaves their names. `row`: a column, so that it runs for each row.
std::string computed_once(std::map<std::string, std::string>& values, const std::string& row, const std::string& source) {
  std::string query = " FROM (SELECT " + row + " AS \"$row\"";
  for (auto& [column, value] : values)
    query.append(", ").append(std::exchange(value, "\"$new\"." + quote_name(column))).append(" AS ").append(quote_name(column));
  return query.append(source).append(unmerged).append(") AS \"$new\"");
}

/// What stands behind SET.
SqlResult<std::optional<std::string>> set_of(const ParsedStatement& s, TokenSpan set, const DmlHead& d,
                                             const std::vector<const Trigger*>& triggers, Edits& edits,
                                             const IsVolatile& is_volatile) {
  std::vector<std::string> columns;
  std::map<std::string, std::string> values;
  bool plain = true;
  const std::vector<SetTerm> terms = set_terms(s, set);
  if (terms.size() != split_row(s, set).size()) return std::nullopt;  // SQLite says what is wrong
  for (const SetTerm& term : terms) {
    plain &= term.columns.size() == 1;
    columns.insert(columns.end(), term.columns.begin(), term.columns.end());
    values[to_lower(columns.back())] = edits.apply(s.tokens[term.value.first].offset, s.tokens[term.value.last - 1].end());
  }
  const std::vector<NewValues> news = values_for(triggers, &columns);
  if (news.empty()) return std::nullopt;
  if (!plain)
    return std::unexpected(to_sql_error({Code::refused,
                                         "SET (a, b) = (...) is not supported where a trigger gives the row other values",
                                         "set each column by itself",
                                         {}}));
  const std::string target = quote_name(d.alias.empty() ? d.table : d.alias);
  const std::string row = target + "." + quote_name(columns.front());
  std::string source;
  for (const NewValues& one : news) {
    if (std::ranges::any_of(values, [&](const auto& value) { return mentions(one, value.first) && is_volatile(value.second); }))
      source = computed_once(values, row, source);
    const std::map<std::string, std::string> before = values;
    const std::string condition = one.condition.empty() ? "" : in_update(one.condition, before, target);
    for (const auto& [name, value] : one.values) {
      const std::string column = to_lower(name);
      if (!values.contains(column)) columns.push_back(name);
      const auto known = before.find(column);
      const std::string otherwise = known == before.end() ? target + "." + quote_name(name) : "(" + known->second + ")";
      values[column] = choice(condition, in_update(value, before, target), otherwise);
      if (values[column].size() > text_bytes_max)
        return std::unexpected(to_sql_error({Code::refused, "the table's triggers make too much of a row's new values", {}, {}}));
    }
  }
  std::string names, out;
  for (const std::string& column : columns) {
    names += (names.empty() ? "" : ", ") + quote_name(column);
    out += (out.empty() ? "" : ", ") + (source.empty() ? quote_name(column) + " = " : "") + values[to_lower(column)];
  }
  return source.empty() ? out : "(" + names + ") = (SELECT " + out + source + ")";
}

}  // namespace

SqlResult<std::optional<std::string>> with_new_values(const ParsedStatement& s, const Head& head, const Table& table,
                                                      const Schema& schema, const ProgramTriggers& programs, sqlite3* db) {
  const DmlHead& d = head.dml;
  const bool inserts = head.kind == StatementKind::insert;
  std::vector<const Trigger*> triggers = schema.triggers_of(table.name);
  std::erase_if(triggers, [&](const Trigger* one) {
    return !descriptor_of(*one).uses.functions.contains(std::string{internal::new_values_function}) || programs.runs(*one);
  });
  std::ranges::sort(triggers, {}, &Trigger::name);  // PostgreSQL's order
  if (triggers.empty() || (!inserts && head.kind != StatementKind::update)) return std::nullopt;
  Edits edits{s.text};
  number_parameters(s, edits);
  const auto is_volatile = [&](const std::string& expression) {
    const ParsedStatement value = parse_statement(expression);
    return VolatileCalls{db, schema, value}.in({0, value.tokens.size()});
  };
  bool changed = false;
  for (const TokenSpan& set : set_lists(s, d)) {
    auto text = set_of(s, set, d, triggers, edits, is_volatile);
    if (!text) return std::unexpected(text.error());
    if (!*text) continue;
    edits.replace(s.tokens[set.first].offset, s.tokens[set.last - 1].end(), **std::move(text));
    changed = true;
  }
  const auto values = inserts ? values_for(triggers, nullptr) : std::vector<NewValues>{};
  const auto rows = values.empty() ? std::nullopt : rows_of(s, d, table, values, edits);
  if (rows) {
    const size_t first = std::max(d.target.last, d.alias_clause.last);
    const size_t last = d.default_values ? first + 2 : d.source.last;
    edits.replace(s.tokens[first].offset, s.tokens[last - 1].end(), *rows);
    changed = true;
  }
  return changed ? std::optional{edits.apply()} : std::nullopt;
}

bool is_set_by_trigger(const Schema& schema, const Table& table, const Column& column) {
  const bool is_key = std::ranges::count(table.primary_key, column.id, &KeyColumn::column) > 0;
  for (const Trigger* const trigger : schema.triggers_of(table.name)) {
    const ParsedStatement s = parse_statement(trigger->sql);
    const TriggerHead head = parse_trigger(s);
    if (!head.is_before || head.event != StatementKind::update) continue;
    if (descriptor_of(*trigger).function && !is_key) return true;
    std::vector<NewValues> all;
    for (const TokenSpan statement : head.body) read_statement(s, statement, {}, all);
    for (const NewValues& one : all)
      if (std::ranges::any_of(one.values, [&](const auto& value) { return same_name(value.first, column.name); })) return true;
  }
  return false;
}

}  // namespace ddb::sql
