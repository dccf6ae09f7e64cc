#include "pg/query/tree/value.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace ddb::pg::queries {

namespace {

Value leaf(Value value) {
  value.effects = value.own;
  value.effects.size = static_cast<uint32_t>(1 + value.literal.size() + value.name.size() + value.source.size());
  return value;
}

Value constant_leaf(Op op, std::string&& literal, uint32_t type) {
  const Effects effects{.size = static_cast<uint32_t>(1 + literal.size())};
  return {.op = op,
          .form = Form::constant,
          .kind = {.type = type, .nullable = false},
          .literal = std::move(literal),
          .effects = effects};
}

}  // namespace

Effects& Effects::operator|=(const Effects& other) {
  volatility = std::max(volatility, other.volatility);
  traits |= other.traits;
  size += std::min(other.size, UINT32_MAX - size);
  return *this;
}

Value Operands::Item::value() const {
  return value_ != nullptr ? *value_ : is_text_ ? text_constant(std::string{text_}) : integer_constant(number_);
}

Operands::Operands(std::initializer_list<Item> items) {
  std::vector<Value> values;
  values.reserve(items.size());
  for (const Item& item : items) values.push_back(item.value());
  *this = std::move(values);
}

Operands::Operands(std::vector<Value> values)
    : values_{values.empty() ? nullptr : std::make_shared<const std::vector<Value>>(std::move(values))} {}

const Value* Operands::begin() const { return empty() ? nullptr : values_->data(); }

const Value* Operands::end() const { return begin() + size(); }

size_t Operands::size() const { return empty() ? 0 : values_->size(); }

const Value& Operands::operator[](size_t place) const {
  DDB_ASSERT(place < size());
  return (*values_)[place];
}

std::vector<Value> Operands::copy() const { return {begin(), end()}; }

Value null_value(Kind kind) { return leaf({.form = Form::null, .kind = std::move(kind)}); }

Value text_constant(std::string text, uint32_t type) { return constant_leaf(Op::text, std::move(text), type); }

Value number_constant(std::string digits, uint32_t type) { return constant_leaf(Op::number, std::move(digits), type); }

Value integer_constant(int64_t number, uint32_t type) { return number_constant(std::to_string(number), type); }

Value truth_constant(bool truth) { return number_constant(truth ? "TRUE" : "FALSE", oid::boolean); }

Value blob_constant(std::string hexadecimal, uint32_t type) { return constant_leaf(Op::blob, std::move(hexadecimal), type); }

Value parameter_value(size_t number, Kind kind) {
  return leaf({.op = Op::parameter, .form = Form::parameter, .number = static_cast<int32_t>(number), .kind = std::move(kind)});
}

Value column_value(SourceId source, std::string name, Kind kind, int32_t place) {
  return leaf({.op = Op::column,
               .form = Form::column,
               .number = place,
               .kind = std::move(kind),
               .name = std::move(name),
               .source = std::move(source),
               .own = Effects{} |= Trait::column});
}

Value star_value(SourceId source) { return leaf({.op = Op::star, .kind = {.type = dynamic}, .source = std::move(source)}); }

}  // namespace ddb::pg::queries
