// Decodes stored rows and their keys into chunks.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "base/result.hpp"
#include "batch/vector_builder.hpp"
#include "codec/selection.hpp"

namespace ddb::batch {

/// All that determines a column's value in a stored row. Equal sources give equal vectors, whatever the schema version.
struct ColumnSource {
  codec::SelectColumn column{};
  codec::SelectKeyPart shape{};  // of column.part

  bool operator==(const ColumnSource&) const = default;
};

/// Reads each row in one pass, up to the last cell that is wanted.
class RowDecoder {
 public:
  explicit RowDecoder(std::span<const ColumnSource> sources);

  /// False: add() ignores the key.
  bool reads_keys() const { return reads_keys_; }
  /// Appends a row. `key` is in stored or logical form. False: key, row or default is malformed, and the decoder is unusable.
  [[nodiscard]] bool add(BytesView key, BytesView row);
  uint32_t size() const { return size_; }
  /// Returns a column for each source, and starts anew.
  Chunk finish();

 private:
  struct Column {
    ColumnSource source;
    size_t position = 0;  // in the chunk
    VectorBuilder values{};
  };

  bool add_default(Column& column);
  bool add_key_part(Column& column, BytesView key);

  std::vector<Column> columns_;  // by cell
  bool reads_keys_ = false;
  uint32_t size_ = 0;
  codec::RowReader default_;
  Bytes logical_key_;
};

}  // namespace ddb::batch
