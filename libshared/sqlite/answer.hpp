// The rows of one run of a statement, kept until the program has stepped through them.
#pragma once

#include <cstdint>
#include <vector>

#include "sql/parse/answer.hpp"

namespace ddb::sqlite {

class Answer final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo> columns) override;
  Result<void> row(std::span<const sql::ValueView> values) override;
  void clear();
  /// One row of one column.
  void set(const std::string& name, const sql::ValueView& value);

  const std::vector<sql::ColumnInfo>& columns() const { return columns_; }
  size_t rows() const { return rows_; }
  const sql::Value& at(size_t row, size_t column) const { return values_[row * columns_.size() + column]; }
  /// Both have these many rows at least, and the same ones.
  bool begins_like(const Answer& other, size_t rows) const;
  /// Of all that a program can tell: two answers with the same one are the same.
  uint64_t digest() const { return digest_; }

 private:
  std::vector<sql::ColumnInfo> columns_;
  std::vector<sql::Value> values_;
  size_t rows_ = 0;
  uint64_t digest_ = 0;
};

/// Adds to a digest. FNV-1a over eight bytes at a time, then mixed.
uint64_t mix(uint64_t digest, uint64_t word);
uint64_t mix(uint64_t digest, std::string_view bytes);

}  // namespace ddb::sqlite
