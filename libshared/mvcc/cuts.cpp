#include "mvcc/cuts.hpp"

#include <algorithm>

#include "mvcc/key.hpp"

namespace ddb::mvcc {

namespace {

constexpr size_t common_bytes_max = 256;  // so that a cut is a short key, which every release takes
constexpr uint32_t cut_parts_max = 16;

/// The eight bytes from `offset` on; missing ones count as zero.
uint64_t fraction_at(BytesView key, size_t offset) {
  uint64_t fraction = 0;
  for (size_t i = offset; i < offset + sizeof fraction; ++i)
    fraction = (fraction << 8) | (i < key.size() ? static_cast<unsigned char>(key[i]) : 0U);
  return fraction;
}

}  // namespace

std::vector<Bytes> keys_between(BytesView first, BytesView last, uint32_t parts) {
  const auto common = static_cast<size_t>(std::ranges::mismatch(first, last).in1 - first.begin());
  if (parts < 2 || last <= first || common > common_bytes_max) return {};
  parts = std::min(parts, cut_parts_max);
  const uint64_t low = fraction_at(first, common), step = (fraction_at(last, common) - low) / parts;
  std::vector<Bytes> keys;
  for (uint32_t part = 1; part < parts && step > 0; ++part) {
    Bytes& key = keys.emplace_back(first.substr(0, common));
    for (int shift = 56; shift >= 0; shift -= 8) key.push_back(static_cast<char>((low + part * step) >> shift));
  }
  return keys;
}

std::vector<Bytes> estimate_cuts(env::State& state, const env::KeySpan& span, uint32_t parts) {
  if (parts < 2) return {};
  const env::KeySpan stored = stored_span(span);
  const auto cursor = state.cursor(env::Table::data);
  if (!cursor->seek_before(stored.end.empty() ? above_all_keys() : stored.end)) return {};
  const auto found = split_version_key(cursor->key());
  Bytes last;
  if (!found || !decode_key_into(last, found->encoded)) return {};  // the scan will report the damage
  return keys_between(span.start, last, parts);
}

}  // namespace ddb::mvcc
