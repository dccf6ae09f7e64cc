#include "sql/write/row_statements.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/hidden_names.hpp"
#include "sql/parse/internal_names.hpp"
#include "sql/parse/parameters.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/tree/changed_rows.hpp"
#include "sql/tree/parameters.hpp"

namespace ddb::sql {

namespace {

using build::Subtrees;

constexpr size_t passed_values_max = 100;  // in one call: SQLite takes 127

/// The next values that fit into one call.
Subtrees run_from(const Subtrees& values, size_t first) {
  return {std::from_range, std::span{values}.subspan(first, std::min(passed_values_max, values.size() - first))};
}

/// An expression that passes the values to "$keep"(), and is false.
Subtree kept_values(const Subtrees& values) {
  const std::string keep = unquote(internal::keep_function);
  Subtree sum = build::call(keep, run_from(values, 0));
  for (size_t first = passed_values_max; first < values.size(); first += passed_values_max)
    sum = build::infix(std::move(sum), "+", build::call(keep, run_from(values, first)));
  return sum;
}

Subtrees key_and_row(std::string_view label) {
  return {build::column(label, hidden_name(internal::key_column)), build::column(label, hidden_name(internal::row_column))};
}

}  // namespace

RowStatements::RowStatements(const RowChange& change, const ParsedStatement& s)
    : change_{change}, s_{s}, clauses_{s, s.head.dml}, numbered_{s} {
  number_parameters(s, numbered_);
}

const ChangeClauses::Upsert* RowStatements::updating_upsert() const {
  const auto found = std::ranges::find_if(clauses_.upserts, [](const auto& one) { return !one.assignments.empty(); });
  return found == clauses_.upserts.end() ? nullptr : &*found;
}

std::vector<AssignedValue> RowStatements::assigned(const SyntaxNodes& assignments) const {
  std::vector<AssignedValue> out;
  for (const SyntaxNode* const assignment : assignments) {
    const AssignmentParts term{s_, *assignment};
    for (size_t i = 0; i < term.parts.size(); ++i) out.push_back({term.columns[i], numbered_.of(*term.parts[i])});
    if (term.query == nullptr) continue;
    const std::vector<std::string> names = build::numbered_names(term.columns.size());
    const Subtree set = build::with({build::common_table("$set", names, numbered_.of((*term.query)[0]))});
    for (size_t i = 0; i < names.size(); ++i) {
      AssignedValue& one = out.emplace_back(term.columns[i], build::null());
      if (i % passed_values_max != 0) continue;
      Subtrees run = run_from(build::columns(names), i);
      one.shared_by = run.size();
      const Subtree encoded = build::call(unquote(internal::encode_function), std::move(run));
      one.value = build::subquery(build::query({.with = set, .results = {encoded}, .from = build::from(build::table("$set"))}));
    }
  }
  return out;
}

// Parts of several statements.

std::optional<Subtree> RowStatements::with() const {
  return clauses_.with != nullptr ? std::optional{numbered_.of(*clauses_.with)} : std::nullopt;
}

Subtrees RowStatements::columns_of(std::string_view label) const {
  Subtrees out;
  for (const Column& column : change_.columns) out.push_back(build::column(label, column.name));
  return out;
}

Subtrees RowStatements::found_values() const {
  Subtrees out;
  for (const std::string& column : change_.identity) out.push_back(build::column(change_.alias, column));
  out.append_range(columns_of(change_.alias));
  return out;
}

Subtrees RowStatements::assigned_values(const SyntaxNodes& assignments) const {
  Subtrees out;
  for (AssignedValue& one : assigned(assignments)) out.push_back(std::move(one.value));
  return out;
}

/// Those of SQLite's names for the rowid that no column has.
std::vector<std::string> RowStatements::rowid_names() const {
  std::vector<std::string> names{"oid", "_rowid_", "rowid"};
  std::erase_if(names, [&](const std::string& name) {
    return change_.rowid.empty() ||
           std::ranges::any_of(change_.columns, [&](const Column& one) { return same_name(one.name, name); });
  });
  return names;
}

Subtree RowStatements::row_condition(size_t last_parameter) const {
  Subtrees terms;
  for (const std::string& column : change_.identity)
    terms.push_back(build::infix(build::column({}, column), "=", build::parameter(++last_parameter)));
  return build::all_of(std::move(terms));
}

// The rows.

Subtrees RowStatements::stage_order(const Table& table) const {
  if (!change_.rowid.empty()) return {build::column(change_.alias, change_.rowid)};
  Subtrees terms;
  for (const KeyColumn& key : table.primary_key) {
    const Subtree column = build::column(change_.alias, table.column(key.column)->name);
    terms.push_back(build::sort_term(build::collate(column, collation_name(key)), key.descending));
  }
  return terms;
}

Subtree RowStatements::inserted_rows() const {
  if (clauses_.source == nullptr) return build::query({.results = {build::null()}});
  Subtree rows = numbered_.of(*clauses_.source);
  if (clauses_.with == nullptr) return rows;
  return build::query({.with = with(), .results = {build::star()}, .from = build::from(build::subquery(rows))});
}

Subtree RowStatements::found_rows(const Table* table, bool is_sorted) const {
  const Subtree read = build::table(change_.relation, table != nullptr ? "main" : s_.head.dml.schema);
  build::Select rows{
      .with = with(), .results = found_values(), .from = sources_of_change(clauses_, read, change_.alias, numbered_)};
  rows.results.append_range(assigned_values(clauses_.assignments));
  if (table != nullptr) rows.results.append_range(key_and_row(change_.alias));
  if (clauses_.where != nullptr) rows.where = numbered_.of((*clauses_.where)[0]);
  if (clauses_.order_by != nullptr) rows.order_by = numbered_.of(clauses_.order_by->children);
  if (clauses_.limit != nullptr) rows.limit = numbered_.of(*clauses_.limit);
  if (is_sorted && table != nullptr && s_.head.dml.order_limit.empty()) rows.order_by = stage_order(*table);
  return build::query(std::move(rows));
}

Subtree RowStatements::late_values(const Table& table) const {
  build::Select found{.results = columns_of({}),
                      .from = build::from(build::table(change_.relation, "main"), change_.alias),
                      .order_by = stage_order(table),
                      .limit = build::integer(-1)};
  for (const std::string& name : rowid_names()) found.results.push_back(build::result(build::column({}, change_.rowid), name));
  found.results.append_range(key_and_row({}));
  if (clauses_.where != nullptr) found.where = numbered_.of((*clauses_.where)[0]);
  const Subtree rows =
      build::renamed_columns(unquote(internal::source_table), {}, build::query(std::move(found)), build::Storage::materialized);
  build::Select values{.with = with(), .results = found_values(), .from = build::from(build::subquery(rows), change_.alias)};
  values.results.append_range(assigned_values(clauses_.assignments));
  values.results.append_range(key_and_row({}));
  return build::query(std::move(values));
}

StatementPtr RowStatements::source(const Table* table, RowChange::Order order) const {
  if (change_.event == Event::insert) return lay_out(inserted_rows());
  if (order == RowChange::Order::with_late_values && table != nullptr) return lay_out(late_values(*table));
  return lay_out(found_rows(table, order == RowChange::Order::as_on_stage));
}

StatementPtr RowStatements::source_again() const {
  build::Select row{.with = with(),
                    .results = found_values(),
                    .from = build::from(build::table(change_.relation, "main"), change_.alias),
                    .where = row_condition(parameter_names(s_).size())};
  if (!change_.repeats_rows) row.results.append_range(assigned_values(clauses_.assignments));
  row.results.append_range(key_and_row(change_.alias));
  return lay_out(build::query(std::move(row)));
}

StatementPtr RowStatements::form() const {
  Replacements changes = numbered_;
  if (clauses_.with != nullptr && clauses_.returning == nullptr && clauses_.upserts.empty())
    changes.splice(clauses_.change, clauses_.with->span);
  if (clauses_.source != nullptr) changes.replace(*clauses_.source, build::query_of_arm(build::values({build::null()})));
  for (const SyntaxNode* const assignment : clauses_.assignments) changes.replace(*assignment->children.back(), build::null());
  for (const SyntaxNode* const clause : {clauses_.from, clauses_.where, clauses_.order_by, clauses_.limit})
    if (clause != nullptr) changes.remove(*clause);
  return changes.statement();
}

// One row.

/// From WITH to the alias. The update of an upsert fails on any conflict.
void RowStatements::add_head(Event event, Pieces& pieces) const {
  const DmlHead& head = s_.head.dml;
  if (clauses_.with != nullptr) pieces.push_back({.child = with()});
  pieces.push_back(build::word(event == Event::insert ? "INSERT" : event == Event::update ? "UPDATE" : "DELETE"));
  pieces.back().is_named_token = true;
  const std::string_view policy = event != change_.event ? " OR ABORT" : std::string_view{change_.policy};
  if (!policy.empty()) pieces.append_range(Pieces{build::word("OR"), build::word(policy.substr(policy.rfind(' ') + 1))});
  if (event != Event::update) pieces.push_back(build::word(event == Event::insert ? "INTO" : "FROM"));
  pieces.push_back({.written = {head.target.first, std::max(head.target.last, head.alias_clause.last)}});
}

Subtree RowStatements::update_condition() const {
  const SyntaxNode* const where = updating_upsert()->where;
  return where != nullptr ? numbered_.of((*where)[0]) : build::integer(1);
}

void RowStatements::add_upsert(Pieces& pieces) const {
  const TokenSpan all = s_.head.dml.upsert;
  const ChangeClauses::Upsert* const upsert = updating_upsert();
  if (!all.empty())
    pieces.push_back({.written = {all.first, upsert != nullptr ? upsert->assignments.front()->span.first : all.last}});
  if (upsert == nullptr) return;
  Subtrees values = found_values();
  values.append_range(change_.has_late_update ? columns_of("excluded") : assigned_values(upsert->assignments));
  const Subtree kept = build::case_when(change_.has_late_update ? build::integer(1) : update_condition(), kept_values(values));
  const std::string column = AssignmentParts{s_, *upsert->assignments.front()}.columns.front();
  pieces.append_range(Pieces{{.child = build::assignment({column}, build::null())},
                             build::word("WHERE"),
                             {.child = build::clause(NodeKind::where, {kept})}});
  if (upsert->span.last < all.last) pieces.push_back({.written = {upsert->span.last, all.last}});
}

void RowStatements::add_returning(Pieces& pieces) const {
  if (clauses_.returning == nullptr) return;
  pieces.push_back(build::word("RETURNING"));
  if (!change_.has_late_returning) return pieces.push_back({.child = numbered_.of(*clauses_.returning)});
  Subtrees row = columns_of({});
  row.push_back(change_.rowid.empty() ? build::null() : build::column({}, change_.rowid));
  pieces.push_back({.child = build::results(std::move(row))});
}

StatementPtr RowStatements::write(Event event, std::span<const size_t> places) const {
  std::vector<std::string> names;
  Subtrees values;
  for (const size_t place : places) {
    names.push_back(place < change_.columns.size() ? change_.columns[place].name : change_.rowid);
    values.push_back(build::parameter(change_.parameters + names.size()));
  }
  Pieces pieces;
  add_head(event, pieces);
  if (event == Event::insert) {
    pieces.append_range(Pieces{build::symbol("("),
                               {.child = build::names(names), .gap = {}},
                               build::symbol(")"),
                               {.child = build::query_of_arm(build::values(std::move(values)))}});
    add_upsert(pieces);
  } else {
    for (size_t i = 0; i < names.size(); ++i)
      pieces.append_range(
          Pieces{i == 0 ? build::word("SET") : build::symbol(","), {.child = build::assignment({names[i]}, values[i])}});
    const Subtree condition = row_condition(change_.parameters + places.size());
    pieces.append_range(Pieces{build::word("WHERE"), {.child = build::clause(NodeKind::where, {condition})}});
  }
  add_returning(pieces);
  return lay_out({s_, clauses_.change, std::move(pieces)});
}

/// A row by places as a subquery, whose columns compare as the relation's do.
Subtree RowStatements::row_source(std::span<const ParameterCast> casts, size_t last_parameter, bool has_rowid) const {
  Subtrees values;
  for (size_t i = 0; i < change_.columns.size(); ++i) {
    Subtree value = build::parameter(++last_parameter);
    if (casts[i] != ParameterCast::none)
      value = build::cast(std::move(value), casts[i] == ParameterCast::text ? "TEXT" : "NUMERIC");
    const Column& column = change_.columns[i];
    values.push_back(build::result(build::collate(std::move(value), collation_name(column.collation)), column.name));
  }
  for (const std::string& name : has_rowid ? rowid_names() : std::vector<std::string>{})
    values.push_back(build::result(build::parameter(last_parameter + 1), name));
  return build::subquery(build::query({.results = std::move(values)}));
}

StatementPtr RowStatements::returning_query(std::span<const ParameterCast> casts) const {
  // Unless it is late, a rule has returned the row, which has no rowid.
  const Subtree row = row_source(casts, change_.parameters, change_.has_late_returning);
  build::Select query{.with = with(), .from = build::from(row, change_.relation)};
  for (const SyntaxNode* const result : clauses_.returning->children)
    query.results.append_range(result->is(NodeKind::star) ? columns_of({}) : Subtrees{numbered_.of(*result)});
  return lay_out(build::query(std::move(query)));
}

/// A name without a table is the stored row's, so that is the inner source.
StatementPtr RowStatements::update_query(std::span<const ParameterCast> casts) const {
  const size_t width = change_.columns.size() + 1;
  const Subtree values = build::query({.results = {kept_values(assigned_values(updating_upsert()->assignments))},
                                       .from = build::from(row_source(casts, change_.parameters, true), change_.alias),
                                       .where = update_condition()});
  const Subtree proposed = row_source(casts.subspan(width), change_.parameters + width, true);
  return lay_out(build::query({.with = with(), .results = {build::subquery(values)}, .from = build::from(proposed, "excluded")}));
}

}  // namespace ddb::sql
