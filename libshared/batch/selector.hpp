// Answers the requests of the row path: applies a codec::Selection to the rows of one page.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "codec/selection.hpp"

namespace ddb::batch {

/// A scan defers its rows, which the kernels then take as a chunk. Where a chunk would not repay its vectors, take() runs the same
/// program for one row (BT4). Errors are bad_data.
class Selector {
 public:
  /// Fails for what is no Selection, or refers to what it does not have.
  static Result<Selector> open(BytesView selection);
  static Result<Selector> open(codec::Selection selection);
  Selector(Selector&&) noexcept;
  Selector& operator=(Selector&&) noexcept;
  ~Selector();

  /// Returns what the page gets of this row, if anything, until the next call. No row may be deferred.
  Result<std::optional<BytesView>> take(BytesView key, BytesView row);

  /// False if chunks would save no work.
  bool wants_chunks() const;
  /// Copies the row into the chunk.
  void defer(BytesView key, BytesView row);
  /// Ends the chunk, and passes on what take() would have returned for its rows.
  Result<void> flush(const std::function<Result<void>(BytesView key, BytesView row)>& give);

  /// True if the page gets its rows from take_gathered() instead: groups, or the first rows.
  bool gathers() const;
  /// True if the page gets every row, with some of its cells.
  bool only_projects() const;
  /// False: keys are only passed on, so they may have any form.
  bool reads_keys() const;
  size_t gathered() const { return gathered_; }
  size_t gathered_bytes() const { return gathered_bytes_; }  // about what take_gathered() returns
  /// Returns what the rows so far come to, and starts anew.
  std::vector<env::KeyValue> take_gathered();

 private:
  struct State;

  explicit Selector(std::unique_ptr<State> state);
  Result<std::optional<BytesView>> take(BytesView key, BytesView row, bool has_passed);
  void measure();

  std::unique_ptr<State> state_;
  size_t gathered_ = 0;
  size_t gathered_bytes_ = 0;
};

}  // namespace ddb::batch
