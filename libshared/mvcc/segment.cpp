#include "mvcc/segment.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include "base/append.hpp"
#include "base/assert.hpp"

namespace ddb::mvcc {

namespace {

/// The vector may have twice the capacity that it needs.
size_t change_bytes(BytesView key) { return 2 * sizeof(Segment::Change) + key.size(); }

void append_positions(batch::Rows& order, uint32_t first, uint32_t last) {
  order.resize(order.size() + last - first);
  std::iota(order.end() - (last - first), order.end(), first);
}

/// Returns the keys at these positions of `old` followed by `fresh`.
std::shared_ptr<const KeyList> gather_keys(const KeyList& old, const KeyList& fresh, const batch::Rows& order) {
  auto keys = std::make_shared<KeyList>();
  for (size_t i = 0; i < order.size();) {
    const uint32_t first = order[i++];
    uint32_t last = first + 1;
    for (; i < order.size() && order[i] == last && last < old.size(); ++i) ++last;
    first < old.size() ? keys->add(old, first, last) : keys->add(fresh[first - old.size()]);
  }
  keys->shrink_to_fit();
  return keys;
}

bool has_values_at(const batch::Vector& column, const batch::Rows& places, const batch::Vector& values) {
  for (uint32_t i = 0; i < places.size(); ++i)
    if (column.cell(places[i]).parsed() != values.cell(i).parsed()) return false;
  return true;
}

}  // namespace

void KeyList::add(BytesView key) {
  append_with(bytes_, key.size(), [&](char* at) { return copy_to(at, key); });
  offsets_.push_back(static_cast<uint32_t>(bytes_.size()));
}

void KeyList::add(const KeyList& other, uint32_t first, uint32_t last) {
  const uint32_t shift = offsets_.back() - other.offsets_[first];
  bytes_.append(other.bytes_, other.offsets_[first], other.offsets_[last] - other.offsets_[first]);
  for (uint32_t row = first; row < last; ++row) offsets_.push_back(other.offsets_[row + 1] + shift);
}

void KeyList::shrink_to_fit() {
  bytes_.shrink_to_fit();
  offsets_.shrink_to_fit();
}

uint32_t KeyList::lower_bound(BytesView key) const {
  uint32_t low = 0;
  for (uint32_t high = size(); low < high;) {
    const uint32_t middle = std::midpoint(low, high);
    if ((*this)[middle] < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

size_t Segment::mark_dirty(BytesView key) {
  const auto at = std::ranges::partition_point(changes, [&](const Change& change) { return change.key < key; });
  if (at != changes.end() && at->key == key) {
    at->since = dirty;
    return 0;
  }
  changes.insert(at, {Bytes{key}, dirty});
  return change_bytes(key);
}

size_t Segment::memory_bytes() const {
  size_t bytes = sizeof *this + span.start.size() + span.end.size() + keys->memory_bytes() + chunk.memory_bytes();
  for (const Change& change : changes) bytes += change_bytes(change.key);
  for (const batch::ColumnSource& source : sources) bytes += sizeof source + source.column.missing.size();
  return bytes;
}

void Segment::replace_rows(const KeyList& changed, const KeyList& live, const batch::Chunk& rows) {
  DDB_ASSERT(rows.size == live.size());
  batch::Rows order;   // of the result, as positions in the old rows followed by the new ones
  batch::Rows places;  // of the new rows among the old ones
  order.reserve(chunk.size + rows.size);
  bool has_same_keys = true;
  uint32_t next = 0;
  for (uint32_t i = 0; i < changed.size(); ++i) {
    const uint32_t place = keys->lower_bound(changed[i]);
    const auto row = static_cast<uint32_t>(places.size());
    const bool was_live = place < chunk.size && (*keys)[place] == changed[i];
    const bool is_live = row < live.size() && live[row] == changed[i];
    has_same_keys &= was_live == is_live;
    append_positions(order, next, place);
    next = was_live ? place + 1 : place;
    if (!is_live) continue;
    order.push_back(chunk.size + row);
    places.push_back(place);
  }
  append_positions(order, next, chunk.size);
  DDB_ASSERT(places.size() == rows.size);

  for (size_t i = 0; i < chunk.columns.size(); ++i) {
    batch::Vector& column = chunk.columns[i];
    if (has_same_keys && has_values_at(column, places, rows.columns[i])) continue;
    column = batch::gather(rows.size == 0 ? column : batch::concatenate(std::array{column, rows.columns[i]}), order);
  }
  if (!has_same_keys) keys = gather_keys(*keys, live, order);
  chunk.size = keys->size();
}

}  // namespace ddb::mvcc
