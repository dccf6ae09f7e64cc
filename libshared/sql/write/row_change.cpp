#include "sql/write/row_change.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sqlite3.h>

#include <algorithm>
#include <ranges>

#include "sql/bind/comparison_traits.hpp"
#include "sql/bind/effects.hpp"
#include "sql/parse/assignments.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/write/row_statements.hpp"

namespace ddb::sql {

namespace {

/// As the connection has them: a stage's DEFAULTs may be in the session's own words.
Result<void> read_columns_of(RowChange& change, const std::string& schema, const std::string& name, sqlite3* db) {
  constexpr int name_at = 1, type_at = 2, default_at = 4, key_at = 5, hidden_at = 6;
  const auto query = Query::prepare_declared(db, fmt::format("PRAGMA {}table_xinfo({})", schema, quote_text(name)));
  if (!query) return std::unexpected(query.error());
  while (query->step() == SQLITE_ROW) {
    const std::string fallback = query->text(default_at);
    change.columns.push_back({.name = query->text(name_at),
                              .type = {},
                              .affinity = affinity_of_type(query->text(type_at)),
                              .default_sql = fallback.empty() ? "" : default_expression(fallback),
                              .missing = {},
                              .generated = query->integer(hidden_at) != 0 ? Generated::stored : Generated::no});
    if (query->integer(key_at) != 0) change.identity.push_back(change.columns.back().name);
  }
  return {};
}

size_t place_in(const RowChange& change, std::string_view column, const Table* table) {
  const auto found = std::ranges::find_if(change.columns, [&](const Column& one) { return same_name(one.name, column); });
  const bool has_alias = found == change.columns.end() && table != nullptr && table->rowid_alias != 0;
  return has_alias ? table->position(table->rowid_alias) : static_cast<size_t>(found - change.columns.begin());
}

/// Fills the members from `columns` to `identity`.
SqlResult<void> read_relation(RowChange& change, const Table* table, sqlite3* db) {
  using Target = RowChange::Target;
  const std::string schema = change.target == Target::table ? "main." : change.target == Target::temporary ? "temp." : "";
  if (auto read = read_columns_of(change, schema, table != nullptr ? stage_name(table->name) : change.relation, db); !read)
    return std::unexpected(to_sql_error(read.error()));
  if (table != nullptr) change.table = table->id, change.version = table->version, change.rowid = rowid_name(*table);
  for (size_t i = 0; table != nullptr && i < table->columns.size(); ++i)
    change.columns[i].collation = table->columns[i].collation;
  for (const char* const name : {"oid", "_rowid_", "rowid"}) {
    if (change.target != Target::temporary || place_in(change, name, nullptr) < change.columns.size()) continue;
    if (Query::prepare_declared(db, fmt::format("SELECT {} FROM temp.{}", name, quote_name(change.relation))))
      change.rowid = name;
  }
  if (!change.rowid.empty()) change.identity = {change.rowid};
  if (change.target != Target::view &&
      (change.identity.empty() || (table != nullptr && (table->text || !has_key_column(*table)))))
    return std::unexpected(SqlError{{Code::refused,
                                     "a change of table " + change.relation + " cannot call stored functions",
                                     "compute the values in an earlier statement",
                                     {}},
                                    "0A000",
                                    std::nullopt});
  return {};
}

void plan_inserted_columns(RowChange& change, const DmlHead& head, const Table* table) {
  for (const std::string& column : head.column_names) change.given.push_back(place_in(change, column, table));
  std::vector<std::string> defaults;
  for (size_t i = 0; i < change.columns.size(); ++i) {
    const Column& column = change.columns[i];
    if (!head.has_columns && !head.default_values && column.generated == Generated::no) change.given.push_back(i);
    const bool is_rowid = table != nullptr && table->columns[i].id == table->rowid_alias;
    if (column.default_sql.empty() || is_rowid || std::ranges::count(change.given, i) > 0) continue;
    change.defaulted.push_back(i);
    defaults.push_back(column.default_sql);
  }
  if (!defaults.empty()) change.defaults = fmt::format("SELECT {}", fmt::join(defaults, ", "));
}

/// Returns the places of the assigned columns.
std::vector<size_t> plan_assignments(RowChange& change, const std::vector<AssignedValue>& assigned, const Table* table) {
  std::vector<size_t> places;
  for (const AssignedValue& one : assigned) {
    places.push_back(place_in(change, one.column, table));
    change.shared_by.push_back(one.shared_by);
  }
  return places;
}

SqlResult<void> plan_conflicts(RowChange& change, const ParsedStatement& s, const RowStatements& statements, const Table* table) {
  const ChangeClauses::Upsert* const upsert = statements.updating_upsert();
  if (upsert == nullptr) return {};
  // Policies add one that ends with raise_error(message, state) END, and changes nothing (access/policies.cpp).
  if (statements.clauses().assignment_lists().size() > 1 && !s.is(s.head.dml.upsert.last - 7, "raise_error"))
    return std::unexpected(SqlError{
        {Code::refused, "several DO UPDATE are not supported beside stored functions or their triggers", "write one", {}},
        "0A000",
        std::nullopt});
  change.upserted = plan_assignments(change, statements.assigned(upsert->assignments), table);
  change.has_late_update =
      effects_of(s, TokenSpan{upsert->assignments.front()->span.first, upsert->span.last}).calls_volatile_routine;
  return {};
}

/// `values`: of rows by places, one behind the other.
std::vector<ParameterCast> casts_of(const std::vector<Column>& columns, std::span<const Value> values) {
  std::vector<ParameterCast> casts(values.size());
  for (size_t i = 0; i < values.size(); ++i) {
    const size_t place = i % (columns.size() + 1);
    const Affinity affinity = place < columns.size() ? columns[place].affinity : Affinity::blob;
    const bool is_number = std::holds_alternative<int64_t>(values[i]) || std::holds_alternative<double>(values[i]);
    if (affinity == Affinity::text && std::holds_alternative<std::string>(values[i])) casts[i] = ParameterCast::text;
    if (affinity >= Affinity::numeric && is_number) casts[i] = ParameterCast::numeric;
  }
  return casts;
}

std::vector<size_t> shape_of(const std::vector<ParameterCast>& casts) {
  return {std::from_range, casts | std::views::transform([](ParameterCast cast) { return static_cast<size_t>(cast); })};
}

}  // namespace

SqlResult<RowChange> RowChange::of(const ParsedStatement& s, Target target, const Table* table, sqlite3* db, Order order) {
  const DmlHead& head = s.head.dml;
  if (!ChangeClauses::fits(s, head))
    return refuse(SqlState::statement_too_complex, "the statement is nested too deeply",
                  "compute its inner parts in earlier statements");
  RowChange out;
  out.target = target;
  out.event = s.head.kind == StatementKind::insert   ? Event::insert
              : s.head.kind == StatementKind::update ? Event::update
                                                     : Event::erase;
  out.relation = head.table;
  out.alias = head.alias.empty() ? head.table : head.alias;
  if (auto read = read_relation(out, table, db); !read) return std::unexpected(read.error());

  const RowStatements statements{out, s};
  if (out.event == Event::insert) plan_inserted_columns(out, head, table);
  else out.given = plan_assignments(out, statements.assigned(statements.clauses().assignments), table);
  if (auto planned = plan_conflicts(out, s, statements, table); !planned) return std::unexpected(planned.error());
  out.repeats_rows = !head.from.empty();
  out.has_late_values = order == Order::with_late_values;
  out.policy = s.is(head.verb, "REPLACE") ? " OR REPLACE" : s.is(head.verb + 1, "OR") ? " OR " + s.name(head.verb + 2) : "";
  out.has_returning = !head.returning.empty();
  out.has_late_returning = out.has_returning && (target == Target::view || effects_of(s, head.returning).calls_volatile_routine);

  out.source = PrintedStatement{statements.source(table, order)};
  if (table != nullptr && out.event != Event::insert) out.source_again = PrintedStatement{statements.source_again()};
  const StatementPtr form = statements.form();
  if (std::ranges::contains(form->tokens, TokenKind::parameter, &Token::kind)) out.parameters = parameter_names(s).size();
  out.form = PrintedStatement{form};
  return out;
}

const PrintedStatement& RowChange::made_once(Use use, std::vector<size_t> shape, const auto& make) const {
  constexpr size_t made_max = 32;
  std::pair key{use, std::move(shape)};
  if (const auto known = made_.find(key); known != made_.end()) return known->second;
  if (made_.size() >= made_max) made_.clear();
  const StatementPtr parsed = form.parsed();
  return made_.emplace(std::move(key), PrintedStatement{make(RowStatements{*this, *parsed})}).first->second;
}

const PrintedStatement& RowChange::write(Event kind, std::span<const size_t> places) const {
  const Use use = kind == Event::insert ? Use::insert : kind == Event::update ? Use::update : Use::erase;
  return made_once(use, {std::from_range, places},
                   [&](const RowStatements& statements) { return statements.write(kind, places); });
}

const PrintedStatement& RowChange::returning_query(std::span<const Value> row) const {
  const std::vector<ParameterCast> casts = casts_of(columns, row);
  return made_once(Use::returning, shape_of(casts),
                   [&](const RowStatements& statements) { return statements.returning_query(casts); });
}

const PrintedStatement& RowChange::update_query(std::span<const Value> rows) const {
  const std::vector<ParameterCast> casts = casts_of(columns, rows);
  return made_once(Use::late_update, shape_of(casts),
                   [&](const RowStatements& statements) { return statements.update_query(casts); });
}

void RowChange::drop_trees() const {
  for (const PrintedStatement* const one : {&source, &source_again, &form}) one->drop_tree();
}

Assigned assigned_by(const ParsedStatement& s) {
  const std::vector<TokenSpan> lists = set_lists(s, s.head.dml);
  if (lists.empty()) return nullptr;
  std::vector<std::string> names;
  for (const SetTerm& term : set_terms(s, lists.front())) names.insert(names.end(), term.columns.begin(), term.columns.end());
  return std::make_shared<const std::vector<std::string>>(std::move(names));
}

}  // namespace ddb::sql
