#include "sqlite/answer.hpp"

#include <algorithm>
#include <bit>
#include <cstring>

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
  ++rows_;
  digest_ = mix(digest_, rows_);
  for (const auto& value : values) {
    digest_ = add(digest_, value);
    values_.push_back(codec::to_owned(value));
  }
  return {};
}

void Answer::set(const std::string& name, const sql::ValueView& value) {
  const sql::ColumnInfo column{name, ""};
  (void)columns({&column, 1});
  (void)row({&value, 1});
}

bool Answer::begins_like(const Answer& other, size_t rows) const {
  if (std::min(rows_, other.rows_) < rows || columns_.size() != other.columns_.size()) return rows == 0;
  const size_t values = rows * columns_.size();
  return std::ranges::equal(std::span{values_}.first(values), std::span{other.values_}.first(values));
}

void Answer::clear() {
  columns_.clear();
  values_.clear();
  rows_ = 0;
  digest_ = 0;
}

}  // namespace ddb::sqlite
