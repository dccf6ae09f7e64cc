// Runs a ScanProgram over the chunks of one request.
#pragma once

#include <optional>
#include <vector>

#include "batch/evaluator.hpp"
#include "batch/hash_aggregate.hpp"
#include "batch/scan_program.hpp"

namespace ddb::batch {

class ScanRunner {
 public:
  /// Takes the `select` of a scan. bad_data: it is no valid ScanProgram.
  static Result<ScanRunner> open(BytesView select);

  const ScanProgram& program() const { return scan_; }

  /// The chunk has the program's columns, and `rows` ascend. It may keep shares of the arrays. Fails with decline().
  Result<void> add(const Chunk& chunk, Rows rows);
  /// The memory of the pending output. Its pages are usually much smaller.
  size_t bytes() const;
  /// Returns the output as pages (page.hpp), none of them without rows. Call it once. Fails with decline().
  Result<std::vector<Bytes>> take();

 private:
  ScanRunner(ScanProgram scan, Evaluator evaluator);
  void add_pages(std::span<const Chunk> chunks);

  ScanProgram scan_;
  Evaluator evaluator_;
  std::optional<HashAggregate> aggregate_;
  std::optional<TopN> top_;
  ChunkBuffer projected_;  // rows that are too few for a page
  std::vector<Bytes> pages_;
  size_t page_bytes_ = 0;
};

}  // namespace ddb::batch
