// The answer to one request with a ScanProgram, in the rows of an ordinary scan.
//
// Each row has an empty key, and a page (page.hpp) as its value. A decline is one row with the reason as its key and an empty value:
// an error would end the transaction, which has to run the statement again.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "batch/row_decoder.hpp"
#include "env/kv.hpp"

namespace ddb::batch {

class ScanRunner;

class ScanAnswer {
 public:
  /// usage: `select` is no valid ScanProgram.
  static Result<ScanAnswer> open(BytesView select);
  ScanAnswer(ScanAnswer&&) noexcept;
  ~ScanAnswer();

  /// The columns that add() needs.
  std::vector<ColumnSource> sources() const;
  /// ScanProgram::spare_columns.
  std::vector<ColumnSource> spare_sources() const;
  /// Estimates what the program costs for these rows, in simple operations on one value.
  uint64_t cost(const Chunk& chunk, size_t rows) const;

  /// Does nothing after a decline.
  void add(const Chunk& chunk, Rows rows);
  /// The same for rows that are not decoded yet.
  void add(std::span<const env::KeyValue> rows);
  void decline(std::string reason) { declined_ = std::move(reason); }
  bool has_declined() const { return declined_.has_value(); }

  /// The memory of the pending output.
  size_t bytes() const;
  /// Call it once.
  std::vector<env::KeyValue> take();

 private:
  explicit ScanAnswer(ScanRunner runner);

  std::unique_ptr<ScanRunner> runner_;
  std::optional<std::string> declined_;
};

}  // namespace ddb::batch
