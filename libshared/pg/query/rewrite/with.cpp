#include "pg/query/rewrite/with.hpp"

#include <algorithm>
#include <utility>

#include "pg/query/rewrite/comparisons.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/ordering.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/rewrite/set_operations.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/change.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "pg/query/tree/walk.hpp"
#include "sql/bind/effects.hpp"

namespace ddb::pg::queries {

namespace {

/// Gives the columns of the part the forms of these results.
void take_forms(Common& part, const Select& select) {
  if (select.is_open()) return;
  for (size_t i = 0; i < part.columns.size(); ++i) part.columns[i].kind = select.targets[i].value.kind;
}

void make_names_differ(std::vector<NamedKind>& columns) {
  Select named;
  for (const NamedKind& column : columns) named.targets.push_back({column.name, {}});
  for (size_t i = 0; std::string & name : named.names()) columns[i++].name = std::move(name);
}

/// SQLite runs the recursive term for one row at a time, so its DISTINCT would hold only among the successors of that row. UNION does it for
/// a whole step, if each row has the number of its step. Those of the start are numbered apart, because they keep their duplicates.
Select with_distinct_steps(Rewriter& rewriter, const Common& part, Select start, Select step) {
  Select out{.recursive = true, .from = {From{.shape = From::Shape::common, .id = part.id, .name = part.id}}};
  start = wrapped(rewriter, std::move(start));
  for (size_t i = 0; const auto& [name, kind] : part.columns) {
    out.targets.push_back({name, column_value(part.id, name, kind)});
    start.targets[i].value = ordered(std::move(start.targets[i].value));
    step.targets[i].value = conform(std::move(step.targets[i].value), kind);
    step.targets[i++].star_size = 0;
  }
  start.targets.push_back({"pg_step", integer_constant(0)});
  start.targets.push_back({"pg_copy", with_clauses(call("row_number", oid::int8), {.window = Window{}})});
  step.targets.push_back({"pg_step", infix(column_value({}, "pg_step"), Operator::plus, 1, oid::int8)});
  step.targets.push_back({"pg_copy", integer_constant(0)});
  Select both{.shape = Select::Shape::compound};
  both.terms.push_back({shared(select_from({star_value()}, {subquery_source(std::move(start))}))});
  both.terms.push_back({shared(std::move(step))});
  Common& numbered = out.with.emplace_back(part);
  numbered.columns.push_back({"pg_step"}), numbered.columns.push_back({"pg_copy"});
  numbered.query = shared(std::move(both));
  return out;
}

/// Runs the recursive term once for all rows of a step, which are packed into one value:
///
///   WITH RECURSIVE s(found) AS (SELECT (SELECT pg_rows(*) FROM start)
///                               UNION ALL SELECT (SELECT pg_rows(*) FROM step of pg_lateral(s.found)) FROM s WHERE found IS NOT NULL)
///   SELECT r.* FROM s, pg_lateral(s.found) AS r
///
/// Without ALL a second column has the rows of all earlier steps.
Select with_whole_steps(Rewriter& rewriter, const Common& part, Select start, Select step, bool all) {
  if (start.is_open() || step.is_open() || part.columns.empty())
    unsupported("this recursive term without known columns", std::string_view::npos);
  const SourceId id = rewriter.aliases.add("pg_steps");
  const From steps{.shape = From::Shape::common, .id = id, .name = id};
  const Value found = column_value(id, "pg_step"), seen = column_value(id, "pg_seen");
  const auto unpacked = [&](const Value& rows) {
    const SourceId own = rewriter.aliases.add("pg_rows");
    Select out;
    for (const auto& [name, kind] : part.columns) out.targets.push_back({name, column_value(own, name, kind)});
    out.from = {table_function(lateral_function(out.names()), {rows}, own)};
    return out;
  };
  const auto packed = [&](Select rows) {
    rows = wrapped(rewriter, std::move(rows));
    std::vector<Value> row;
    for (const Target& target : rows.targets) row.push_back(conform(target.value, part.columns[row.size()].kind));
    return scalar_query(select_from({with_clauses(call("pg_rows", dynamic, std::move(row)))}, rows.from), {});
  };
  const auto without = [&](Select rows, const Value& others) {
    if (all) return rows;
    return combine(rewriter, {.query = {}, .operation = Term::Operation::except}, std::move(rows), unpacked(others));
  };
  Mapper mapper;
  mapper.from = [&](const From& from) {
    return from.shape == From::Shape::common && from.name == part.id ? subquery_source(unpacked(found), from.id)
                                                                     : mapped(from, mapper);
  };
  const Value known = all ? seen : with_affinity(infix(seen, Operator::concatenate, found), "BLOB", dynamic);
  Select first = select_of({packed(without(std::move(start), null_value())), blob_constant("")});
  Select next = select_from({packed(without(mapped(std::move(step), mapper), known)), known}, {steps});
  next.where = null_test(found, true);
  Select both{.shape = Select::Shape::compound,
              .terms = {{shared(std::move(first))}, {.query = shared(std::move(next)), .all = true}}};

  Select out = unpacked(found);
  out.from.insert(out.from.begin(), steps);
  out.from.back().join = From::Join::cross;  // or SQLite computes all steps before a LIMIT can end them
  out.with = {
      {.name = id, .id = id, .columns = {{found.name}, {seen.name}}, .query = shared(std::move(both)), .is_recursive = true}};
  out.recursive = true;
  return out;
}

/// All rows must have one form, whatever the recursive term computes.
Select rewrite_recursion(Rewriter& rewriter, Common part) {
  const auto bound = std::exchange(part.query, nullptr);
  const Term& last = bound->terms.back();
  const size_t visible = rewriter.commons.size();
  rewrite_with(rewriter, *bound);
  Select start = rewriter.query(*bound->terms.front().query);
  edit(rewriter, start, [&](Value value, size_t) {
    value = as_result(rewriter, std::move(value));
    value = value.type() == oid::numeric ? as_exact(std::move(value)) : with_spaces(std::move(value));
    value.kind.nullable = true, value.kind.table = 0, value.kind.modifier = -1;
    return value;
  });
  take_forms(part, start);
  rewriter.commons.push_back(part);
  Select step = rewriter.query(*last.query);
  rewriter.commons.pop_back();
  const bool numbers_steps = step.distinct && last.all && !start.is_open() && !step.is_open();
  Select both = !is_row_by_row(part, step) ? with_whole_steps(rewriter, part, std::move(start), std::move(step), last.all)
                : numbers_steps            ? with_distinct_steps(rewriter, part, std::move(start), std::move(step))
                                           : combine(rewriter, last, std::move(start), std::move(step));
  limit(rewriter, *bound, both);
  both.with.insert(both.with.begin(), rewriter.commons.begin() + static_cast<ptrdiff_t>(visible), rewriter.commons.end());
  rewriter.commons.resize(visible);
  return both;
}

/// Returns the relations and parts that it reads, without those that only `skipped` parts read.
std::set<std::string> names_read_by(const Select& select, const sql::Schema& schema, std::span<const Common> skipped = {}) {
  std::set<std::string> out;
  if (select.change && select.change->verb != Change::Verb::insert) out.insert(select.change->target);
  const auto note = [&](const From& from) {
    if (from.shape <= From::Shape::common) out.insert(from.table != nullptr ? from.table->name : from.name);
    if (from.view != nullptr) out.merge(sql::relations_below(*from.view, schema));
    return true;
  };
  const auto counts = [&](const Select& one) {
    return std::ranges::none_of(skipped, [&](const Common& part) { return part.query.get() == &one; });
  };
  walk(select, {.from = note, .select = counts});
  return out;
}

}  // namespace

void rewrite_with(Rewriter& rewriter, const Select& bound) {
  rewriter.has_changing_parts |=
      std::ranges::any_of(bound.with, [](const Common& part) { return part.query->change != nullptr; });
  for (Common part : bound.with) {
    make_names_differ(part.columns);
    Select select = part.is_recursive ? rewrite_recursion(rewriter, part) : rewriter.query(*part.query);
    if (select.change) {
      // It runs behind the parts before it, and a statement has only one WITH.
      for (Common& own : std::exchange(select.with, {})) rewriter.commons.push_back(std::move(own));
    } else if (!part.is_recursive) {
      edit(rewriter, select, [&](Value value, size_t) { return as_result(rewriter, std::move(value)); });
      if (effects_of(select).varies()) part.storage = Common::Storage::materialized;
    }
    take_forms(part, select);
    part.query = shared(std::move(select));
    rewriter.commons.push_back(std::move(part));
  }
}

/// A query runs first if its rows may be wanted after a change of what it reads, or if it gives other values each time and several
/// statements may read it.
std::vector<WithPart> order_of_parts(const Select& statement, const sql::Schema& schema) {
  std::vector<WithPart> out;
  std::vector<std::set<std::string>> reads;
  for (const Common& part : statement.with) {
    out.push_back({.id = part.id, .changed = part.query->change ? part.query->change->target : ""});
    reads.push_back(names_read_by(*part.query, schema));
  }
  const std::set<std::string> read_last = names_read_by(statement, schema, statement.with);
  for (size_t i = 0; i < out.size(); ++i) {
    WithPart& own = out[i];
    const bool varies = effects_of(*statement.with[i].query).varies();
    bool is_outdated = false, is_passed_on = false;
    for (size_t later = i + 1; later < out.size(); ++later) {
      const bool wants_it = reads[later].contains(own.id);
      own.runs_first |= wants_it && (is_outdated || varies);
      own.is_read_later |= reads[later].contains(own.changed);
      is_passed_on |= wants_it && out[later].changed.empty();
      is_outdated |= reads[i].contains(out[later].changed);
    }
    own.runs_first |= !own.changed.empty() || (is_outdated && (is_passed_on || read_last.contains(own.id)));
    own.is_read_later |= read_last.contains(own.changed);
  }
  return out;
}

}  // namespace ddb::pg::queries
