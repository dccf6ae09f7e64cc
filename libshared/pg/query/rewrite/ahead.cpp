#include "pg/query/rewrite/ahead.hpp"

#include <map>
#include <utility>

#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/callee.hpp"
#include "pg/query/tree/change.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

class CallMarker {
 public:
  explicit CallMarker(const std::function<bool(const Callee&)>& defines) : defines_{defines} {}

  Select marked(const Select& select) {
    Select out = mapped(select, mapper(select.change ? select.change->verb == Change::Verb::insert : select.from.empty()));
    for (std::optional<Value>* const amount : {&out.limit, &out.offset})
      if (*amount) *amount = marked(**amount, true);
    return out;
  }

 private:
  /// `runs_once`: the values are not computed for each row of a source.
  Mapper mapper(bool runs_once) {
    return {.value = [=, this](const Value& value) { return marked(value, runs_once); },
            .from = [this](const From& from) { return mapped(from, mapper(from.shape != From::Shape::join)); },
            .select = [this](const Select& select) { return marked(select); }};
  }

  Value marked(const Value& value, bool runs_once) {
    if (!value.has(Trait::volatile_call)) return value;
    Value out = mapped(value, mapper(runs_once));
    if (!runs_once || out.op != Op::user_call || out.clauses || out.callee->volatility != 'v') return out;
    const int32_t number = numbers_.try_emplace(out.callee.get(), std::ssize(numbers_) + 1).first->second;
    out.number = !is_correlated(out) ? number : defines_(*out.callee) ? -number : 0;
    return out;
  }

  const std::function<bool(const Callee&)>& defines_;
  std::map<const Callee*, int32_t> numbers_;  // the copies of one call share theirs
};

/// One with a call stays, so that calls keep their order.
Value ahead_of_statement(const Value& value) {
  return value.has(Trait::subquery) && !value.has(Trait::volatile_call) ? node(Op::ahead, value.kind, {value}) : value;
}

/// Marks the subqueries that no CASE, COALESCE, AND or OR may pass by.
Value with_certain_subqueries(const Value& value) {
  if (value.query) return ahead_of_statement(value);
  const bool computes_all = value.op == Op::conversion || value.op == Op::comparison || value.op == Op::function ||
                            value.op == Op::user_call || value.op == Op::call || value.op == Op::row_call;
  return computes_all && !(value.clauses && value.clauses->filter) ? mapped(value, {.value = with_certain_subqueries}) : value;
}

/// Sets `calls` if a user's function is among them.
From with_functions_ahead(From from, const Value& gate, bool& calls) {
  if (from.shape == From::Shape::calls) from.ahead = gate, calls |= effects_of(from).has(Trait::volatile_call);
  for (std::shared_ptr<const From>* const side : {&from.left, &from.right})
    if (*side) *side = std::make_shared<const From>(with_functions_ahead(**side, gate, calls));
  return from;
}

/// If a part of WHERE that names no column is false, PostgreSQL reads no source.
void put_sources_ahead(Select& select) {
  std::vector<Value> parts = select.where ? conjuncts(*select.where) : std::vector<Value>{}, gates;
  for (Value& part : parts)
    if (!part.varies() && !is_correlated(part)) part = ahead_of_statement(part), gates.push_back(part);
  bool calls = false;
  for (From& from : select.from) from = with_functions_ahead(std::move(from), conjunction(gates), calls);
  if (calls && !gates.empty()) select.where = conjunction(std::move(parts));
}

}  // namespace

Select with_marked_calls(const Select& statement, const std::function<bool(const Callee&)>& defines) {
  return CallMarker{defines}.marked(statement);
}

Select with_values_ahead(Select statement) {
  if (statement.change && statement.change->rows) {
    const auto change = std::make_shared<Change>(*statement.change);
    change->rows = shared(with_values_ahead(*change->rows));
    statement.change = change;
  } else if (statement.is_projection) {
    statement.from.front().query = shared(with_values_ahead(*statement.from.front().query));
  } else if (!statement.from.empty()) {
    put_sources_ahead(statement);
  } else if (statement.shape == Select::Shape::plain) {
    if (statement.where) statement.where = ahead_of_statement(*statement.where);
    else
      for (Target& target : statement.targets) target.value = with_certain_subqueries(target.value);
  }
  return statement;
}

Value rewrite_ahead(Rewriter& rewriter, const Value& bound) {
  const Value value = checked(rewriter.value(bound.operands[0]));
  return call("pg_ahead", value.kind, {value});
}

Value once_in_from(Rewriter& rewriter, const From& bound, const Value& value) {
  if (!bound.ahead || !value.has(Trait::volatile_call)) return scalar_query(select_of({value}), value.kind);
  const bool has_gate = !same(*bound.ahead, truth_constant(true));
  return call("pg_ahead", value.kind, {has_gate ? case_when(value.kind, {rewriter.condition(*bound.ahead), value}) : value});
}

Select with_copies_of(const Select& statement, const std::set<uint64_t>& tables) {
  Mapper mapper;
  mapper.from = [&](const From& from) {
    if (from.shape != From::Shape::relation || from.table == nullptr || from.is_locked || !tables.contains(from.table->id))
      return mapped(from, mapper);
    Select copy = select_from({star_value()}, {From{.shape = From::Shape::common, .name = "pg_copy"}});
    copy.with.push_back({.name = {},
                         .id = "pg_copy",
                         .query = shared(select_from({star_value()}, {From{.name = from.name}})),
                         .storage = Common::Storage::materialized});
    return subquery_source(std::move(copy), from.id);
  };
  return mapped(statement, mapper);
}

}  // namespace ddb::pg::queries
