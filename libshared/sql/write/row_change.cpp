#include "sql/write/row_change.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sqlite3.h>

#include <algorithm>

#include "sql/bind/comparison_traits.hpp"
#include "sql/bind/effects.hpp"
#include "sql/parse/assignments.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/tree/parameters.hpp"

namespace ddb::sql {

namespace {

constexpr size_t passed_values_max = 100;  // in one call: SQLite takes 127

struct Assignment {
  std::string column;
  std::string value;
  size_t shared_by = 0;  // the value is an encoded row, for so many columns from this one on
};

/// Cuts parts out of a statement, with its parameters numbered.
class NumberedText {
 public:
  explicit NumberedText(const ParsedStatement& s) : numbered_{with_numbered_parameters(s)} {}

  /// Numbers change no token's index.
  std::string operator()(TokenSpan span) const { return std::string{numbered_->cut(span)}; }

  std::vector<Assignment> assignments(TokenSpan set) {
    std::vector<Assignment> out;
    for (const SetTerm& term : set_terms(*numbered_, set)) {
      const std::vector<std::string>& names = term.columns;
      std::vector<std::string> numbers;
      for (size_t i = 0; i < names.size(); ++i) numbers.push_back(fmt::format("\"${}\"", i + 1));
      const std::string right = (*this)(term.query);
      for (size_t i = 0; i < names.size(); ++i) {
        Assignment& one = out.emplace_back(Assignment{names[i], right.empty() ? (*this)(term.parts[i]) : "NULL"});
        if (right.empty() || i % passed_values_max != 0) continue;
        one.shared_by = std::min(passed_values_max, names.size() - i);
        one.value = fmt::format("(WITH \"$set\"({}) AS {} SELECT {}({}) FROM \"$set\")", fmt::join(numbers, ", "), right,
                                internal::encode_function, fmt::join(std::span{numbers}.subspan(i, one.shared_by), ", "));
      }
    }
    return out;
  }

 private:
  StatementPtr numbered_;
};

/// As the connection has them: a stage's DEFAULTs may be in the session's own words.
Result<void> read_columns_of(RowChange& change, const std::string& schema, const std::string& name, sqlite3* db) {
  constexpr int name_at = 1, type_at = 2, default_at = 4, key_at = 5, hidden_at = 6;
  const auto query = Query::prepare(db, fmt::format("PRAGMA {}table_xinfo({})", schema, quote_text(name)));
  if (!query) return std::unexpected(query.error());
  while (query->step() == SQLITE_ROW) {
    const std::string fallback = query->text(default_at);
    change.columns.push_back({.name = query->text(name_at),
                              .type = {},
                              .affinity = affinity_of_type(query->text(type_at)),
                              .default_sql = fallback.empty() ? "" : default_expression(fallback),
                              .missing = {},
                              .generated = query->integer(hidden_at) != 0 ? Generated::stored : Generated::no});
    if (query->integer(key_at) != 0) change.identity.push_back(quote_name(change.columns.back().name));
  }
  return {};
}

size_t place_in(const RowChange& change, std::string_view column, const Table* table) {
  const auto found = std::ranges::find_if(change.columns, [&](const Column& one) { return same_name(one.name, column); });
  const bool has_alias = found == change.columns.end() && table != nullptr && table->rowid_alias != 0;
  return has_alias ? table->position(table->rowid_alias) : static_cast<size_t>(found - change.columns.begin());
}

std::vector<std::string> found_values(const RowChange& change, const std::string& alias) {
  std::vector<std::string> out;
  out.reserve(change.found_width());
  for (const std::string& column : change.identity) out.push_back(fmt::format("{}.{}", alias, column));
  for (const Column& column : change.columns) out.push_back(fmt::format("{}.{}", alias, quote_name(column.name)));
  return out;
}

void plan_inserted_rows(RowChange& change, const ParsedStatement& s, const Table* table, NumberedText& cut) {
  const DmlHead& d = s.head.dml;
  for (const std::string& column : d.column_names) change.given.push_back(place_in(change, column, table));
  std::vector<std::string> defaults;
  for (size_t i = 0; i < change.columns.size(); ++i) {
    const Column& column = change.columns[i];
    if (!d.has_columns && !d.default_values && column.generated == Generated::no) change.given.push_back(i);
    const bool is_rowid = table != nullptr && table->columns[i].id == table->rowid_alias;
    if (column.default_sql.empty() || is_rowid || std::ranges::count(change.given, i) > 0) continue;
    change.defaulted.push_back(i);
    defaults.push_back(column.default_sql);
  }
  if (!defaults.empty()) change.defaults = fmt::format("SELECT {}", fmt::join(defaults, ", "));
  change.source = d.default_values ? "SELECT NULL"
                  : d.with.empty() ? cut(d.source)
                                   : fmt::format("{} SELECT * FROM ({})", cut(d.with), cut(d.source));
}

std::string row_condition(const RowChange& change, size_t number) {
  std::string out;
  for (const std::string& column : change.identity)
    out += fmt::format("{} {} = ?{}", out.empty() ? " WHERE" : " AND", column, ++number);
  return out;
}

std::string stage_order(const RowChange& change, const Table& table) {
  if (!change.rowid.empty()) return change.alias + "." + quote_name(change.rowid);
  std::vector<std::string> terms;
  for (const KeyColumn& key : table.primary_key)
    terms.push_back(fmt::format("{}.{} COLLATE {}{}", change.alias, quote_name(table.column(key.column)->name),
                                collation_name(key), key.descending ? " DESC" : ""));
  return fmt::format("{}", fmt::join(terms, ", "));
}

void plan_found_rows(RowChange& change, const ParsedStatement& s, const Table* table, NumberedText& cut) {
  const DmlHead& d = s.head.dml;
  const std::string& alias = change.alias;
  std::vector<std::string> values = found_values(change, alias);
  for (Assignment& one : d.set.empty() ? std::vector<Assignment>{} : cut.assignments(d.set)) {
    change.given.push_back(place_in(change, one.column, table));
    change.shared_by.push_back(one.shared_by);
    values.push_back(std::move(one.value));
  }
  for (const std::string_view hidden : {internal::key_column, internal::row_column})
    if (table != nullptr) values.push_back(alias + "." + quote_name(hidden_name(hidden)));
  change.repeats_rows = !d.from.empty();
  change.source =
      fmt::format("{} SELECT {} FROM {}{} AS {}{}{}{}{} {}", cut(d.with), fmt::join(values, ", "),
                  table != nullptr ? "main." : "", table != nullptr ? quote_name(d.table) : cut(d.target), alias,
                  d.from.empty() ? "" : ", ", cut(d.from), d.where.empty() ? "" : " WHERE ", cut(d.where), cut(d.order_limit));
  if (table == nullptr) return;
  change.order = stage_order(change, *table);
  if (change.repeats_rows) values.erase(values.begin() + static_cast<ptrdiff_t>(change.found_width()), values.end() - 2);
  change.source_again = fmt::format("{} SELECT {} FROM main.{} AS {}{}", cut(d.with), fmt::join(values, ", "),
                                    quote_name(d.table), alias, row_condition(change, parameter_names(s).size()));
}

std::vector<std::string> column_names(const RowChange& change) {
  std::vector<std::string> out;
  for (const Column& column : change.columns) out.push_back(quote_name(column.name));
  return out;
}

void plan_returning(RowChange& change, const ParsedStatement& s, NumberedText& cut) {
  change.returning = cut(s.head.dml.returning);
  if (change.target != RowChange::Target::view && !effects_of(s, s.head.dml.returning).calls_volatile_routine) return;
  const std::string all = fmt::format("{}", fmt::join(column_names(change), ", "));
  std::vector<std::string> results;
  for (const TokenSpan result : split_row(s, s.head.dml.returning))
    results.push_back(s.symbol(result.first, "*") ? all : cut(result));
  change.late_returning = fmt::format("{}", fmt::join(results, ", "));
  change.returning = fmt::format("{}, {}", all, change.rowid.empty() ? "NULL" : quote_name(change.rowid));
}

/// A row by places as a subquery, whose columns compare as the relation's do. `number`: of the last parameter before it.
std::string row_source(const RowChange& change, std::span<const Value> row, size_t number) {
  std::vector<std::string> values;
  for (size_t i = 0; i < change.columns.size(); ++i) {
    const Column& column = change.columns[i];
    const bool is_number = std::holds_alternative<int64_t>(row[i]) || std::holds_alternative<double>(row[i]);
    const bool is_text = column.affinity == Affinity::text && std::holds_alternative<std::string>(row[i]);
    std::string value = fmt::format("?{}", ++number);
    if (is_text || (is_number && column.affinity >= Affinity::numeric))
      value = fmt::format("CAST({} AS {})", value, is_text ? "TEXT" : "NUMERIC");
    values.push_back(fmt::format("{} COLLATE {} AS {}", value, collation_name(column.collation), quote_name(column.name)));
  }
  for (const char* const name : {"oid", "_rowid_", "rowid"})
    if (!change.rowid.empty() && place_in(change, name, nullptr) == change.columns.size())
      values.push_back(fmt::format("?{} AS {}", number + 1, name));
  return fmt::format("(SELECT {})", fmt::join(values, ", "));
}

SqlResult<void> plan_conflicts(RowChange& change, const ParsedStatement& s, const Table* table, NumberedText& cut) {
  const DmlHead& d = s.head.dml;
  const std::vector<UpsertClause> clauses = upsert_clauses(s, d);
  const auto update = std::ranges::find_if(clauses, [](const UpsertClause& one) { return !one.set.empty(); });
  change.upsert = " " + cut(d.upsert);
  if (update == clauses.end()) return {};
  const TokenSpan set = update->set;
  const size_t next = update->last;
  // Policies add one that ends with raise_error(message, state) END, and changes nothing (access/policies.cpp).
  if (set_lists(s, d).size() > 1 && !s.is(d.upsert.last - 7, "raise_error"))
    return std::unexpected(SqlError{
        {Code::refused, "several DO UPDATE are not supported beside stored functions or their triggers", "write one", {}},
        "0A000",
        std::nullopt});
  std::vector<std::string> values = found_values(change, change.alias), assigned;
  const std::vector<Assignment> assignments = cut.assignments(set);
  for (const Assignment& one : assignments) {
    change.upserted.push_back(place_in(change, one.column, table));
    change.shared_by.push_back(one.shared_by);
    assigned.push_back(one.value);
  }
  std::string condition = update->where.empty() ? "1" : cut(update->where);
  if (effects_of(s, TokenSpan{set.first, next}).calls_volatile_routine) {
    change.late_update = kept_values(std::exchange(assigned, {}));
    change.late_condition = std::exchange(condition, "1");
    for (const std::string& column : column_names(change)) assigned.push_back("excluded." + column);
  }
  values.insert(values.end(), assigned.begin(), assigned.end());
  change.upsert = fmt::format(" {} {} = NULL WHERE CASE WHEN {} THEN {} END {}", cut({d.upsert.first, set.first}),
                              quote_name(assignments.front().column), condition, kept_values(values), cut({next, d.upsert.last}));
  return {};
}

std::string column_at(const RowChange& change, size_t place) {
  return quote_name(place < change.columns.size() ? change.columns[place].name : change.rowid);
}

}  // namespace

SqlResult<RowChange> RowChange::of(const ParsedStatement& s, Target target, const Table* table, sqlite3* db) {
  const DmlHead& d = s.head.dml;
  RowChange out{.target = target,
                .event = s.head.kind == StatementKind::insert   ? Event::insert
                         : s.head.kind == StatementKind::update ? Event::update
                                                                : Event::erase,
                .relation = d.table,
                .alias = quote_name(d.alias.empty() ? d.table : d.alias)};
  const std::string schema = target == Target::table ? "main." : target == Target::temporary ? "temp." : "";
  if (auto read = read_columns_of(out, schema, table != nullptr ? stage_name(table->name) : d.table, db); !read)
    return std::unexpected(to_sql_error(read.error()));
  if (table != nullptr) out.table = table->id, out.version = table->version, out.rowid = rowid_name(*table);
  for (size_t i = 0; table != nullptr && i < table->columns.size(); ++i) out.columns[i].collation = table->columns[i].collation;
  for (const char* const name : {"oid", "_rowid_", "rowid"}) {
    if (target != Target::temporary || place_in(out, name, nullptr) < out.columns.size()) continue;
    if (Query::prepare(db, fmt::format("SELECT {} FROM temp.{}", name, quote_name(d.table)))) out.rowid = name;
  }
  if (!out.rowid.empty()) out.identity = {quote_name(out.rowid)};
  if (target != Target::view && (out.identity.empty() || (table != nullptr && (table->text || !has_key_column(*table)))))
    return std::unexpected(SqlError{{Code::refused,
                                     "a change of table " + d.table + " cannot call stored functions",
                                     "compute the values in an earlier statement",
                                     {}},
                                    "0A000",
                                    std::nullopt});
  NumberedText cut{s};
  if (out.event == Event::insert) plan_inserted_rows(out, s, table, cut);
  else plan_found_rows(out, s, table, cut);
  if (auto planned = d.upsert.empty() ? SqlResult<void>{} : plan_conflicts(out, s, table, cut); !planned)
    return std::unexpected(planned.error());
  out.policy = s.is(d.verb, "REPLACE") ? " OR REPLACE" : s.is(d.verb + 1, "OR") ? " " + cut({d.verb + 1, d.verb + 3}) : "";
  out.name = cut({d.target.first, std::max(d.target.last, d.alias_clause.last)});
  if (!d.returning.empty()) plan_returning(out, s, cut);
  if (!d.returning.empty() || !d.upsert.empty()) out.with = cut(d.with) + " ";
  if ((out.with + cut(d.upsert) + cut(d.returning)).contains('?')) out.parameters = parameter_names(s).size();
  return out;
}

void RowChange::compute_values_late(const ParsedStatement& s) {
  const DmlHead& d = s.head.dml;
  NumberedText cut{s};
  const std::string stored = quote_name(hidden_name(internal::key_column)) + ", " + quote_name(hidden_name(internal::row_column));
  std::vector<std::string> found = column_names(*this), values = found_values(*this, alias);
  for (const char* const other : {"oid", "_rowid_", "rowid"})
    if (!rowid.empty() && place_in(*this, other, nullptr) == columns.size())
      found.push_back(fmt::format("{} AS {}", quote_name(rowid), other));
  for (Assignment& one : cut.assignments(d.set)) values.push_back(std::move(one.value));
  const std::string rows = fmt::format("SELECT {}, {} FROM main.{} AS {} WHERE {} ORDER BY {} LIMIT -1", fmt::join(found, ", "),
                                       stored, quote_name(d.table), alias, d.where.empty() ? "1" : cut(d.where), order);
  source = fmt::format("{0} SELECT {1}, {2} FROM (WITH {3} AS MATERIALIZED ({4}) SELECT * FROM {3}) AS {5}", cut(d.with),
                       fmt::join(values, ", "), stored, internal::source_table, rows, alias);
  has_late_values = true;
}

std::string RowChange::insert_text(std::span<const size_t> places) const {
  std::vector<std::string> names, values;
  for (const size_t place : places) {
    names.push_back(column_at(*this, place));
    values.push_back(fmt::format("?{}", parameters + names.size()));
  }
  return fmt::format("{}INSERT{} INTO {} ({}) VALUES ({}){}{}{}", with, policy, name, fmt::join(names, ", "),
                     fmt::join(values, ", "), upsert, returning.empty() ? "" : " RETURNING ", returning);
}

std::string RowChange::update_text(std::span<const size_t> places) const {
  std::vector<std::string> set;
  for (const size_t place : places) set.push_back(fmt::format("{} = ?{}", column_at(*this, place), parameters + set.size() + 1));
  return fmt::format("{}UPDATE{} {} SET {}{}{}{}", with, event == Event::insert ? " OR ABORT" : policy, name,
                     fmt::join(set, ", "), row_condition(*this, parameters + places.size()),
                     returning.empty() ? "" : " RETURNING ", returning);
}

std::string RowChange::delete_text() const {
  return fmt::format("{}DELETE FROM {}{}{}{}", with, name, row_condition(*this, parameters),
                     returning.empty() ? "" : " RETURNING ", returning);
}

std::string RowChange::returning_query(std::span<const Value> row) const {
  if (late_returning.empty()) {  // for a row that a rule has returned, which has no rowid
    RowChange plain = *this;
    plain.late_returning = returning, plain.rowid.clear();
    return plain.returning_query(row);
  }
  return fmt::format("{}SELECT {} FROM {} AS {}", with, late_returning, row_source(*this, row, parameters), quote_name(relation));
}

/// A name without a table is the stored row's, so that is the inner source.
std::string RowChange::update_query(std::span<const Value> rows) const {
  const size_t width = columns.size() + 1;
  return fmt::format("{}SELECT (SELECT {} FROM {} AS {} WHERE {}) FROM {} AS excluded", with, late_update,
                     row_source(*this, rows, parameters), alias, late_condition,
                     row_source(*this, rows.subspan(width), parameters + width));
}

Assigned assigned_by(const ParsedStatement& s) {
  const std::vector<TokenSpan> lists = set_lists(s, s.head.dml);
  if (lists.empty()) return nullptr;
  std::vector<std::string> names;
  for (const SetTerm& term : set_terms(s, lists.front())) names.insert(names.end(), term.columns.begin(), term.columns.end());
  return std::make_shared<const std::vector<std::string>>(std::move(names));
}

std::string kept_values(std::span<const std::string> values) {
  std::vector<std::string> calls;
  for (size_t first = 0; first < values.size(); first += passed_values_max)
    calls.push_back(fmt::format("{}({})", internal::keep_function,
                                fmt::join(values.subspan(first, std::min(passed_values_max, values.size() - first)), ", ")));
  return fmt::format("({})", fmt::join(calls, " + "));
}

}  // namespace ddb::sql
