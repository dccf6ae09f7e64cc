#include "sqlite/answer.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "base/assert.hpp"
#include "sql/row/spill_queue.hpp"

namespace ddb::sqlite {

uint64_t mix(uint64_t digest, uint64_t word) {
  digest = (digest ^ word) * 0x9E3779B97F4A7C15;
  return digest ^ (digest >> 32);
}

uint64_t mix(uint64_t digest, std::string_view bytes) {
  digest = mix(digest, bytes.size());
  for (size_t at = 0; at < bytes.size(); at += sizeof(uint64_t)) {
    uint64_t word = 0;
    std::memcpy(&word, bytes.data() + at, std::min(sizeof word, bytes.size() - at));
    digest = mix(digest, word);
  }
  return digest;
}

namespace {

size_t bytes_in_memory(const sql::ValueView& value) {
  if (const auto* text = std::get_if<std::string_view>(&value)) return sizeof(sql::Value) + text->size();
  const auto* blob = std::get_if<codec::BlobView>(&value);
  return sizeof(sql::Value) + (blob != nullptr ? blob->bytes.size() : 0);
}

uint64_t add(uint64_t digest, const sql::ValueView& value) {
  digest = mix(digest, value.index());
  if (const auto* integer = std::get_if<int64_t>(&value)) return mix(digest, std::bit_cast<uint64_t>(*integer));
  if (const auto* real = std::get_if<double>(&value)) return mix(digest, std::bit_cast<uint64_t>(*real));
  if (const auto* text = std::get_if<std::string_view>(&value)) return mix(digest, *text);
  if (const auto* blob = std::get_if<codec::BlobView>(&value)) return mix(digest, std::string_view{blob->bytes});
  return digest;
}

}  // namespace

Result<void> Answer::columns(std::span<const sql::ColumnInfo> columns) {
  clear();
  columns_.assign(columns.begin(), columns.end());
  return {};
}

Result<void> Answer::row(std::span<const sql::ValueView> values) {
  if (auto spilled = newest_bytes_ > block_bytes ? spill() : Result<void>{}; !spilled) return spilled;
  ++rows_;
  digest_ = mix(digest_, rows_);
  for (const auto& value : values) {
    digest_ = add(digest_, value);
    newest_.values.push_back(codec::to_owned(value));
    newest_bytes_ += bytes_in_memory(value);
  }
  return {};
}

Result<void> Answer::spill() {
  if (!file_) file_ = std::make_shared<sql::SpillFile>(MemoryUse::result);
  const auto extent = file_->append(sql::pack_values(newest_.values));
  if (!extent) return std::unexpected(extent.error());
  extents_.push_back(*extent);
  first_rows_.push_back(std::exchange(newest_.first_row, rows_));
  newest_.values.clear();
  spilled_bytes_ += std::exchange(newest_bytes_, 0);
  return {};
}

Result<void> Answer::reach(size_t row) const {
  if (row >= newest_.first_row) return {};
  if (row >= read_.first_row && (row - read_.first_row) * columns_.size() < read_.values.size()) return {};
  DDB_ASSERT(!first_rows_.empty());
  DDB_ASSERT(row >= first_rows_.front());  // it was not dropped
  const auto block = std::ranges::upper_bound(first_rows_, row) - 1;
  read_.first_row = *block;
  read_.values.clear();
  Bytes packed;
  if (auto read = file_->read(extents_[static_cast<size_t>(block - first_rows_.begin())], packed); !read) return read;
  auto values = sql::unpack_values(packed);
  if (!values) return std::unexpected(values.error());
  read_.values = *std::move(values);
  return {};
}

void Answer::set(const std::string& name, const sql::ValueView& value) {
  const sql::ColumnInfo column{name, ""};
  (void)columns({&column, 1});
  (void)row({&value, 1});
}

bool Answer::begins_like(const Answer& other, size_t rows) const {
  if (std::min(rows_, other.rows_) < rows || columns_.size() != other.columns_.size()) return rows == 0;
  for (size_t row = 0; row < rows; ++row) {
    if (!reach(row) || !other.reach(row)) return false;
    for (size_t i = 0; i < columns_.size(); ++i)
      if (at(row, i) != other.at(row, i)) return false;
  }
  return true;
}

void Answer::drop_rows() {
  newest_.first_row = rows_;
  newest_bytes_ = spilled_bytes_ = 0;
  newest_.values.clear();
  read_ = {};
  file_.reset();
  extents_.clear();
  first_rows_.clear();
}

void Answer::clear() {
  columns_.clear();
  rows_ = 0;
  digest_ = 0;
  drop_rows();
}

}  // namespace ddb::sqlite
