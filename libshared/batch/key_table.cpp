#include "batch/key_table.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/assert.hpp"
#include "base/prefetch.hpp"

namespace ddb::batch {

namespace {

/// Keys index an array while they span at most so many words, and so many more for each key.
constexpr uint64_t key_array_base = 1 << 14;
constexpr uint64_t key_array_spread = 16;
/// Rows between the prefetch of a slot and its use.
constexpr size_t slot_prefetch_distance = 16;

inline uint32_t hash_tuple(const uint64_t* tuple, size_t width) {
  uint64_t hash = tuple[width - 1];
  for (size_t i = 0; i + 1 < width; ++i) hash = hash_word(hash + tuple[i]);
  return static_cast<uint32_t>(hash);
}

/// How many different values the encoding allows, NULL included; up to UINT32_MAX.
uint64_t possible_values(const Vector& column) {
  if (column.type == Type::null) return 1;
  const uint64_t nulls = column.nulls ? 1 : 0;
  if (column.dictionary) return column.dictionary->size() + nulls;
  if (!column.integers || column.scales) return UINT32_MAX;
  return std::min<uint64_t>(static_cast<uint64_t>(column.high) - static_cast<uint64_t>(column.low), UINT32_MAX - 2) + 1 + nulls;
}

/// Appends a digit of the base possible_values() to each row's number.
void append_key_digits(const Vector& column, std::span<uint32_t> numbers) {
  const auto base = static_cast<uint32_t>(possible_values(column));
  const auto append = [=, nulls = column.nulls.get()](const auto* values, uint32_t low) {
    for (size_t row = 0; row < numbers.size(); ++row)
      numbers[row] =
          numbers[row] * base + (nulls != nullptr && nulls[row] != 0 ? base - 1 : static_cast<uint32_t>(values[row]) - low);
  };
  if (base == 1) return;
  if (column.dictionary) append(column.codes.get(), 0);
  else append(column.integers.get(), static_cast<uint32_t>(column.low));
}

/// Gives rows the same number, below keys.size, only if they have the same key. `numbers` must be zeros.
/// Returns the first row with each number, or none if the encodings allow too many keys.
Rows sample_few_keys(const Chunk& keys, std::span<uint32_t> numbers) {
  uint64_t possible = 1;
  for (const Vector& column : keys.columns) possible = std::min<uint64_t>(possible * possible_values(column), UINT32_MAX);
  if (possible > keys.size / 2) return {};
  for (const Vector& column : keys.columns) append_key_digits(column, numbers);
  Rows samples(possible);
  Rows is_sampled(possible);
  size_t count = 0;
  for (uint32_t row = 0; row < numbers.size() && count < possible; ++row) {
    if (is_sampled[numbers[row]] != 0) continue;
    is_sampled[numbers[row]] = 1;
    samples[count++] = row;
  }
  samples.resize(count);
  return samples;
}

/// Sets the flag of each row that is encoded otherwise than the one before it. Returns true if that leaves a third unset.
bool flag_key_changes(const Chunk& keys, std::span<uint32_t> flags) {
  const auto flag = [flags](const auto* items) {
    if (items == nullptr) return;
    for (size_t row = 1; row < flags.size(); ++row) flags[row] |= uint32_t{items[row] != items[row - 1]};
  };
  for (const Vector& column : keys.columns) {
    if (column.reals) return false;
    flag(column.nulls.get());
    flag(column.scales.get());
    flag(column.codes.get());
    flag(column.integers.get());
  }
  flags[0] = 1;
  return 3 * static_cast<size_t>(std::ranges::count(flags, 0U)) >= flags.size();
}

/// Like sample_few_keys(), for keys that repeat in consecutive rows, as the first columns of a primary key do.
Rows sample_runs(const Chunk& keys, std::span<uint32_t> numbers) {
  constexpr uint32_t trial_rows = 64;
  if (!flag_key_changes(keys, numbers.first(std::min(keys.size, trial_rows))) || !flag_key_changes(keys, numbers)) return {};
  Rows samples(keys.size);
  uint32_t count = 0;
  for (uint32_t row = 0; row < numbers.size(); ++row) {
    samples[count] = row;
    count += numbers[row];
    numbers[row] = count - 1;
  }
  samples.resize(count);
  return samples;
}

}  // namespace

template <class Predicate>
uint32_t KeyTable::Index::find_or_add(uint32_t hash, uint32_t new_id, Predicate is_key) {
  const size_t mask = slots_.size() - 1;
  size_t at = hash & mask;
  for (; slots_[at].id != no_row; at = (at + 1) & mask)
    if (slots_[at].hash == hash && is_key(slots_[at].id)) return slots_[at].id;
  if (new_id != no_row) slots_[at] = {hash, new_id};
  return new_id;
}

void KeyTable::Index::reserve(size_t count) {
  if (2 * count < slots_.size()) return;
  std::vector<Slot> old = std::exchange(slots_, std::vector<Slot>(std::bit_ceil(2 * count + 16)));
  size_t used = 0;
  for (const Slot slot : old) {  // without a branch, which would be mispredicted for every other slot
    old[used] = slot;
    used += size_t{slot.id != no_row};
  }
  for (const Slot& slot : std::span{old}.first(used)) find_or_add(slot.hash, slot.id, [](uint32_t) { return false; });
}

KeyTable::KeyTable(std::vector<Equality> columns)
    : columns_{std::move(columns)}, width_{columns_.size() + (columns_.size() + 7) / 8} {}

Rows KeyTable::insert(const Chunk& keys, Rows& ids) {
  Rows added;
  look_up(keys, ids, &added);
  return added;
}

void KeyTable::find(const Chunk& keys, Rows& ids) { look_up(keys, ids, nullptr); }

size_t KeyTable::memory_bytes() const {
  return tuples_.capacity() * sizeof(uint64_t) + array_.size() * sizeof(uint32_t) + index_.memory_bytes() +
         texts_.memory_bytes() + text_index_.memory_bytes();
}

void KeyTable::look_up(const Chunk& keys, Rows& ids, Rows* added) {
  DDB_ASSERT(keys.columns.size() == columns_.size());
  if (keys.size == 0 || (size_ == 0 && added == nullptr)) return ids.assign(keys.size, no_row);
  ids.clear();
  ids.resize(keys.size);
  if (columns_.empty()) {
    if (std::exchange(size_, 1) == 0) added->push_back(0);
    return;
  }
  Rows samples = sample_few_keys(keys, ids), sample_ids;
  if (samples.empty()) samples = sample_runs(keys, ids);
  if (samples.empty()) return look_up_each(keys, ids, added);
  look_up_each(gather(keys, samples), sample_ids, added);
  Rows id_of_number(keys.size);
  for (size_t i = 0; i < samples.size(); ++i) id_of_number[ids[samples[i]]] = sample_ids[i];
  for (uint32_t& id : ids) id = id_of_number[id];
  if (added != nullptr)
    for (uint32_t& row : *added) row = samples[row];
}

void KeyTable::look_up_each(const Chunk& keys, Rows& ids, Rows* added) {
  std::vector<KeyWords> words;
  const InternTexts to_ids = [&](std::span<const BytesView> texts, std::span<uint64_t> hashes) {
    intern(texts, hashes, added != nullptr);
  };
  for (size_t i = 0; i < columns_.size(); ++i) words.push_back(key_words(keys.columns[i], columns_[i], to_ids));
  if (added != nullptr && words.size() == 1) choose_layout(words[0], keys.size);
  ids.resize(keys.size);
  if (!array_.empty()) look_up_in_array(words[0], ids, added);
  else if (width_ == 2) look_up_in_index<2>(words, ids, added);
  else if (width_ == 3) look_up_in_index<3>(words, ids, added);
  else look_up_in_index<0>(words, ids, added);
}

void KeyTable::look_up_in_array(const KeyWords& keys, Rows& ids, Rows* added) {
  const int tag = std::countr_zero(tags_);
  const uint64_t null_entry = array_.size() - 1;
  const auto entry = [&](uint32_t row) -> uint32_t* {
    const uint64_t at = static_cast<uint64_t>(keys.words[row]) - base_;
    if (keys.tag(row) == tag && at < null_entry) return &array_[at];
    return keys.tag(row) == 0 ? &array_[null_entry] : nullptr;
  };
  uint32_t highest = 0;
  for (uint32_t row = 0; row < ids.size(); ++row) {
    const uint32_t* const id = entry(row);
    ids[row] = id != nullptr ? *id : no_row;
    highest = std::max(highest, ids[row]);
  }
  if (added == nullptr || highest != no_row) return;
  for (uint32_t row = 0; row < ids.size(); ++row) {
    if (ids[row] != no_row) continue;
    uint32_t& id = *entry(row);
    if (id == no_row) {
      id = size_++;
      tuples_.push_back(static_cast<uint64_t>(keys.words[row]));
      tuples_.push_back(keys.tag(row));
      added->push_back(row);
    }
    ids[row] = id;
  }
}

/// A `known_width` other than 0 lets the compiler unroll the loops over a tuple.
template <size_t known_width>
void KeyTable::look_up_in_index(std::span<const KeyWords> keys, Rows& ids, Rows* added) {
  const size_t count = ids.size(), width = known_width != 0 ? known_width : width_;
  std::vector<uint64_t> tuples(count * width);
  for (size_t i = 0; i < keys.size(); ++i) {
    for (uint32_t row = 0; row < count; ++row) {
      tuples[row * width + i] = static_cast<uint64_t>(keys[i].words[row]);
      tuples[row * width + keys.size() + i / 8] |= uint64_t{keys[i].tag(row)} << (i % 8 * 8);
    }
  }
  std::vector<uint32_t> hashes(count + slot_prefetch_distance);
  for (size_t row = 0; row < count; ++row) hashes[row] = hash_tuple(&tuples[row * width], width);

  if (added != nullptr) index_.reserve(size_ + count);
  for (size_t row = 0; row < count; ++row) {
    index_.prefetch(hashes[row + slot_prefetch_distance]);
    const uint64_t* const tuple = &tuples[row * width];
    ids[row] = index_.find_or_add(hashes[row], added != nullptr ? size_ : no_row, [&](uint32_t id) {
      uint64_t difference = 0;
      for (size_t i = 0; i < width; ++i) difference |= tuple[i] ^ tuples_[id * width + i];
      return difference == 0;
    });
    if (ids[row] != size_) continue;
    ++size_;
    for (size_t i = 0; i < width; ++i) tuples_.push_back(tuple[i]);
    added->push_back(static_cast<uint32_t>(row));
  }
}

/// An unknown text that it does not add gets no_row, which no tuple has.
/// Slot, offset and bytes are three cache misses in a row. Each has a loop of its own, in which those of many texts overlap.
void KeyTable::intern(std::span<const BytesView> texts, std::span<uint64_t> words, bool adds) {
  text_index_.reserve(texts_.size() + (adds ? texts.size() : 0));
  Rows likely(texts.size());
  for (size_t i = 0; i < texts.size(); ++i) {
    text_index_.prefetch(static_cast<uint32_t>(words[std::min(i + slot_prefetch_distance, texts.size() - 1)]));
    likely[i] = text_index_.find_or_add(static_cast<uint32_t>(words[i]), no_row, [](uint32_t) { return true; });
  }
  for (const uint32_t id : likely) {
    const BytesView known = id != no_row ? texts_.bytes(id) : BytesView{};
    prefetch_memory(known.data());
    prefetch_memory(known.data() + known.size());
  }
  for (size_t i = 0; i < texts.size(); ++i) {
    const auto is_text_of = [&](uint32_t id) { return texts_.bytes(id) == texts[i]; };
    const bool is_settled = likely[i] != no_row ? is_text_of(likely[i]) : !adds;
    words[i] = is_settled ? likely[i]
                          : text_index_.find_or_add(static_cast<uint32_t>(words[i]), adds ? texts_.size() : no_row, is_text_of);
    if (words[i] == texts_.size()) texts_.add(Cell::of_text(texts[i]));
  }
}

/// Afterwards the array covers these keys, or is empty. Its margins make it grow geometrically, which bounds the rebuilding.
void KeyTable::choose_layout(const KeyWords& keys, uint32_t count) {
  int64_t low = low_, high = high_;
  uint64_t tags = tags_;
  for (uint32_t row = 0; row < count; ++row) {
    if (keys.tag(row) == 0) continue;
    tags |= uint64_t{1} << keys.tag(row);
    low = std::min(low, keys.words[row]);
    high = std::max(high, keys.words[row]);
  }
  low_ = low, high_ = high, tags_ = tags;
  const uint64_t span = static_cast<uint64_t>(high) - static_cast<uint64_t>(low), start = static_cast<uint64_t>(low) - base_;
  if (std::has_single_bit(tags) && start < array_.size() && span < array_.size() - 1 - start) return;

  if (std::has_single_bit(tags) && span < key_array_base + key_array_spread * (uint64_t{size_} + count)) {
    const uint64_t margin = span / 2 + 16;
    index_ = {};
    base_ = static_cast<uint64_t>(low) - margin;
    array_.assign(span + 2 * margin, no_row);
    for (uint32_t id = 0; id < size_; ++id)
      (tuples_[id * width_ + 1] == 0 ? array_.back() : array_[tuples_[id * width_] - base_]) = id;
  } else if (!array_.empty()) {
    array_ = Rows{};
    index_.reserve(size_);
    for (uint32_t id = 0; id < size_; ++id)
      index_.find_or_add(hash_tuple(&tuples_[id * width_], width_), id, [](uint32_t) { return false; });
  }
}

}  // namespace ddb::batch
