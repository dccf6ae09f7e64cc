// A temporary file of pairs in key order, which can be scanned from any key.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "env/kv.hpp"

namespace ddb::sql {

/// Written once, then read any number of times. Memory holds one block of about 4 KB, and the shortest separator for each of the others.
/// Not thread-safe. Errors: store_full, io.
class SortedFile {
 public:
  static Result<std::shared_ptr<SortedFile>> create();
  /// Owns the descriptor.
  explicit SortedFile(int file) : file_{file} {}
  ~SortedFile();
  SortedFile(const SortedFile&) = delete;
  SortedFile& operator=(const SortedFile&) = delete;

  /// Keys must rise strictly. Only before the first scan().
  Result<void> append(BytesView key, BytesView value);
  /// One page, as env::KvTxn::scan(). Ignores `select` and `ahead`.
  Result<env::ScanPage> scan(const env::ScanRequest& request);

 private:
  struct Block {
    Bytes separator;  // at or below its first key, and above all keys of earlier blocks
    uint64_t offset = 0;
  };
  struct Pair {
    BytesView key;
    BytesView value;
  };

  Result<void> flush();
  Result<void> load(size_t block);

  const int file_;
  std::vector<Block> blocks_;
  uint64_t size_ = 0;  // including unwritten_
  Bytes unwritten_;
  Bytes last_key_;
  size_t loaded_ = SIZE_MAX;  // the block in buffer_
  Bytes buffer_;
  std::vector<Pair> pairs_;  // of buffer_
};

}  // namespace ddb::sql
