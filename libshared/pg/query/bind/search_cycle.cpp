#include "pg/query/bind/search_cycle.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/comparisons.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/operators.hpp"
#include "pg/query/bind/results.hpp"
#include "pg/query/bind/scope.hpp"
#include "pg/query/bind/subqueries.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

class Traversal {
 public:
  Traversal(Binder& binder, Common& part, Select& start, Select& step)
      : binder_{binder}, part_{part}, start_{start}, step_{step} {
    for (const From* const source : leaves_of(step.from))
      if (source->shape == From::Shape::common && source->name == part.id) earlier_ = source->id;
    if (earlier_.empty())
      stop("0A000", fmt::format("with a SEARCH or CYCLE clause, the recursive reference to WITH query \"{}\" must be at the top "
                                "level of its right-hand SELECT",
                                part.name));
    start = wrapped(binder, std::move(start));
    for (Target& target : step.targets) target.star_size = 0;
  }

  void search(const Node& clause) {
    const Node &names = clause["search_col_list"], &column = clause["search_seq_column"];
    if (!clause["search_breadth_first"]) return add_path(column, names);
    const Value before = add_column(column, row_in(start_, names, {integer_constant(0, oid::int8)}));
    const Value depth = operation(record_field(binder_.context.schema, before, size_t{0}), "+", integer_constant(1));
    step_.targets.back().value = row_in(step_, names, {depth});
  }

  void cycle(const Node& clause) {
    Scope none;
    std::array marks{binder_.expression(clause["cycle_mark_value"], none),
                     binder_.expression(clause["cycle_mark_default"], none)};
    const Kind kind = unify(binder_, marks, true);
    const Node& names = clause["cycle_col_list"];
    add_condition(step_.where, operation(add_column(clause["cycle_mark_column"], marks[1]), "<>", marks[0]));
    add_path(clause["cycle_path_column"], names);
    const Value repeats = is_element_of(binder_, row_in(step_, names), last_column());
    step_.targets.end()[-2].value = node(Op::choice, kind, {repeats, marks[0], marks[1]});
  }

 private:
  Value operation(const Value& left, std::string_view symbol, const Value& right) const {
    return apply_operator(binder_, symbol, left, right, std::string_view::npos);
  }

  /// Returns a record of the term's results with these names, behind `fields`.
  Value row_in(const Select& term, const Node& names, std::vector<Value> fields = {}) const {
    std::set<size_t> places;
    for (const Node& name : names) {
      const auto place =
          static_cast<size_t>(std::ranges::find(part_.columns, name.text(), &NamedKind::name) - part_.columns.begin());
      if (place >= width_) stop("42601", fmt::format("column \"{}\" not in WITH query column list", name.text()));
      if (!places.insert(place).second) stop("42701", fmt::format("column \"{}\" specified more than once", name.text()));
      if (fields.emplace_back(term.targets.at(place).value).varies())
        unsupported("SEARCH or CYCLE by a volatile column", fields.back().offset);
    }
    return as_one_value(row_of(std::move(fields)));
  }

  /// As the recursive term reads it.
  Value last_column() const {
    const NamedKind& column = part_.columns.back();
    return column_value(earlier_, column.name, column.kind, static_cast<int32_t>(part_.columns.size() - 1));
  }

  /// Returns last_column(). The caller sets its result in the recursive term.
  Value add_column(const Node& name, const Value& first) {
    if (std::ranges::count(part_.columns, name.text(), &NamedKind::name) > 0)
      stop("42601", fmt::format("column name \"{}\" already used in WITH query column list", name.text()));
    part_.columns.push_back({std::string{name.text()}, first.kind});
    for (Select* const term : {&start_, &step_}) term->targets.push_back({part_.columns.back().name, first});
    return last_column();
  }

  void add_path(const Node& column, const Node& names) {
    const Value before = add_column(column, array_of(binder_, {row_in(start_, names)}));
    step_.targets.back().value = operation(before, "||", row_in(step_, names));
  }

  Binder& binder_;
  Common& part_;
  Select &start_, &step_;
  const size_t width_ = part_.columns.size();  // without the added columns
  SourceId earlier_;                           // by which the recursive term reads the part
};

}  // namespace

void bind_search_and_cycle(Binder& binder, const Node& node, Common& part, Select& start, Select& step) {
  Traversal traversal{binder, part, start, step};
  if (const Node& clause = node["search_clause"]) traversal.search(clause);
  if (const Node& clause = node["cycle_clause"]) traversal.cycle(clause);
}

Common as_seen_by_step(Binder& binder, const Node& node, Common part, const Select& start) {
  const Node &search = node["search_clause"], &cycle = node["cycle_clause"];
  const auto is_added = [&](const Node* reference) {
    const std::string_view name = reference->peek("fields").back().text();
    return !name.empty() && (name == search["search_seq_column"].text() || name == cycle["cycle_mark_column"].text() ||
                             name == cycle["cycle_path_column"].text());
  };
  if ((!search && !cycle) || start.is_open() || std::ranges::none_of(nodes_with(node["ctequery"]["rarg"], "fields"), is_added))
    return part;
  Select first = start, step = wrapped(binder, start);
  step.from = {From{.shape = From::Shape::common, .id = part.id, .name = part.id}};
  bind_search_and_cycle(binder, node, part, first, step);
  return part;
}

}  // namespace ddb::pg::queries
