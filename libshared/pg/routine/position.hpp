// Where a call stands in its function, which is all that a Predictor needs besides its variables.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "pg/parse/block.hpp"
#include "pg/routine/values.hpp"
#include "pg/type/array.hpp"

namespace ddb::pg::routines {

/// The rounds that a FOR or FOREACH has yet to begin: numbers, or places in `rows` or `elements`, which it borrows.
struct Rounds {
  int64_t next = 0;
  int64_t last = -1;  // included
  int64_t by = 1;
  const Rows* rows = nullptr;
  const Array* elements = nullptr;

  std::optional<int64_t> take() {
    if (by > 0 ? next > last : next < last) return std::nullopt;
    return std::exchange(next, next + by);
  }
};

/// One list of steps under way. It lives on the stack of the code that runs them.
struct Position {
  std::span<const BlockStep> steps;  // the running one, and those behind it
  size_t variables = 0;              // in scope for these
  Position* outer = nullptr;
  const Rounds* rounds = nullptr;  // if the running one is a loop that has begun
};

}  // namespace ddb::pg::routines
