#include "pg/catalog/packed_rows.hpp"

#include <algorithm>
#include <functional>
#include <string>
#include <variant>

#include "base/assert.hpp"

namespace ddb::pg {

namespace {

/// Both are integers, or both texts.
bool sorts_before(const codec::Value& a, const codec::Value& b) {
  const auto* const number = std::get_if<int64_t>(&a);
  return number != nullptr ? *number < std::get<int64_t>(b) : std::get<std::string>(a) < std::get<std::string>(b);
}

size_t searchable_kind(const std::vector<codec::Value>& values) {
  size_t kind = 0;
  for (const codec::Value& one : values) {
    if (codec::is_null(one)) continue;
    const bool is_exact = std::holds_alternative<int64_t>(one) || std::holds_alternative<std::string>(one);
    if (!is_exact || (kind != 0 && kind != one.index())) return 0;
    kind = one.index();
  }
  return kind;
}

}  // namespace

size_t PackedRows::Hash::operator()(const codec::Value& hashed) const {
  if (const auto* const number = std::get_if<int64_t>(&hashed)) return std::hash<int64_t>{}(*number);
  if (const auto* const text = std::get_if<std::string>(&hashed)) return std::hash<std::string>{}(*text);
  if (const auto* const real = std::get_if<double>(&hashed)) return std::hash<double>{}(*real);
  return 0;
}

void PackedRows::add(int64_t id, std::span<const codec::Value> row) {
  DDB_ASSERT(known_codes_.size() == columns_.size());  // not sealed yet
  DDB_ASSERT(row.size() >= columns_.size());
  for (size_t i = 0; i < columns_.size(); ++i) {
    Column& column = columns_[i];
    column.nulls += codec::is_null(row[i]) ? 1 : 0;
    if (column.values.empty()) {
      column.values.push_back(row[i]);
    } else if (column.values.front() != row[i]) {
      const auto [known, is_new] = known_codes_[i].try_emplace(row[i], static_cast<uint32_t>(column.values.size()));
      if (is_new) column.values.push_back(row[i]);
      column.codes.resize(size());
      column.codes.push_back(known->second);
    }
  }
  ids_.push_back(id);
}

void PackedRows::seal() {
  known_codes_.clear();
  known_codes_.shrink_to_fit();
  ids_.shrink_to_fit();
  for (Column& column : columns_) {
    column.values.shrink_to_fit();
    column.codes.shrink_to_fit();
    column.kind = searchable_kind(column.values);
  }
}

const codec::Value& PackedRows::value(size_t row, size_t column) const {
  const Column& of = columns_[column];
  return of.values[row < of.codes.size() ? of.codes[row] : 0];
}

size_t PackedRows::bytes() const {
  size_t sum = size() * (sizeof(int64_t) + 2 * sizeof(uint32_t));
  for (const Column& column : columns_) {
    sum += sizeof column + column.codes.size() * sizeof(uint32_t) + column.values.size() * sizeof(codec::Value);
    for (const codec::Value& one : column.values)
      if (const auto* const text = std::get_if<std::string>(&one)) sum += text->size();
  }
  return sum;
}

std::optional<std::span<const uint32_t>> PackedRows::find(size_t column, const codec::Value& wanted) const {
  if (codec::is_null(wanted)) return std::span<const uint32_t>{};  // it equals nothing
  const Column& by = columns_[column];
  if (by.kind != wanted.index()) return std::nullopt;
  const auto value_in = [&](uint32_t row) -> const codec::Value& { return value(row, column); };
  if (by.sorted.empty()) {
    by.sorted.reserve(size() - by.nulls);
    for (uint32_t row = 0; row < size(); ++row)
      if (!codec::is_null(value_in(row))) by.sorted.push_back(row);
    DDB_ASSERT(by.sorted.size() + by.nulls == size());
    std::ranges::stable_sort(by.sorted, sorts_before, value_in);
  }
  return std::span<const uint32_t>{std::ranges::equal_range(by.sorted, wanted, sorts_before, value_in)};
}

size_t PackedRows::share(size_t column) const {
  const Column& by = columns_[column];
  if (by.kind == 0) return std::max<size_t>(1, size());
  return (size() - by.nulls) / (by.values.size() - (by.nulls > 0 ? 1 : 0));
}

}  // namespace ddb::pg
