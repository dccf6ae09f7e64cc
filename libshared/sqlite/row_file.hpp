// Blocks of values in a temporary file without a name, for results that are too large for memory.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "base/result.hpp"
#include "codec/value.hpp"

namespace ddb::sqlite {

/// Errors: store_full, io.
class RowFile {
 public:
  static Result<std::shared_ptr<RowFile>> create();
  /// Owns the descriptor.
  explicit RowFile(int file) : file_{file} {}
  ~RowFile();
  RowFile(const RowFile&) = delete;
  RowFile& operator=(const RowFile&) = delete;

  Result<void> append(std::span<const codec::Value> values);
  /// Replaces `values` by those of a block; the first one has number 0.
  Result<void> read(size_t block, std::vector<codec::Value>& values) const;

 private:
  const int file_;
  std::vector<uint64_t> bounds_{0};  // where each block begins, and the last one ends
};

}  // namespace ddb::sqlite
