#include "pg/query/bind/operator_calls.hpp"

#include "pg/query/bind/calls.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/named_arguments.hpp"
#include "pg/query/bind/operators.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/tree/build.hpp"

namespace ddb::pg::queries {

std::optional<Value> bind_operator_call(Binder& binder, const Node& call, Scope& scope) {
  const Node& names = call["funcname"];
  const std::string_view name = names.back().text();
  if (!signatures_of(name).empty() || (names.size() == 1 && !sqlite_signatures_of(name).empty())) return std::nullopt;
  if (operator_signatures_of(name).empty()) return std::nullopt;
  const size_t offset = call.offset();
  std::vector<Value> given = bind_in_order(binder, call, scope);
  const std::string_view symbol = convert_for(binder, operator_signatures_of(function_name(call)), given, offset).sql;
  if (given.size() == 1) return resolve(binder, symbol, std::move(given), offset);
  if (is_operator(symbol)) return apply_operator(binder, symbol, as_one_value(given[0]), as_one_value(given[1]), offset);
  // Unlike GREATEST and LEAST, these return NULL if either is NULL.
  return once(binder, row_of(std::move(given)), [&](const Value& both) {
    const Value &a = both.operands[0], &b = both.operands[1];
    const std::string test = std::string{symbol == "max" ? ">" : "<"} + (a.type() == oid::bpchar ? "=" : "");
    const Value is_first = apply_operator(binder, test, a, b, offset);
    return node(Op::choice, {.type = a.type(), .fields = a.kind.fields}, {is_first, a, negated(is_first), b});
  });
}

}  // namespace ddb::pg::queries
