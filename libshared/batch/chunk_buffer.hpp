// Rows that an operator keeps.
#pragma once

#include <vector>

#include "batch/vector.hpp"

namespace ddb::batch {

class ChunkBuffer {
 public:
  explicit ChunkBuffer(size_t columns) : parts_(columns) {}

  /// Shares the arrays, but copies from a dictionary that has more entries than the chunk has rows.
  void append(const Chunk& chunk);
  /// Returns all rows in order, and leaves the buffer empty.
  Chunk take();
  /// The same in chunks of 1 to chunk_rows. It copies only to join small chunks and to split large ones.
  std::vector<Chunk> take_chunks();

  uint32_t size() const { return size_; }
  size_t memory_bytes() const { return bytes_; }

 private:
  Chunk joined(size_t begin, size_t end);

  std::vector<std::vector<Vector>> parts_;  // of each column
  std::vector<uint32_t> part_sizes_;
  uint32_t size_ = 0;
  size_t bytes_ = 0;
};

/// Returns the rows in chunks of 1 to chunk_rows.
std::vector<Chunk> split(const Chunk& chunk);

}  // namespace ddb::batch
