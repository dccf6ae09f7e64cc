// The rows of one run of a statement, kept until the program has stepped through them.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "sql/parse/answer.hpp"
#include "sql/row/spill_file.hpp"

namespace ddb::sqlite {

class OpenQuery;

/// Memory holds two blocks of rows at most: the newest, and the one that is being read. The others are in a temporary file.
class Answer final : public sql::RowSink {
 public:
  static constexpr size_t block_bytes = size_t{4} << 20;

  Result<void> columns(std::span<const sql::ColumnInfo> columns) override;
  /// Errors: as of sql::SpillFile.
  Result<void> row(std::span<const sql::ValueView> values) override;
  void clear();
  /// Frees the rows so far. They still count, also for the digest.
  void drop_rows();
  /// One row of one column.
  void set(const std::string& name, const sql::ValueView& value);

  const std::vector<sql::ColumnInfo>& columns() const { return columns_; }
  size_t rows() const { return rows_; }
  /// That the rows since drop_rows() would take in memory.
  size_t bytes() const { return spilled_bytes_ + newest_bytes_; }
  /// Brings a row into memory, if there is such a row. Errors: as of sql::SpillFile.
  Result<void> reach(size_t row) const;
  /// Of the row that was reached last, or any row of an answer below `block_bytes`.
  const sql::Value& at(size_t row, size_t column) const {
    const Block& block = row >= newest_.first_row ? newest_ : read_;
    return block.values[(row - block.first_row) * columns_.size() + column];
  }
  /// Both have these many rows at least, and the same ones.
  bool begins_like(const Answer& other, size_t rows) const;
  /// Of all that a program can tell: two answers with the same one are the same.
  uint64_t digest() const { return digest_; }

  /// Set before a query runs, by a caller that asks for further rows; nullptr: all rows come at once.
  std::shared_ptr<OpenQuery> query;

 private:
  struct Block {
    size_t first_row = 0;
    std::vector<sql::Value> values;
  };

  Result<void> spill();

  std::vector<sql::ColumnInfo> columns_;
  Block newest_;
  size_t newest_bytes_ = 0;
  size_t spilled_bytes_ = 0;
  mutable Block read_;
  std::shared_ptr<sql::SpillFile> file_;
  std::vector<sql::SpillFile::Extent> extents_;  // of the blocks in the file
  std::vector<size_t> first_rows_;               // of its blocks
  size_t rows_ = 0;
  uint64_t digest_ = 0;
};

/// Adds to a digest. FNV-1a over eight bytes at a time, then mixed.
uint64_t mix(uint64_t digest, uint64_t word);
uint64_t mix(uint64_t digest, std::string_view bytes);

}  // namespace ddb::sqlite
