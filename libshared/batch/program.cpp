#include "batch/program.hpp"

#include <algorithm>
#include <utility>

#include "codec/row.hpp"

namespace ddb::batch {

namespace {

bool is_look_up_table(std::span<const Cell> values) {
  for (size_t i = 0; i < values.size(); ++i)
    if (values[i].type != Type::integer || (i > 2 && i % 2 == 1 && values[i].number < values[i - 2].number)) return false;
  return values.size() % 2 == 1;
}

bool is_well_formed(const Step& step, size_t columns) {
  const auto values = step.cells();
  if (!values) return false;
  const size_t count = step.operands.size();
  const auto within = [&](auto least, auto most) {
    return step.argument >= static_cast<int64_t>(least) && step.argument <= static_cast<int64_t>(most);
  };
  switch (step.op) {
    case Op::column: return count == 0 && static_cast<uint64_t>(step.argument) < columns;
    case Op::constant: return count == 0 && values->size() == 1;
    case Op::call: return within(0, UINT32_MAX);
    case Op::logical_and:
    case Op::logical_or:
    case Op::coalesce: return count >= 1;
    case Op::choose: return count % 2 == 1;
    case Op::in: return count == 1 && within(0, codec::Collation::decimal);
    case Op::is:
    case Op::equal:
    case Op::not_equal:
    case Op::less:
    case Op::less_equal:
    case Op::greater:
    case Op::greater_equal: return count == 2 && within(0, codec::Collation::decimal);
    case Op::logical_not:
    case Op::is_null:
    case Op::absolute:
    case Op::floor:
    case Op::ceiling:
    case Op::to_real:
    case Op::to_integer:
    case Op::to_number:
    case Op::to_text:
    case Op::numeric_affinity:
    case Op::to_decimal:
    case Op::decimal_absolute:
    case Op::lower:
    case Op::upper:
    case Op::length: return count == 1;
    case Op::add:
    case Op::subtract:
    case Op::multiply:
    case Op::divide:
    case Op::remainder:
    case Op::bit_and:
    case Op::bit_or:
    case Op::decimal_add:
    case Op::decimal_subtract:
    case Op::decimal_multiply:
    case Op::decimal_divide:
    case Op::position:
    case Op::concatenate: return count == 2;
    case Op::fit_bits: return count == 1 && within(1, 64);
    case Op::floor_divide:
    case Op::floor_modulo: return count == 1 && step.argument > 0;
    case Op::look_up: return count == 1 && is_look_up_table(*values);
    case Op::decimal_round:
    case Op::decimal_truncate:
    case Op::decimal_fit: return count == 1 && within(0, scale_max);
    case Op::from_moment:
    case Op::to_moment: return count == 1 && within(Type::date, Type::timestamptz);
    case Op::calendar_part: return count == 1 && within(0, CalendarPart::week_year);
    case Op::truncate_months: return count == 1 && step.argument > 0 && 12 % step.argument == 0;
    case Op::add_months: return count == 1 && within(-added_months_max, added_months_max);
    case Op::like:
      return count == 1 && within(0, PatternKind::glob) && values->size() == 2 && values->front().type == Type::text &&
             values->back().type == Type::text;
    case Op::substring: return count == 2 || count == 3;
    case Op::trim: return count == 1 && within(1, 3);
    case Op::pad: return count == 1 && within(0, 1024);
  }
  return false;
}

}  // namespace

std::optional<std::vector<Cell>> Step::cells() const {
  codec::RowReader reader;
  if (!values.empty() && !reader.open(values)) return std::nullopt;
  std::vector<Cell> out;
  for (codec::ValueView value; out.size() < reader.cells(); out.push_back(Cell::of(value)))
    if (!reader.read(out.size(), value)) return std::nullopt;
  return out;
}

uint32_t Program::add(Step step) {
  // A program beyond the limit will be refused, and must not take quadratic time until then.
  const size_t position = steps.size() > steps_max ? steps.size() : std::ranges::find(steps, step) - steps.begin();
  if (position == steps.size()) steps.push_back(std::move(step));
  return static_cast<uint32_t>(position);
}

uint32_t Program::add(Op op, std::vector<uint32_t> operands, int64_t argument, std::span<const codec::ValueView> values) {
  return add(Step{op, std::move(operands), argument, values.empty() ? Bytes{} : codec::encode_row(0, values)});
}

Result<void> Program::validate(size_t columns) const {
  std::vector<size_t> depths, sizes;
  for (const Step& step : steps) {
    const bool refers_back = std::ranges::all_of(step.operands, [&](uint32_t operand) { return operand < sizes.size(); });
    if (!refers_back || !is_well_formed(step, columns)) return fail(Code::bad_data, "an expression has an invalid step");
    size_t depth = 1, size = 1;
    for (const uint32_t operand : step.operands) {
      depth = std::max(depth, depths[operand] + 1);
      size += sizes[operand];
    }
    if (depth > depth_max || size > steps_max || sizes.size() == steps_max)
      return fail(Code::bad_data, "an expression is too large for batches");
    depths.push_back(depth);
    sizes.push_back(size);
  }
  return {};
}

}  // namespace ddb::batch
