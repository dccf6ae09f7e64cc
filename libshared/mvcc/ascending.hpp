// Looks up keys of one table in ascending order.
#pragma once

#include <memory>
#include <optional>

#include "env/state.hpp"

namespace ddb::mvcc {

/// The keys of a large transaction are mostly neighbours in the table, or have no neighbours there at all. One cursor then finds each with
/// a step or none, where State::get() searches from the root. Valid as long as a cursor is.
class Ascending {
 public:
  /// For `keys` keys, all below `end`.
  Ascending(env::State& state, env::Table table, size_t keys, BytesView end)
      : state_{state},
        table_{table},
        cursor_{keys >= worth_a_cursor && !state.has_runs(table) ? state.cursor(table, end) : nullptr} {}

  /// As State::get(), until the next call. `key` is not below the last one.
  std::optional<BytesView> get(BytesView key) {
    if (cursor_ == nullptr) return state_.get(table_, key);
    // After a miss the keys that follow are still sought, so that the disk reads their pages together.
    if (!is_placed_ || (!cursor_->valid() && state_.misses() > 0)) cursor_->seek(key);
    is_placed_ = true;
    for (int steps = 0; cursor_->valid(); ++steps) {
      const int order = cursor_->key().compare(key);
      if (order >= 0) return order == 0 ? std::optional{cursor_->value()} : std::nullopt;
      steps < steps_before_seek ? cursor_->next() : cursor_->seek(key);
    }
    return std::nullopt;
  }

 private:
  static constexpr size_t worth_a_cursor = 64;
  static constexpr int steps_before_seek = 3;

  env::State& state_;
  const env::Table table_;
  const std::unique_ptr<env::Cursor> cursor_;
  bool is_placed_ = false;
};

}  // namespace ddb::mvcc
