// Queues of any length in bounded memory: of pairs, and of rows.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "codec/value.hpp"
#include "sql/row/spill_file.hpp"

namespace ddb::sql {

/// First in, first out. An empty one allocates nothing. Not thread-safe. Errors: as of SpillFile.
class SpillQueue {
 public:
  /// The arguments are those of its SpillFile.
  explicit SpillQueue(MemoryUse use, size_t memory_bytes = 4 << 20) : use_{use}, memory_bytes_{memory_bytes} {}

  bool empty() const { return size_ == 0; }
  Result<void> push(SpillPair pair);
  /// Removes the oldest pair, which must exist. It is valid until the next pop().
  Result<SpillPair> pop();
  /// Frees the memory of the newest pairs, for a queue that will not be used for a while.
  Result<void> flush();

  /// Adds a row as one pair.
  Result<void> push_row(std::span<const codec::Value> row);
  /// Removes the oldest rows that push_row() has added: at most `rows_max`, and no more once they have 2 MB.
  Result<std::vector<std::vector<codec::Value>>> pop_rows(size_t rows_max);

 private:
  Result<void> write_back();
  Result<void> read_front();

  MemoryUse use_;
  size_t memory_bytes_;
  size_t size_ = 0;
  Bytes front_;
  size_t popped_bytes_ = 0;  // of front_
  std::unique_ptr<SpillFile> file_;
  std::vector<SpillFile::Extent> blocks_;  // from next_block_ on, they lie between front_ and back_
  size_t next_block_ = 0;
  Bytes back_;
};

/// Values as one byte string, for a spill file.
Bytes pack_values(std::span<const codec::Value> values);
/// The reverse of pack_values(). Errors: bad_data.
Result<std::vector<codec::Value>> unpack_values(BytesView packed);

}  // namespace ddb::sql
