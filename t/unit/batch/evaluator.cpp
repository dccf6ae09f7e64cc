// The evaluator and its kernels against a model that walks the tree for each row, over values without any encoding.
#include "batch/evaluator.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "batch/operation.hpp"
#include "unit/batch/sample_columns.hpp"

namespace ddb::batch::samples {

namespace {

/// Its functions return nullopt where the evaluator has to decline.
struct RowModel {
  const Program& program;
  const std::vector<Column>& columns;
  uint32_t row;

  std::optional<bool> is(bool wanted, uint32_t condition) const {
    const Step& step = program.steps[condition];
    if (step.op == Op::logical_not) return is(!wanted, step.operands[0]);
    if (step.op == Op::logical_and || step.op == Op::logical_or) {
      const bool needs_all = wanted == (step.op == Op::logical_and);
      for (const uint32_t operand : step.operands)
        if (const auto found = is(wanted, operand); found != needs_all) return found;
      return needs_all;
    }
    const auto x = value(condition);
    if (!x || cell_of(*x).type >= Type::text) return std::nullopt;
    return !codec::is_null(*x) && (cell_of(*x).real() != 0) == wanted;
  }

  std::optional<codec::Value> value(uint32_t expression) const {
    const Step& step = program.steps[expression];
    if (step.op == Op::column) return columns[step.argument][row];
    if (step.op == Op::choose) {
      for (size_t i = 0; i + 1 < step.operands.size(); i += 2)
        if (const auto holds = is(true, step.operands[i]); !holds || *holds)
          return holds ? value(step.operands[i + 1]) : std::nullopt;
      return value(step.operands.back());
    }
    Column operands;
    for (const uint32_t operand : step.operands) {
      auto x = value(operand);
      if (!x || (step.op == Op::coalesce && !codec::is_null(*x))) return x;
      operands.push_back(*x);
    }
    if (step.op == Op::coalesce) return codec::Value{};
    std::vector<Cell> cells;
    for (const auto& operand : operands) cells.push_back(cell_of(operand));
    Operation operation{step};
    const auto result = operation.apply(cells);
    return result ? std::optional{owned(*result)} : std::nullopt;
  }
};

/// Appends a valid step over any earlier ones.
void add_some_step(Random& random, Program& program, Op op) {
  Column values;
  if (op == Op::in) values = some_column(random, some_kind(random), random.below(5));
  if (op == Op::like) values = {some_word(random, {"a", "%", "%", "_", "0"}), ""};
  if (op == Op::look_up) values = {int64_t{7}, int64_t{-1}, int64_t{8}, int64_t{2}, int64_t{9}};
  std::vector<codec::ValueView> views;
  for (const auto& value : values) views.push_back(codec::to_view(value));
  for (const size_t size = program.steps.size();; program.steps.resize(size)) {
    Rows operands(op == Op::choose ? pick(random, {3, 5}) : pick(random, {1, 2, 3}));
    for (uint32_t& operand : operands) operand = random.below(size);
    const int64_t argument = random.one_in(8) ? pick<int64_t>(random, {12, 18, 32, 64, day_microseconds}) : random.below(8);
    program.add(op, operands, argument, views);
    if (program.validate(2)) return;
  }
}

/// Checks the last step as a value and as a filter. False: it is declined.
bool agrees_with_model(const Program& program, const std::vector<Column>& columns, const Rows& rows) {
  const auto last = static_cast<uint32_t>(program.steps.size() - 1);
  Column expected;
  Rows passing;
  bool can_filter = true;
  for (const uint32_t row : rows) {
    const RowModel model{program, columns, row};
    if (const auto value = model.value(last)) expected.push_back(*value);
    const auto holds = model.is(true, last);
    can_filter &= holds.has_value();
    if (holds.value_or(false)) passing.push_back(row);
  }
  const Chunk chunk{static_cast<uint32_t>(columns[0].size()), {encoded(columns[0]), encoded(columns[1])}};
  auto evaluator = Evaluator::open(program, 2);
  INFO("operation ", static_cast<int>(program.steps.back().op), " with ", program.steps.back().argument, " of ",
       describe(columns[0]), " and ", describe(columns[1]));
  const auto values = evaluator->evaluate(last, chunk, rows);
  REQUIRE((values ? describe(*values) : "declined") == (expected.size() == rows.size() ? describe(expected) : "declined"));
  Rows kept = rows;
  REQUIRE(evaluator->filter(last, chunk, kept).has_value() == can_filter);
  if (can_filter) REQUIRE(kept == passing);
  return values.has_value();
}

}  // namespace

TEST_CASE("evaluator: seeded expressions answer and decline as they do row by row (BT2, BT3, BT4)") {
  Random random{2};
  constexpr int first = static_cast<int>(Op::logical_and), count = static_cast<int>(Op::concatenate) - first + 1;
  std::array<int, count> answers{};
  for (int round = 0; round < 4 * kinds * kinds; ++round) {
    const auto left = static_cast<Kind>(round % kinds), right = static_cast<Kind>(round / kinds % kinds);
    const uint32_t size = pick(random, {2, 4, 12});
    const std::vector<Column> columns{some_column(random, left, size), some_column(random, right, size)};
    Rows rows = all_rows(size);
    if (random.one_in(2)) std::erase(rows, random.below(size));
    Program program;
    program.column(0);
    program.column(1);
    program.constant(codec::to_view(some_value(random, right)));
    for (int tried = 0; tried < 24; ++tried) {
      const size_t steps = program.steps.size(), op = random.below(count);
      add_some_step(random, program, static_cast<Op>(first + op));
      answers[op] += agrees_with_model(program, columns, rows);
      if (!random.one_in(6)) program.steps.resize(steps);
    }
  }
  CHECK(std::ranges::min(answers) > 40);
}

TEST_CASE("evaluator: a constant that fails is harmless in a branch that no row takes (BT3)") {
  Program program;
  const uint32_t x = program.column(0), zero = program.constant(int64_t{0});
  const uint32_t choice = program.add(Op::choose, {x, x, program.add(Op::divide, {zero, zero})});
  auto evaluator = Evaluator::open(program, 1);
  const Chunk chunk{3, {encoded({int64_t{4}, int64_t{0}, int64_t{5}})}};
  CHECK(evaluator->evaluate(choice, chunk, all_rows(3)).error().code == Code::refused);
  CHECK(describe(evaluator->evaluate(choice, chunk, Rows{0, 2}).value()) == "4, 5");
}

TEST_CASE("evaluator: a function is called once for each distinct input, and declined without a hook") {
  Program program;
  const uint32_t call = program.add(Op::call, {program.column(0)});
  const Column column{int64_t{1}, 1.0, "1", {}, codec::Blob{"1"}, 1.0, "1", {}};
  const Chunk chunk{8, {encoded(column)}};
  int calls = 0;
  auto evaluator = Evaluator::open(program, 1, [&](uint32_t, std::span<const codec::ValueView> arguments) {
    ++calls;
    return Result<codec::Value>{codec::to_owned(arguments[0])};
  });
  for (int again = 0; again < 2; ++again)
    CHECK(describe(evaluator->evaluate(call, chunk, all_rows(8)).value()) == describe(column));
  CHECK(calls == 5);
  CHECK(Evaluator::open(program, 1)->evaluate(call, chunk, all_rows(8)).error().code == Code::refused);
}

TEST_CASE("evaluator: calls stay right when their cache overflows and is bypassed") {
  CallCache calls{
      [](uint32_t, std::span<const codec::ValueView> arguments) { return Result<codec::Value>{codec::to_owned(arguments[0])}; }};
  for (int i = 0; i < 1000; ++i) {
    const std::string text = std::string(CallCache::bytes_max / 64, 'x') + std::to_string(i);
    const Cell argument = Cell::of_text(text);
    REQUIRE(calls.call(0, {&argument, 1}).value() == argument);
  }
}

TEST_CASE("program: cycles, unknown columns and operations, deep nesting and exponential sharing are refused") {
  for (const Step& step : {Step{Op::logical_not, {0}}, Step{Op::column, {}, 1}, Step{Op::constant}, Step{static_cast<Op>(200)}})
    CHECK_FALSE(Program{{step}}.validate(1).has_value());
  const auto nests = [](size_t depth, size_t operands) {
    Program program;
    for (uint32_t last = program.column(0); program.steps.size() < depth;) last = program.add(Op::coalesce, Rows(operands, last));
    return program.validate(1).has_value();
  };
  CHECK(nests(Program::depth_max, 1));
  CHECK_FALSE(nests(Program::depth_max + 1, 1));
  CHECK(nests(12, 2));
  CHECK_FALSE(nests(13, 2));
}

}  // namespace ddb::batch::samples
