#include "batch/evaluator.hpp"

#include <algorithm>
#include <array>
#include <new>
#include <utility>

#include "base/assert.hpp"
#include "batch/interval_test.hpp"
#include "batch/kernels.hpp"
#include "batch/operation.hpp"

namespace ddb::batch {

namespace {

constexpr size_t computed_vector_bytes_max = 64 << 20;

/// Both ascend, and `subset` is among `rows`.
void remove_subset(Rows& rows, RowSpan subset) {
  if (subset.empty()) return;
  std::vector<uint8_t> marks(rows.back() + size_t{1});
  uint8_t* const is_removed = marks.data();
  for (const uint32_t row : subset) is_removed[row] = 1;
  keep_rows_if(rows, [=](size_t, uint32_t row) { return is_removed[row] == 0; });
}

/// `conditions` has a value for each of `rows`.
Result<void> keep_by_truth(const Vector& conditions, bool wanted, Rows& rows) {
  const uint8_t* const nulls = conditions.nulls.get();
  const auto keep = [&](const auto* numbers) {
    keep_rows_if(rows, [=](size_t i, uint32_t) { return ((numbers[i] != 0) == wanted) & (nulls == nullptr || nulls[i] == 0); });
  };
  if (conditions.type == Type::integer) keep(conditions.integers.get());
  else if (const auto reals = to_reals(conditions)) keep(reals->reals.get());
  else return decline("a condition is not a number");
  return {};
}

}  // namespace

struct Evaluator::Node {
  Operation operation;
  bool is_constant = false;               // it reads no column
  std::optional<size_t> only_variable{};  // which operand is not constant, if there is just one
  bool is_used = false;
  bool is_shared = false;
  Vector constant{};  // once it has been needed, in the largest size so far
};

/// Rows for which values are wanted, and the shared steps that are known for them.
struct Evaluator::Frame {
  const Chunk& chunk;
  RowSpan rows;
  std::vector<std::pair<uint32_t, Vector>> known{};
};

std::unexpected<Error> decline(std::string_view reason) { return fail(Code::refused, std::string{reason}); }

Result<Evaluator> Evaluator::open(Program program, size_t columns, CallHook hook) {
  if (auto valid = program.validate(columns); !valid) return std::unexpected(std::move(valid).error());
  return Evaluator{std::move(program), std::move(hook)};
}

Evaluator::Evaluator(Program program, CallHook hook) : steps_{std::move(program.steps)}, calls_{std::move(hook)} {
  nodes_.reserve(steps_.size());
  for (const Step& step : steps_) {
    Node node{.operation = Operation{step}, .is_constant = step.op != Op::column};
    for (size_t i = 0; i < step.operands.size(); ++i) {
      Node& operand = nodes_[step.operands[i]];
      operand.is_shared = std::exchange(operand.is_used, true);
      if (!operand.is_constant) node.only_variable = std::exchange(node.is_constant, false) ? std::optional{i} : std::nullopt;
    }
    nodes_.push_back(std::move(node));
  }
}

Evaluator::Evaluator(Evaluator&&) noexcept = default;
Evaluator& Evaluator::operator=(Evaluator&&) noexcept = default;
Evaluator::~Evaluator() = default;

Result<void> Evaluator::filter(uint32_t condition, const Chunk& chunk, Rows& rows) {
  DDB_ASSERT(condition < steps_.size());
  return select(condition, true, chunk, rows);
}

Result<Vector> Evaluator::evaluate(uint32_t expression, const Chunk& chunk, RowSpan rows) {
  DDB_ASSERT(expression < steps_.size());
  Frame frame{chunk, rows};
  return value_of(expression, frame);
}

Result<Chunk> Evaluator::project(std::span<const uint32_t> expressions, const Chunk& chunk, RowSpan rows) {
  for (const uint32_t expression : expressions) {
    DDB_ASSERT(expression < steps_.size());
    nodes_[expression].is_shared = true;
  }
  Frame frame{chunk, rows};
  Chunk out{.size = static_cast<uint32_t>(rows.size())};
  out.columns.reserve(expressions.size());
  for (const uint32_t expression : expressions) {
    auto column = value_of(expression, frame);
    if (!column) return std::unexpected(std::move(column).error());
    out.columns.push_back(*std::move(column));
  }
  return out;
}

/// Keeps the rows for which the condition is `wanted`, and so not NULL.
Result<void> Evaluator::select(uint32_t condition, bool wanted, const Chunk& chunk, Rows& rows) {
  if (rows.empty()) return {};
  const Step& step = steps_[condition];
  if (step.op == Op::logical_not) return select(step.operands[0], !wanted, chunk, rows);
  if (step.op == Op::logical_and || step.op == Op::logical_or) return select_by_operands(step, wanted, chunk, rows);

  // The most frequent filter reads its column in place.
  if (is_comparison(step.op) && steps_[step.operands[0]].op == Op::column && nodes_[step.operands[1]].is_constant) {
    const auto constant = constant_of(step.operands[1], 1);
    if (!constant) return std::unexpected(constant.error());
    const Vector& column = chunk.columns[steps_[step.operands[0]].argument];
    const Outcomes outcomes = wanted ? Outcomes::of(step.op) : Outcomes::of(step.op).negated();
    if (const auto test = IntervalTest::of(column, outcomes, constant->cell(0), nodes_[condition].operation.collation())) {
      test->filter(rows);
      return {};
    }
  }
  const auto values = evaluate(condition, chunk, rows);
  return values ? keep_by_truth(*values, wanted, rows) : std::unexpected(values.error());
}

/// Each operand of AND or OR sees only the rows that those before it have left undecided.
Result<void> Evaluator::select_by_operands(const Step& step, bool wanted, const Chunk& chunk, Rows& rows) {
  if (wanted == (step.op == Op::logical_and)) {
    for (const uint32_t operand : step.operands)
      if (auto selected = select(operand, wanted, chunk, rows); !selected) return selected;
    return {};
  }
  Rows undecided = rows;
  for (const uint32_t operand : step.operands) {
    Rows decided = undecided;
    if (auto selected = select(operand, wanted, chunk, decided); !selected) return selected;
    remove_subset(undecided, decided);
  }
  remove_subset(rows, undecided);
  return {};
}

Result<Vector> Evaluator::value_of(uint32_t step, Frame& frame) {
  if (frame.rows.empty()) return Vector{};
  if (nodes_[step].is_constant) return constant_of(step, frame.rows.size());
  if (!nodes_[step].is_shared) return compute(step, frame);
  for (const auto& [known, values] : frame.known)
    if (known == step) return values;
  auto values = compute(step, frame);
  if (values) frame.known.emplace_back(step, *values);
  return values;
}

Result<Vector> Evaluator::constant_of(uint32_t step, uint32_t size) {
  Vector& constant = nodes_[step].constant;
  if (constant.size == 0) {
    const Chunk one_row{.size = 1};
    const std::array<uint32_t, 1> rows{};
    Frame frame{one_row, rows};
    auto value = compute(step, frame);
    if (!value) return value;
    constant = Vector::repeat(value->cell(0), size);
  }
  if (constant.size < size) constant = Vector::repeat(constant.cell(0), size);
  Vector out = constant;
  out.size = size;
  return out;
}

Result<Vector> Evaluator::compute(uint32_t step, Frame& frame) {
  const Step& definition = steps_[step];
  if (definition.op == Op::column) {
    const Vector& column = frame.chunk.columns[definition.argument];
    DDB_ASSERT(frame.rows.back() < column.size);
    return frame.rows.size() == column.size ? column : gather(column, frame.rows);
  }
  if (definition.op == Op::choose || definition.op == Op::coalesce) return choose(definition, frame);
  std::vector<Vector> operands;
  operands.reserve(definition.operands.size());
  for (const uint32_t operand : definition.operands) {
    auto values = value_of(operand, frame);
    if (!values) return values;
    operands.push_back(*std::move(values));
  }
  return apply(step, operands, frame.rows.size());
}

/// CASE and coalesce: each branch is evaluated for its own rows (BT3), and the parts are put back in order.
[[gnu::noinline]] Result<Vector> Evaluator::choose(const Step& step, const Frame& frame) {
  Rows open(frame.rows.begin(), frame.rows.end());
  Rows places(open.back() + size_t{1});  // of each row of the chunk, in the concatenated parts
  std::vector<Vector> parts;
  uint32_t placed = 0;
  for (size_t i = 0; !open.empty(); ++i) {
    const bool is_last = i + 1 == step.operands.size();
    Rows taken = open;
    if (step.op == Op::choose && !is_last)
      if (auto selected = select(step.operands[i++], true, frame.chunk, taken); !selected)
        return std::unexpected(std::move(selected).error());
    auto part = evaluate(step.operands[i], frame.chunk, taken);
    if (!part) return part;
    for (const uint32_t row : taken) places[row] = placed++;
    if (is_last) open.clear();
    else if (step.op == Op::choose) remove_subset(open, taken);
    else keep_rows_if(open, [&](size_t at, uint32_t) { return part->is_null(at); });
    if (open.empty() && taken.size() == frame.rows.size()) return part;
    parts.push_back(*std::move(part));
  }
  for (size_t i = 0; i < frame.rows.size(); ++i) places[i] = places[frame.rows[i]];
  Vector out = gather(concatenate(parts), RowSpan{places}.first(frame.rows.size()));
  if (step.op == Op::coalesce && !parts.back().nulls) out.nulls = nullptr;
  return out;
}

/// Not inlined, to keep its variables out of the recursion's stack frames.
[[gnu::noinline]] Result<Vector> Evaluator::apply(uint32_t step, std::span<const Vector> operands, uint32_t size) {
  Operation& operation = nodes_[step].operation;
  const std::optional<size_t> variable = nodes_[step].only_variable;
  if (variable && is_comparison(operation.op())) {
    const Outcomes outcomes = *variable == 0 ? Outcomes::of(operation.op()) : Outcomes::of(operation.op()).mirrored();
    if (const auto test = IntervalTest::of(operands[*variable], outcomes, operands[1 - *variable].cell(0), operation.collation()))
      return test->results();
  }
  if (!nodes_[step].is_constant)
    if (auto values = run_kernel(operation, operands)) return *std::move(values);
  if (!variable) return apply_by_rows(step, operands, all_rows(size));
  const Repeats repeats = find_repeats(operands[*variable]);
  auto values = apply_by_rows(step, operands, repeats.firsts);
  if (values && values->size < size) *values = gather(*values, repeats.places);
  return values;
}

Result<Vector> Evaluator::apply_by_rows(uint32_t step, std::span<const Vector> operands, RowSpan rows) {
  Operation& operation = nodes_[step].operation;
  if (operation.op() == Op::call && !calls_.has_hook()) return decline("a function can run only in a gateway");
  if (results_.size() > 0) results_ = {};  // left by a failure
  std::vector<Cell> cells(operands.size());
  const std::optional<size_t> variable = nodes_[step].only_variable;
  for (const uint32_t row : rows) {
    // In place: a copy of a cell that was just written stalls the processor.
    for (size_t i = 0; i < cells.size(); ++i)
      if (variable.value_or(i) == i || row == rows.front()) new (&cells[i]) Cell{operands[i].cell(row)};
    if (operation.op() == Op::call) {
      const auto result = calls_.call(static_cast<uint32_t>(operation.argument()), cells);
      if (!result) return std::unexpected(result.error());
      results_.add(*result);
    } else {
      const auto result = operation.apply(cells);
      if (!result) return decline("a value is out of range or of an unexpected type");
      results_.add(*result);
    }
    if (results_.size() % 16 == 0 && results_.memory_bytes() > computed_vector_bytes_max)
      return decline("computed values are too long");
  }
  return results_.finish();
}

}  // namespace ddb::batch
