#include "batch/key_filter.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "batch/key_words.hpp"

namespace ddb::batch {

namespace {

constexpr uint8_t bitmap_tag = std::to_underlying(Type::integer);
/// A bitmap is exact and faster, so it may take so many bytes, and so many more for each key.
constexpr uint64_t bitmap_base_bytes = 16 << 10;
constexpr uint64_t bitmap_bytes_per_key = 8;
constexpr size_t bloom_base_bytes = 1 << 10;
constexpr size_t bloom_bytes_per_key = 2;

/// The bits of one key: two in each of two adjacent bytes, so a test reads one cache line.
struct BloomBits {
  BloomBits(const KeyWords& keys, uint32_t row, size_t bytes) {
    const uint64_t hash = hash_word(static_cast<uint64_t>(keys.words[row]) + (uint64_t{keys.tag(row)} << 56));
    at = (hash >> 32) * (bytes - 1) >> 32;
    first = static_cast<char>(1 << (hash & 7) | 1 << (hash >> 3 & 7));
    second = static_cast<char>(1 << (hash >> 6 & 7) | 1 << (hash >> 9 & 7));
  }
  size_t at;
  char first;
  char second;
};

}  // namespace

std::optional<KeyFilter> KeyFilter::of(const Vector& keys, codec::Collation order) {
  const size_t count = keys.dictionary ? std::min(keys.size, keys.dictionary->size()) : keys.size;
  if (count > bytes_max && keys.type != Type::integer) return std::nullopt;
  const KeyWords words = key_words(keys, {order});
  Rows rows;
  bool are_integers = true;
  int64_t low = INT64_MAX, high = INT64_MIN;
  for (uint32_t row = 0; row < keys.size; ++row) {
    if (words.tag(row) == 0) continue;
    rows.push_back(row);
    are_integers &= words.tag(row) == bitmap_tag;
    low = std::min(low, words.words[row]);
    high = std::max(high, words.words[row]);
  }

  KeyFilter filter{.collation = order};
  if (rows.empty()) return filter;
  const uint64_t bitmap_bytes = (static_cast<uint64_t>(high) - static_cast<uint64_t>(low)) / 8 + 1;
  if (are_integers && bitmap_bytes <= std::min<uint64_t>(bytes_max, bitmap_base_bytes + bitmap_bytes_per_key * count)) {
    filter.base = low;
    filter.bits.resize(bitmap_bytes);
    for (const uint32_t row : rows) {
      const auto bit = static_cast<size_t>(words.words[row] - low);
      filter.bits[bit / 8] |= static_cast<char>(1 << bit % 8);
    }
    return filter;
  }
  if (count > bytes_max) return std::nullopt;
  filter.bits.resize(std::min(bytes_max, bloom_base_bytes + bloom_bytes_per_key * count));
  for (const uint32_t row : rows) {
    const BloomBits key{words, row, filter.bits.size()};
    filter.bits[key.at] |= key.first;
    filter.bits[key.at + 1] |= key.second;
  }
  return filter;
}

void KeyFilter::apply(const Vector& values, Rows& rows) const {
  DDB_ASSERT(values.size == rows.size());
  if (bits.size() < (base ? 1U : 2U)) return rows.clear();
  const KeyWords words = key_words(values, {collation});
  const BytesView bytes = bits;
  size_t kept = 0;
  if (base) {
    for (uint32_t i = 0; i < rows.size(); ++i) {
      const uint64_t bit = static_cast<uint64_t>(words.words[i]) - static_cast<uint64_t>(*base);
      const uint64_t at = std::min<uint64_t>(bit / 8, bytes.size() - 1);
      rows[kept] = rows[i];
      kept += int{at == bit / 8} & int{words.tag(i) == bitmap_tag} & (bytes[at] >> bit % 8);
    }
  } else {
    for (uint32_t i = 0; i < rows.size(); ++i) {
      const BloomBits key{words, i, bytes.size()};
      const int missing = (key.first & ~bytes[key.at]) | (key.second & ~bytes[key.at + 1]);
      rows[kept] = rows[i];
      kept += int{missing == 0} & int{words.tag(i) != 0};
    }
  }
  rows.resize(kept);
}

}  // namespace ddb::batch
