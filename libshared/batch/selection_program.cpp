#include "batch/selection_program.hpp"

#include <algorithm>
#include <utility>

namespace ddb::batch {

namespace {

using codec::Selection;
using codec::SelectOp;

bool has_valid_outputs(const Selection& s) {
  const auto is_column = [&](uint32_t column) { return column < s.columns.size(); };
  const auto is_total = [&](const codec::SelectAggregate& one) {
    using enum codec::SelectTotal;
    return one.total >= rows && one.total <= max && one.collation <= codec::Collation::rtrim &&
           (one.total == rows || is_column(one.column));
  };
  const auto is_term = [&](const codec::SelectOrder& term) {
    return is_column(term.column) && term.collation <= codec::Collation::rtrim;
  };
  if (std::max({s.columns.size(), s.totals.size(), s.group_by.size(), s.order.size()}) > Selection::columns_max) return false;
  if (s.first > Selection::first_max || (s.first > 0 && (s.order.empty() || !s.totals.empty()))) return false;
  if ((s.totals.empty() && !s.group_by.empty()) || (s.cells && !std::ranges::is_sorted(*s.cells))) return false;
  return std::ranges::all_of(s.group_by, is_column) && std::ranges::all_of(s.totals, is_total) &&
         std::ranges::all_of(s.order, is_term);
}

bool has_valid_columns(const Selection& s) {
  return std::ranges::all_of(s.columns, [&](const codec::SelectColumn& column) {
    codec::RowReader reader;
    codec::ValueView value;
    if (column.part && *column.part >= s.key.size()) return false;
    return column.missing.empty() ||
           (reader.open(column.missing) && reader.read(0, value) && Cell::of(value).is_null() == codec::is_null(value));
  });
}

/// Step::values for a list. The collation has folded its texts, which changes no comparison under it.
std::optional<Bytes> listed_values(const codec::SelectStep& list) {
  std::vector<codec::Value> values(list.unknown ? 1 : 0);
  values.reserve(list.parts.size() + 1);
  for (BytesView part : list.parts) {
    auto value = codec::take_key_part(part);
    if (!value) return std::nullopt;
    values.push_back(*std::move(value));
  }
  std::vector<codec::ValueView> views;
  views.reserve(values.size());
  for (const codec::Value& value : values) views.push_back(codec::to_view(value));
  return codec::encode_row(0, views);
}

/// Unlike Program::add(), it searches for no equal step: each request is translated anew.
uint32_t push_step(Program& program, Op op, std::initializer_list<uint32_t> operands, int64_t argument = 0) {
  Step& step = program.steps.emplace_back();
  step.op = op;
  if (operands.size() > 0) step.operands = operands;
  step.argument = argument;
  return static_cast<uint32_t>(program.steps.size() - 1);
}

uint32_t push_constant(Program& program, const codec::ValueView& value) {
  const uint32_t step = push_step(program, Op::constant, {});
  codec::append_row(program.steps[step].values, 0, {&value, 1});
  return step;
}

std::optional<uint32_t> push_test(Program& program, const codec::SelectStep& test) {
  const uint32_t column = push_step(program, Op::column, {}, test.column);
  const auto collation = static_cast<int64_t>(test.collation);
  if (test.op == SelectOp::is_null) return push_step(program, Op::is_null, {column});
  if (test.op == SelectOp::in) {
    auto values = listed_values(test);
    if (!values || !std::ranges::is_sorted(test.parts)) return std::nullopt;
    const uint32_t step = push_step(program, Op::in, {column}, collation);
    program.steps[step].values = *std::move(values);
    return step;
  }
  BytesView part = test.parts.size() == 1 ? BytesView{test.parts.front()} : BytesView{};
  const auto value = codec::take_key_part(part);
  if (!value) return std::nullopt;
  // Both enumerations list the six comparisons in the same order.
  const auto op = static_cast<Op>(std::to_underlying(Op::equal) + std::to_underlying(test.op) - std::to_underlying(SelectOp::eq));
  return push_step(program, op, {column, push_constant(program, codec::to_view(*value))}, collation);
}

}  // namespace

std::optional<Program> program_of(const Selection& selection) {
  if (!has_valid_outputs(selection) || !has_valid_columns(selection) || selection.condition.size() > Selection::steps_max)
    return std::nullopt;
  Program program;
  program.steps.reserve(3 * selection.condition.size());
  std::vector<uint32_t> waiting;  // the stack of the postfix order, below its top: that is the last step
  for (const codec::SelectStep& step : selection.condition) {
    if (step.op < SelectOp::eq || step.op > SelectOp::negate || step.collation > codec::Collation::rtrim) return std::nullopt;
    const auto top = static_cast<uint32_t>(program.steps.size() - 1);
    if (step.op < SelectOp::both) {
      if (!program.steps.empty()) waiting.push_back(top);
      if (step.op == SelectOp::unknown) push_constant(program, {});
      else if (step.column >= selection.columns.size() || !push_test(program, step)) return std::nullopt;
    } else if (step.op == SelectOp::negate) {
      if (program.steps.empty()) return std::nullopt;
      push_step(program, Op::logical_not, {top});
    } else {
      if (waiting.empty()) return std::nullopt;
      push_step(program, step.op == SelectOp::both ? Op::logical_and : Op::logical_or, {waiting.back(), top});
      waiting.pop_back();
    }
  }
  return waiting.empty() ? std::optional{std::move(program)} : std::nullopt;
}

}  // namespace ddb::batch
