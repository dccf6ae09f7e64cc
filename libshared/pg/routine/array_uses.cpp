#include "pg/routine/array_uses.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/scan.hpp"

namespace ddb::pg::routines {

namespace {

using queries::Op;
using Part = ArrayUse::Part;

std::string_view function_of(const queries::Value& value) { return value.op == Op::function ? value.signature->name : ""; }

/// +, -, *, / or %; none: it is another expression.
queries::Operator arithmetic_of(const queries::Value& value) {
  using enum queries::Operator;
  if (value.operands.size() != 2) return none;
  const std::string_view name = function_of(value);
  if (value.op == Op::infix) return value.symbol;
  return name == "+" ? plus : name == "-" ? minus : name == "*" ? times : name == "/" ? divide : name == "%" ? modulo : none;
}

/// What SQL will compute for a subscript. nullopt: it has more than the arithmetic of integers, or it is NULL, or it may fail.
std::optional<int32_t> foreseen(const queries::Value& value, std::span<const sql::Parameter> parameters) {
  using enum queries::Operator;
  const auto narrowed = [](int64_t wide) { return std::in_range<int32_t>(wide) ? std::optional<int32_t>{wide} : std::nullopt; };
  if (!is_integer(value.type())) return std::nullopt;
  if (value.op == Op::number) return number_in<int32_t>(value.literal);
  if (value.op == Op::conversion) return foreseen(value.operands[0], parameters);
  if (value.op == Op::parameter) {
    const auto place = static_cast<size_t>(value.number) - 1;
    const auto* const given = place < parameters.size() ? std::get_if<int64_t>(&parameters[place].value) : nullptr;
    return given != nullptr ? narrowed(*given) : std::nullopt;
  }
  const queries::Operator symbol = arithmetic_of(value);
  const auto left = symbol != none ? foreseen(value.operands[0], parameters) : std::nullopt;
  const auto right = left ? foreseen(value.operands[1], parameters) : std::nullopt;
  if (!right) return std::nullopt;
  const int64_t a = *left, b = *right;
  if (symbol == plus || symbol == minus || symbol == times)
    return narrowed(symbol == times ? a * b : symbol == plus ? a + b : a - b);
  return b == 0 || (symbol != divide && symbol != modulo) ? std::nullopt : narrowed(symbol == divide ? a / b : a % b);
}

/// Of any array.
Value measure_of(Part part, const Value& array) {
  const auto* const text = std::get_if<std::string>(&array);
  if (text == nullptr) return {};
  const std::vector<size_t> sizes = sizes_of(*text);
  const auto count = sizes.empty() ? 0 : std::ranges::fold_left(sizes, int64_t{1}, std::multiplies<int64_t>{});
  if (part == Part::cardinality) return count;
  if (count == 0) return {};
  return static_cast<int64_t>(sizes.front()) + (part == Part::upper_bound ? first_place(*text) - 1 : 0);
}

}  // namespace

bool ArrayUseFinder::is_array_variable(const queries::Value& value) const {
  if (value.op != Op::parameter || !queries::is_array(value.type())) return false;
  const size_t place = place_of_parameter(value);
  return whole_uses_.contains(place) && !compiled_.slots[place].field;
}

/// Returns another parameter, in place of one use of the array's own.
queries::Value ArrayUseFinder::part_of(const queries::Value& array, ArrayUse use, Kind kind) {
  --whole_uses_[place_of_parameter(array)];
  for (const auto& [place, known] : compiled_.array_uses) {  // GROUP BY has to find equal expressions equal
    const bool is_same = known.part == use.part && (!use.subscript || queries::same(*known.subscript, *use.subscript));
    if (is_same && compiled_.slots[place].variable == compiled_.slots[place_of_parameter(array)].variable)
      return queries::parameter_value(place + 1, std::move(kind));
  }
  compiled_.array_uses[compiled_.slots.size()] = std::move(use);
  compiled_.slots.push_back(Slot{compiled_.slots[place_of_parameter(array)]});
  return queries::parameter_value(compiled_.slots.size(), std::move(kind));
}

queries::Value ArrayUseFinder::simplified(queries::Value value) {
  const std::string_view name = function_of(value);
  if (name.empty() || value.operands.empty() || !is_array_variable(value.operands[0])) return last_ = std::move(value);
  const queries::Value array = value.operands[0];
  const bool is_of_first = value.operands.size() == 2 && foreseen(value.operands[1], {}) == 1;
  if (name == "element" && !value.operands[1].has(queries::Trait::column)) {
    const queries::Value subscript = value.operands[1];
    value.operands = {part_of(array, {Part::element, subscript}, array.kind), subscript};
  } else if (name == "cardinality" || (is_of_first && (name == "array_length" || name == "array_upper"))) {
    const Part part = name == "cardinality" ? Part::cardinality : name == "array_length" ? Part::length : Part::upper_bound;
    value = part_of(array, {part}, value.kind);
  }
  return last_ = std::move(value);
}

void ArrayUseFinder::finish(std::optional<size_t> target) {
  for (const auto& [place, uses] : whole_uses_)
    if (uses == 0) compiled_.array_uses[place] = {Part::nothing};
  const bool appends = last_.op == Op::function && last_.signature->sql == "pg_array_append";
  const bool sets = function_of(last_) == "with_element" && last_.operands.size() == 3;
  if ((!appends && !sets) || !is_array_variable(last_.operands[0])) return;
  const queries::Value& array = last_.operands[0];
  size_t uses = 0;  // an inlined function may repeat it
  queries::walk(last_, {.value = [&](const queries::Value& one) {
                  uses += one.op == Op::parameter && one.number == array.number ? 1 : 0;
                  return true;
                }});
  const size_t place = place_of_parameter(array);
  if (uses == 1 && compiled_.slots[place].variable == target && last_.type() == array.type())
    compiled_.array_uses[place] = {Part::changed, sets ? std::optional{last_.operands[2]} : std::nullopt};
}

Value value_for_use(const ArrayUse& use, const Scope& scope, size_t variable, std::span<const sql::Parameter> earlier) {
  if (use.part == Part::nothing || use.part == Part::changed) return {};
  const Array* const elements = scope.elements(variable);
  if (use.part != Part::element) {
    if (elements == nullptr) return measure_of(use.part, scope.value_at({variable}));
    return elements->empty() && use.part != Part::cardinality ? Value{} : Value{std::ssize(*elements)};
  }
  const auto subscript = elements != nullptr ? foreseen(*use.subscript, earlier) : std::nullopt;
  if (!subscript) return scope.value_at({variable});
  if (*subscript < 1 || *subscript > std::ssize(*elements)) return std::string{"{}"};
  return placed_at(std::array{int64_t{*subscript}}, array_text({(*elements)[static_cast<size_t>(*subscript) - 1]}));
}

std::optional<size_t> changed_place(const ArrayUse& use, const Array* elements, std::span<const sql::Parameter> parameters) {
  if (elements == nullptr) return std::nullopt;
  if (!use.subscript) return elements->size();
  const auto subscript = foreseen(*use.subscript, parameters);
  if (!subscript || *subscript < 1 || *subscript > std::ssize(*elements) + 1) return std::nullopt;
  return static_cast<size_t>(*subscript) - 1;
}

}  // namespace ddb::pg::routines
