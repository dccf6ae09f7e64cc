#include "batch/chunk_buffer.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/assert.hpp"

namespace ddb::batch {

void ChunkBuffer::append(const Chunk& chunk) {
  if (chunk.size == 0) return;
  DDB_ASSERT(chunk.columns.size() == parts_.size());
  size_ += chunk.size;
  part_sizes_.push_back(chunk.size);
  for (size_t i = 0; i < parts_.size(); ++i) {
    const Vector& column = chunk.columns[i];
    parts_[i].push_back(column.dictionary && column.dictionary->size() > column.size ? concatenate({&column, 1}) : column);
    bytes_ += parts_[i].back().memory_bytes();
  }
}

Chunk ChunkBuffer::take() {
  Chunk all = joined(0, part_sizes_.size());
  *this = ChunkBuffer{parts_.size()};
  return all;
}

std::vector<Chunk> ChunkBuffer::take_chunks() {
  std::vector<Chunk> chunks;
  for (size_t begin = 0, end = 0; begin < part_sizes_.size(); begin = end) {
    uint32_t rows = part_sizes_[end++];
    while (end < part_sizes_.size() && rows + part_sizes_[end] <= chunk_rows) rows += part_sizes_[end++];
    for (Chunk& chunk : split(joined(begin, end))) chunks.push_back(std::move(chunk));
  }
  *this = ChunkBuffer{parts_.size()};
  return chunks;
}

/// Releases the parts column by column, so that only one column exists twice.
Chunk ChunkBuffer::joined(size_t begin, size_t end) {
  Chunk chunk;
  for (size_t i = begin; i < end; ++i) chunk.size += part_sizes_[i];
  for (std::vector<Vector>& column : parts_) {
    const auto parts = std::span{column}.subspan(begin, end - begin);
    chunk.columns.push_back(parts.size() == 1 ? parts.front() : concatenate(parts));
    std::ranges::fill(parts, Vector{});
  }
  return chunk;
}

std::vector<Chunk> split(const Chunk& chunk) {
  if (chunk.size > 0 && chunk.size <= chunk_rows) return {chunk};
  std::vector<Chunk> parts;
  for (uint32_t begin = 0; begin < chunk.size; begin += chunk_rows) {
    Rows rows(std::min(chunk_rows, chunk.size - begin));
    std::iota(rows.begin(), rows.end(), begin);
    parts.push_back(gather(chunk, rows));
  }
  return parts;
}

}  // namespace ddb::batch
