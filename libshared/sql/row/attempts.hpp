// Repeats an optimistic update, such as a compare-and-swap of metadata, while concurrent updates defeat it.
#pragma once

#include <concepts>
#include <utility>

#include "base/result.hpp"

namespace ddb::sql {

/// An attempt returns this to ask for another one. The caller gets `error` if none is left.
struct TryAgain {
  Error error;
};

/// For an attempt that another change of the schema has defeated.
TryAgain schema_keeps_changing();

/// What one attempt returns: TryAgain, or anything that converts to the final Result<T>.
template <class T = void>
struct Attempted {
  Attempted() = default;
  Attempted(TryAgain again) : result{std::unexpect, std::move(again.error)}, is_final{false} {}
  template <std::convertible_to<Result<T>> Final>
  Attempted(Final outcome) : result(std::move(outcome)) {}

  Result<T> result;
  bool is_final = true;
};

/// Calls `attempt` until its result is final, at most `attempts_max` times, and returns the last result. `attempt` takes the
/// number of earlier attempts and returns an Attempted<T>. There is no pause between attempts.
template <class Function>
auto with_attempts(int attempts_max, const Function& attempt) {
  for (int earlier = 0;; ++earlier) {
    auto attempted = attempt(earlier);
    if (attempted.is_final || earlier + 1 >= attempts_max) return std::move(attempted.result);
  }
}

}  // namespace ddb::sql
