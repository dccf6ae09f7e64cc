#include "pg/query/rewrite/set_operations.hpp"

#include <algorithm>
#include <array>

#include "pg/query/rewrite/comparisons.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/frame.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/rewrite/volatility.hpp"
#include "pg/query/tree/build.hpp"

namespace ddb::pg::queries {

namespace {

/// Makes a query that can be a term, whose results have the collations that the operation needs.
void prepare_term(Rewriter& rewriter, Select& side, bool is_first, bool compares, bool is_numbered) {
  const auto with_collation = [&](Value value, size_t) {
    return compares ? ordered(std::move(value)) : as_result(rewriter, std::move(value));
  };
  if (compares && !side.compares) edit(rewriter, side, with_collation);
  const bool is_term = side.shape == Select::Shape::plain || (is_first && side.shape == Select::Shape::compound);
  if (is_numbered) side = with_settled_results(rewriter, std::move(side), true);
  if (is_numbered || !is_term || side.has_own_clauses()) side = wrapped(rewriter, std::move(side));
  if (is_editable(side)) edit(rewriter, side, with_collation);
  if (!is_numbered) return;
  Window equal_rows;
  for (const Target& target : side.targets) equal_rows.partition.push_back(target.value);
  side.targets.push_back({"pg_number", with_clauses(call("row_number", oid::int8), {.window = std::move(equal_rows)})});
}

}  // namespace

Select rewrite_values(Rewriter& rewriter, const Select& bound) {
  const Frame frame{rewriter, bound};
  Select out{.shape = Select::Shape::values, .targets = bound.targets};
  out.rows.resize(bound.rows.size());
  std::vector<Value> column(bound.rows.size());
  for (size_t place = 0; place < out.targets.size(); ++place) {
    for (size_t row = 0; row < column.size(); ++row) column[row] = rewriter.value(bound.rows[row][place]);
    out.targets[place].value.kind = unify(rewriter, column);
    for (size_t row = 0; row < column.size(); ++row) out.rows[row].push_back(without_collation(std::move(column[row])));
  }
  if (out.targets.empty()) out.rows.assign(out.rows.size(), {null_value()});
  for (Value& first : out.rows.front())  // SQLite would name the column after it
    if (first.type() == oid::boolean || (first.form != Form::constant && first.form != Form::null))
      first = prefixed(Operator::plus, first);
  return out;
}

Select rewrite_compound(Rewriter& rewriter, const Select& bound) {
  Select out = rewriter.query(*bound.terms.front().query);
  for (const Term& term : std::span{bound.terms}.subspan(1))
    out = combine(rewriter, term, std::move(out), rewriter.query(*term.query));
  // SQLite sorts these rows anyway, and people are used to finding NULL at the end.
  const bool is_shown = out.compares && rewriter.limits.is_at_top() && !rewriter.context.in_definition;
  if (is_shown && std::ranges::any_of(out.targets, [](const Target& target) { return target.value.kind.nullable; }))
    for (int64_t place = 1; place <= std::ssize(out.targets); ++place)
      out.order.push_back({with_kind(integer_constant(place), {.type = oid::int4})});
  return out;
}

Select combine(Rewriter& rewriter, const Term& term, Select left, Select right) {
  const bool open = left.is_open() || right.is_open(), appends = term.all && term.operation == Term::Operation::unite;
  // SQLite has no INTERSECT ALL or EXCEPT ALL: rows that are equal get numbers, and differ then.
  const bool is_numbered = term.all && !appends;
  std::vector<Kind> forms;
  for (size_t i = 0; !open && i < left.targets.size(); ++i) {
    const std::array both{left.targets[i].value, right.targets[i].value};
    forms.emplace_back(common_form(both)).is_integer_sum = both[0].kind.is_integer_sum && both[1].kind.is_integer_sum;
  }
  for (Select* const side : {&left, &right}) {
    if (!open) edit(rewriter, *side, [&](Value value, size_t place) { return conform(std::move(value), forms[place]); });
    prepare_term(rewriter, *side, side == &left, !appends, is_numbered);
  }
  forms.resize(left.targets.size(), {.type = dynamic});
  Select out{.shape = Select::Shape::compound, .compares = !appends};
  for (const Target& target : left.targets)
    out.targets.push_back({target.name, {.op = target.is_open() ? Op::star : Op::null, .kind = forms[out.targets.size()]}});
  if (left.shape == Select::Shape::compound) out.terms = std::move(left.terms);
  else out.terms.push_back({shared(std::move(left))});
  out.terms.push_back({shared(std::move(right)), term.operation, appends});
  if (is_numbered) out = wrapped(rewriter, std::move(out)), out.targets.pop_back();
  return out;
}

}  // namespace ddb::pg::queries
