#include "pg/query/tree/functions.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

Instance instance_of(const Signature& signature, std::span<const Value> arguments) {
  Instance out;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const Kind& kind = arguments[i].kind;
    const uint32_t wanted = signature.wanted_at(i);
    const bool has_ranges = wanted == pseudo::range || wanted == pseudo::multirange;
    if (has_ranges) out.range = range_of_multirange(kind.type);
    if (out.element.type != oid::unknown && (out.element.fields || !kind.fields)) continue;
    if (has_ranges) out.element = {.type = element_of_range(out.range)};
    if (wanted == pseudo::array) out.element = element_kind(kind);
    if (wanted == pseudo::element || wanted == pseudo::value) out.element = kind;
  }
  return out;
}

Kind returned_kind(const Signature& signature, std::span<const Value> arguments, size_t column) {
  const uint32_t type = signature.returns.at(column).second;
  const auto [element, range] = instance_of(signature, arguments);
  Kind kind{.type = type, .exact = type == oid::numeric};
  if (type == pseudo::array) kind = array_kind(element);
  if (type == pseudo::range) kind.type = range;
  if (type == pseudo::multirange) kind.type = multirange_of(range);
  if (type == pseudo::element)
    kind = {.type = element.type, .exact = element.type == oid::numeric, .fields = element.fields, .domain = element.domain};
  if (type == pseudo::value) kind = element, kind.nullable = true, kind.table = 0, kind.domain.clear();
  for (const Value& argument : arguments)
    if (is_collatable(kind.type)) derive_collation(kind, argument.kind);
  return kind;
}

Value without_first_draw(Value value, const std::function<Value(const Value&)>& replace) {
  if (!value.is_row()) return replace(value);
  std::vector<Value> fields = value.operands.copy();
  const auto draw = std::ranges::find_if(fields, &Value::varies);
  DDB_ASSERT(draw != fields.end());
  *draw = without_first_draw(*draw, replace);
  value.operands = std::move(fields);
  return completed(std::move(value));
}

std::optional<Value> shared_left(const Value& left, std::vector<Value>& others,
                                 const std::function<void(Value&, Value&)>& prepare) {
  std::optional<Value> first;
  std::vector<Value> prepared = others;
  for (Value& other : prepared) {
    Value own = left;
    prepare(own, other);
    if (first && !same(*first, own)) return std::nullopt;
    if (!first) first = std::move(own);
  }
  others = std::move(prepared);
  return first;
}

Operands case_operands(const std::optional<Value>& subject, std::span<const Value> tests, std::span<const Value> results) {
  std::vector<Value> out;
  if (subject) out.push_back(*subject);
  for (size_t i = 0; i < results.size(); ++i) {
    if (i < tests.size()) out.push_back(tests[i]);
    out.push_back(results[i]);
  }
  return out;
}

}  // namespace ddb::pg::queries
