// Computes the expressions of a program for the rows of chunks.
#pragma once

#include <span>
#include <vector>

#include "base/result.hpp"
#include "batch/call_cache.hpp"
#include "batch/program.hpp"
#include "batch/vector.hpp"
#include "batch/vector_builder.hpp"

namespace ddb::batch {

/// Code::refused: batches cannot vouch for the answer, so the statement has to run without them (BT2).
[[gnu::cold]] std::unexpected<Error> decline(std::string_view reason);
/// The reason of BT5.
constexpr std::string_view depends_on_order = "the answer may depend on the order of the rows";

/// Not thread-safe. An expression is the position of its last step. Evaluation fails with decline() or with the hook's error.
class Evaluator {
 public:
  /// For chunks of at least so many columns. bad_data: see Program::validate().
  static Result<Evaluator> open(Program program, size_t columns, CallHook hook = {});
  Evaluator(Evaluator&&) noexcept;
  Evaluator& operator=(Evaluator&&) noexcept;
  ~Evaluator();

  /// Keeps those of `rows` for which the condition is true. Here and below, `rows` ascend strictly.
  Result<void> filter(uint32_t condition, const Chunk& chunk, Rows& rows);
  /// Returns one value for each of `rows`. No other row is evaluated (BT3).
  Result<Vector> evaluate(uint32_t expression, const Chunk& chunk, RowSpan rows);
  /// Returns a column for each expression. Steps that they share are computed once.
  Result<Chunk> project(std::span<const uint32_t> expressions, const Chunk& chunk, RowSpan rows);

 private:
  struct Node;
  struct Frame;

  Evaluator(Program program, CallHook hook);

  Result<void> select(uint32_t condition, bool wanted, const Chunk& chunk, Rows& rows);
  Result<void> select_by_operands(const Step& step, bool wanted, const Chunk& chunk, Rows& rows);
  Result<Vector> value_of(uint32_t step, Frame& frame);
  Result<Vector> constant_of(uint32_t step, uint32_t size);
  Result<Vector> compute(uint32_t step, Frame& frame);
  Result<Vector> choose(const Step& step, const Frame& frame);
  Result<Vector> apply(uint32_t step, std::span<const Vector> operands, uint32_t size);
  Result<Vector> apply_by_rows(uint32_t step, std::span<const Vector> operands, RowSpan rows);

  std::vector<Step> steps_;
  std::vector<Node> nodes_;  // one for each step
  CallCache calls_;
  VectorBuilder results_;  // of apply_by_rows()
};

}  // namespace ddb::batch
