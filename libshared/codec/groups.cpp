#include "codec/groups.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <functional>
#include <utility>

namespace ddb::codec {

namespace {

constexpr size_t slots_min = 16;
constexpr size_t bytes_of_total = 16;
constexpr size_t bytes_of_number = 4;

/// Of TEXT or a BLOB; else empty.
BytesView bytes_in(const ValueView& value) {
  if (const auto* text = std::get_if<std::string_view>(&value)) return *text;
  const auto* blob = std::get_if<BlobView>(&value);
  return blob != nullptr ? blob->bytes : BytesView{};
}

uint32_t hash_of(std::span<const ValueView> values) {
  uint64_t hash = 0;
  for (const ValueView& value : values) {
    if (const auto* integer = std::get_if<int64_t>(&value)) {
      hash += static_cast<uint64_t>(*integer);
    } else if (const auto* real = std::get_if<double>(&value)) {
      hash += std::bit_cast<uint64_t>(*real);
    } else {
      hash += std::hash<BytesView>{}(bytes_in(value));
    }
    hash = (hash ^ hash >> 32) * 0x9e3779b97f4a7c15;
  }
  return static_cast<uint32_t>(hash >> 32);
}

bool is_identical(const ValueView& value, const Value& known) {
  const auto* integer = std::get_if<int64_t>(&value);
  const auto* other = std::get_if<int64_t>(&known);
  return integer != nullptr && other != nullptr ? *integer == *other : identical(value, to_view(known));
}

}  // namespace

void Groups::Tally::add(int64_t integer, uint64_t its_magnitude) {
  inexact |= its_magnitude > static_cast<uint64_t>(INT64_MAX) - magnitude || __builtin_add_overflow(sum, integer, &sum);
  if (!inexact) magnitude += its_magnitude;
}

size_t Groups::find(std::span<const ValueView> values) {
  if (columns_ == 0 && size_ > 0) return 0;
  const uint32_t hash = hash_of(values);
  for (size_t at = hash; size_ > 0; ++at) {
    const Slot slot = slots_[at & (slots_.size() - 1)];
    if (slot.group == 0) break;
    const size_t group = slot.group - 1;
    if (slot.hash == hash && std::ranges::equal(values, std::span{values_}.subspan(group * columns_, columns_), is_identical))
      return group;
  }
  return add_group(values, hash);
}

size_t Groups::add_group(std::span<const ValueView> values, uint32_t hash) {
  if (4 * ++size_ > slots_.size()) {
    for (const Slot slot : std::exchange(slots_, std::vector<Slot>(std::max(slots_min, 2 * slots_.size()))))
      if (slot.group != 0) place(slot);
  }
  place({hash, static_cast<uint32_t>(size_)});
  for (const ValueView& value : values) {
    values_.push_back(to_owned(value));
    bytes_ += bytes_of_number + bytes_in(value).size();
  }
  tallies_.resize(size_ * totals_.size());
  bytes_ += bytes_of_total * totals_.size();
  return size_ - 1;
}

void Groups::place(Slot slot) {
  size_t at = slot.hash;
  while (slots_[at & (slots_.size() - 1)].group != 0) ++at;
  slots_[at & (slots_.size() - 1)] = slot;
}

void Groups::add(size_t group, size_t total, const ValueView& value) {
  if (is_null(value)) return;
  Tally& tally = tallies_[group * totals_.size() + total];
  ++tally.count;
  if (totals_[total].total >= SelectTotal::min) return offer(totals_[total], tally, value);
  const auto* integer = std::get_if<int64_t>(&value);
  tally.inexact |= integer == nullptr;
  if (integer != nullptr)
    tally.add(*integer, *integer < 0 ? uint64_t{0} - static_cast<uint64_t>(*integer) : static_cast<uint64_t>(*integer));
}

/// Of equal values the first one stays.
void Groups::offer(const SelectAggregate& total, Tally& tally, const ValueView& value) {
  if (tally.extreme == 0) {
    extremes_.emplace_back();
    tally.extreme = static_cast<uint32_t>(extremes_.size());
  }
  Extreme& extreme = extremes_[tally.extreme - 1];
  const bool is_min = total.total == SelectTotal::min;
  const auto* integer = std::get_if<int64_t>(&value);
  const auto* best = std::get_if<int64_t>(&extreme.value);
  if (integer != nullptr && best != nullptr && (is_min ? *integer >= *best : *integer <= *best)) return;
  part_.clear();
  append_key_part(part_, value, {.collation = total.collation, .descending = false});
  if (!extreme.part.empty() && (is_min ? part_ >= extreme.part : part_ <= extreme.part)) return;
  bytes_ = bytes_ + part_.size() - extreme.part.size();
  extreme.part.swap(part_);
  extreme.value = to_owned(value);
}

Result<void> Groups::merge(const env::KeyValue& answer) {
  cells_.resize(columns_);
  bool fits = answer_.open(answer.key) && answer_.cells() == columns_;
  for (uint32_t id = 0; fits && id < columns_; ++id) fits = answer_.read(id, cells_[id]);
  const size_t group = fits ? find(cells_) : 0;
  fits = fits && answer_.open(answer.value);
  uint32_t cell = 0;
  for (size_t total = 0; fits && total < totals_.size(); ++total) fits = merge_total(group, total, cell);
  return fits && cell == answer_.cells() ? Result<void>{} : fail(Code::bad_data, "a range's totals are not what was asked for");
}

/// From `cell` of the answer on, which it advances. False: these cells are not of such a total.
bool Groups::merge_total(size_t group, size_t total, uint32_t& cell) {
  ValueView value;
  if (!answer_.read(cell++, value)) return false;
  if (totals_[total].total >= SelectTotal::min) {
    const auto* real = std::get_if<double>(&value);
    if (real != nullptr && std::isnan(*real)) return false;
    add(group, total, value);
    return true;
  }
  Tally& tally = tallies_[group * totals_.size() + total];
  const auto* count = std::get_if<int64_t>(&value);
  if (count == nullptr || __builtin_add_overflow(tally.count, *count, &tally.count)) return false;
  if (totals_[total].total != SelectTotal::sum) return true;
  ValueView magnitude;
  if (!answer_.read(cell++, value) || !answer_.read(cell++, magnitude)) return false;
  tally.inexact |= !std::holds_alternative<int64_t>(value) || !std::holds_alternative<int64_t>(magnitude);
  if (!tally.inexact) tally.add(std::get<int64_t>(value), static_cast<uint64_t>(std::get<int64_t>(magnitude)));
  return true;
}

std::vector<env::KeyValue> Groups::take() {
  std::vector<env::KeyValue> rows(size_);
  for (size_t group = 0; group < size_; ++group) {
    cells_.clear();
    for (size_t i = 0; i < columns_; ++i) cells_.push_back(to_view(values_[group * columns_ + i]));
    append_row(rows[group].key, 0, cells_);
    cells_.clear();
    for (size_t i = 0; i < totals_.size(); ++i) {
      const Tally& tally = tallies_[group * totals_.size() + i];
      const ValueView extreme = tally.extreme > 0 ? to_view(extremes_[tally.extreme - 1].value) : ValueView{};
      cells_.push_back(totals_[i].total >= SelectTotal::min ? extreme : ValueView{tally.count});
      if (totals_[i].total != SelectTotal::sum) continue;
      cells_.emplace_back(tally.sum);
      cells_.push_back(tally.inexact ? ValueView{} : ValueView{static_cast<int64_t>(tally.magnitude)});
    }
    append_row(rows[group].value, 0, cells_);
  }
  *this = Groups{std::move(totals_), columns_};
  return rows;
}

}  // namespace ddb::codec
