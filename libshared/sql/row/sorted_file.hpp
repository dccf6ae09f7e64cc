// A temporary file of pairs in key order, which can be read from any key, in both directions.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "env/kv.hpp"
#include "sql/row/spill_file.hpp"

namespace ddb::sql {

/// Written once, then read any number of times. Pairs are in blocks of about 4 KB, which are listed by their last keys in index
/// blocks. Memory holds the last key of each index block, which covers 256 KB, and a few recent blocks.
/// Not thread-safe. Errors: as of SpillFile.
class SortedFile {
 public:
  class Cursor;

  explicit SortedFile(MemoryUse use) : file_{use} {}

  /// Keys must not fall. Only before the first read.
  Result<void> append(BytesView key, BytesView value);
  /// Writes what append() has held back. Required before a Cursor is used.
  Result<void> finish();
  /// One page, as env::KvTxn::scan(), of a file without equal keys. Ignores `select` and `ahead`.
  Result<env::ScanPage> scan(const env::ScanRequest& request);

  /// Stores a value outside the blocks, so that cursors pass it without reading it.
  Result<SpillFile::Extent> append_blob(BytesView value) { return file_.append(value); }
  /// Reads such a value. An error goes to status().
  void read_blob(SpillFile::Extent extent, Bytes& value);
  /// The first error of a read. After one, cursors may end early.
  const Result<void>& status() const { return status_; }

 private:
  struct Block {
    uint64_t offset = 0;
    Bytes bytes;
    std::vector<SpillPair> pairs;
  };
  struct Section {
    Bytes last_key;
    SpillFile::Extent index;
  };

  Result<void> end_block();
  Result<void> end_section();
  std::shared_ptr<const Block> load(SpillFile::Extent extent);

  SpillFile file_;
  std::vector<Section> sections_;
  Bytes block_;  // being written
  Bytes index_;  // being written
  size_t indexed_blocks_ = 0;
  Bytes last_key_;
  std::array<std::shared_ptr<const Block>, 8> recent_;  // the latest first
  Result<void> status_;
};

/// A position in a finished file, which must outlive it.
class SortedFile::Cursor {
 public:
  explicit Cursor(SortedFile& file) : file_{&file} {}

  /// Moves to the first pair whose key is at least `key`.
  void seek(BytesView key);
  /// Moves to the last pair whose key is below `end`; an empty `end` is no bound.
  void seek_before(BytesView end);
  /// False beyond either end, and after an error. The calls below need a valid cursor.
  bool valid() const { return data_ != nullptr; }
  /// Valid until the cursor moves.
  const SpillPair& pair() const { return data_->pairs[pair_]; }
  void next();
  void previous();

 private:
  template <class Choose>
  void enter_section(size_t section, Choose choose);
  template <class Choose>
  void enter_block(size_t block, Choose choose);

  SortedFile* file_;
  std::shared_ptr<const Block> index_;
  std::shared_ptr<const Block> data_;
  size_t section_ = 0;
  size_t block_ = 0;  // in index_
  size_t pair_ = 0;   // in data_
};

}  // namespace ddb::sql
