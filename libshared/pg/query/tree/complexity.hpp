// Bounds the stack, time and memory that translating a statement takes. Beyond them it throws a Refusal: 54001.
#pragma once

#include <cstddef>
#include <cstdlib>

#include "pg/query/tree/refusal.hpp"
#include "pg/query/tree/value.hpp"

namespace ddb::pg::queries {

/// Measures the stack from where it was made. A level of a query takes many times as much as one of an expression.
class StackGauge {
 public:
  bool exceeds(size_t bytes) const { return static_cast<size_t>(std::abs(base_ - here())) > bytes * scale; }

 private:
#ifdef __SANITIZE_ADDRESS__
  static constexpr size_t scale = 8;  // its frames have red zones
#else
  static constexpr size_t scale = 1;
#endif
  static const char* here() { return static_cast<const char*>(__builtin_frame_address(0)); }

  const char* base_ = here();
};

class ComplexityLimits {
 public:
  /// `size`: of the statement's text, in bytes.
  explicit ComplexityLimits(size_t size) : steps_left_{10'000 + 8 * size}, bytes_max_{(size_t{4} << 20) + 32 * size} {}

  /// True while the clauses of the statement itself are read, and not those of a query within it.
  bool is_at_top() const { return depth_ <= 1; }
  void check_stack() const {
    constexpr size_t bytes_max = 1600 << 10;  // of a session's 3 MB, a third of which nested functions may take
    if (stack_.exceeds(bytes_max)) exceeded("it has too many expressions, joins or queries within each other");
  }
  void check_size(const Effects& tree) const {
    if (tree.size > bytes_max_) exceeded("it has too many queries within each other");
  }

 private:
  friend class Descent;
  static constexpr size_t depth_max = 200;  // SQLite's expressions may be no deeper

  [[noreturn]] static void exceeded(const char* why) { stop(refuse("54001", "statement is too complex", why).error()); }

  StackGauge stack_;
  size_t depth_ = 0;
  size_t steps_left_;  // some nodes are read twice, and nested ones would take for ever
  size_t bytes_max_;
};

/// Counts a step into the tree, for as long as it lives.
class Descent {
 public:
  explicit Descent(ComplexityLimits& limits) : limits_{limits} {
    if (limits.depth_ == ComplexityLimits::depth_max || limits.steps_left_ == 0)
      ComplexityLimits::exceeded("it has too many expressions or queries within each other");
    limits.check_stack();
    ++limits.depth_, --limits.steps_left_;
  }
  Descent(const Descent&) = delete;
  Descent& operator=(const Descent&) = delete;
  ~Descent() { --limits_.depth_; }

 private:
  ComplexityLimits& limits_;
};

}  // namespace ddb::pg::queries
