#include "batch/vector.hpp"

#include <algorithm>
#include <cstring>
#include <numeric>

#include "base/assert.hpp"
#include "batch/calendar.hpp"
#include "batch/vector_builder.hpp"

namespace ddb::batch {

namespace {

template <class T>
Array<T> filled_array(size_t count, T item) {
  return make_array<T>(count, [item](size_t) { return item; });
}

template <class T>
Array<T> gather_items(const Array<T>& array, RowSpan rows) {
  if (!array) return nullptr;
  return make_array<T>(rows.size(), [items = array.get(), rows](size_t i) { return items[rows[i]]; });
}

/// Joins one array of all parts, unless none has it. A part without it contributes `absent`.
template <class T>
void concatenate_items(std::span<const Vector> parts, Array<T> Vector::* array, T absent, Vector& out) {
  if (std::ranges::none_of(parts, [&](const Vector& part) { return part.*array != nullptr; })) return;
  T* at = allocate(out.*array, out.size);
  for (const Vector& part : parts)
    at = part.*array ? std::copy_n((part.*array).get(), part.size, at) : std::fill_n(at, part.size, absent);
}

/// nullopt: the parts have dictionaries, or no common type and scale.
std::optional<Vector> concatenate_arrays(std::span<const Vector> parts) {
  Vector out{.low = INT64_MAX, .high = INT64_MIN};
  for (const Vector& part : parts) {
    out.type = std::max(out.type, part.type);
    out.scale = std::max(out.scale, part.scale);
    out.size += part.size;
  }
  if (out.type >= Type::text) return std::nullopt;
  std::vector<Vector> aligned;
  for (const Vector& part : parts) {
    if (part.type == Type::null) {
      aligned.push_back(part);
      continue;
    }
    auto same = out.type == Type::fixed || out.type == Type::decimal ? rescale(part, out.scale) : part;
    if (!same || same->type != out.type) return std::nullopt;
    out.low = std::min(out.low, same->low);
    out.high = std::max(out.high, same->high);
    aligned.push_back(*std::move(same));
  }
  concatenate_items<uint8_t>(aligned, &Vector::nulls, 0, out);
  concatenate_items<int64_t>(aligned, &Vector::integers, 0, out);
  concatenate_items<uint8_t>(aligned, &Vector::scales, out.scale, out);
  concatenate_items<double>(aligned, &Vector::reals, 0, out);
  return out;
}

/// The items of rows that are not NULL are from `base` to below `base + count`.
template <class T>
Repeats find_repeated_items(const Vector& vector, const T* items, uint64_t base, size_t count) {
  Repeats out{.places = Rows(vector.size)};
  Rows seen(count + 1, no_row);
  const uint8_t* const nulls = vector.nulls.get();
  uint32_t* const places = out.places.data();
  for (size_t row = 0, size = vector.size; row < size; ++row) {
    uint32_t& place = seen[nulls != nullptr && nulls[row] != 0 ? count : items[row] - base];
    if (place == no_row) {
      place = static_cast<uint32_t>(out.firsts.size());
      out.firsts.push_back(static_cast<uint32_t>(row));
    }
    places[row] = place;
  }
  return out;
}

}  // namespace

Rows all_rows(uint32_t count) {
  Rows rows(count);
  std::iota(rows.begin(), rows.end(), 0U);
  return rows;
}

[[gnu::flatten]] uint32_t Dictionary::add(const Cell& cell) {
  DDB_ASSERT(!cell.is_null());
  TextBuffer buffer;
  bytes_.append(is_number(cell.type) ? BytesView{reinterpret_cast<const char*>(&cell.number), sizeof cell.number}
                                     : cell.text(buffer));
  offsets_.push_back(bytes_.size());
  types_.push_back(is_text(cell.type) ? Type::text : cell.type);
  is_ascii_ = false;
  return size() - 1;
}

void Dictionary::seal() {
  bytes_.shrink_to_fit();
  offsets_.shrink_to_fit();
  types_.shrink_to_fit();
  is_ascii_ = batch::is_ascii(bytes_);
}

Cell Dictionary::cell(uint32_t code) const {
  if (!is_number(types_[code])) return {types_[code], 0, 0, bytes(code)};
  int64_t number = 0;
  std::memcpy(&number, bytes_.data() + offsets_[code], sizeof number);
  return {types_[code], 0, number};
}

size_t Dictionary::memory_bytes() const {
  return sizeof *this + bytes_.capacity() + offsets_.capacity() * sizeof(size_t) + types_.capacity();
}

Vector Vector::repeat(const Cell& cell, uint32_t count) {
  const Cell item = cell.parsed();
  Vector out{.type = item.type == Type::blob ? Type::mixed : item.type, .scale = item.scale, .size = count};
  if (item.is_null()) {
    out.nulls = filled_array<uint8_t>(count, 1);
  } else if (item.type == Type::real) {
    out.reals = filled_array(count, item.real());
  } else if (item.type < Type::text) {
    out.integers = filled_array(count, item.number);
    out.low = out.high = item.number;
  } else {
    auto entries = std::make_shared<Dictionary>();
    out.codes = filled_array(count, entries->add(item));
    entries->seal();
    out.dictionary = std::move(entries);
  }
  return out;
}

Cell Vector::cell(uint32_t row) const {
  if (is_null(row)) return {};
  if (type >= Type::text) return dictionary->cell(codes[row]);
  if (type == Type::real) return Cell::of_real(reals[row]);
  if (scales && scales[row] != scale) return {type, scales[row], integers[row] / powers_of_ten[scale - scales[row]]};
  return type == Type::fixed ? decode(integers[row]) : Cell{type, scale, integers[row]};
}

codec::Value Vector::value(uint32_t row) const {
  TextBuffer buffer;
  return codec::to_owned(cell(row).view(buffer));
}

Cell Vector::decode(int64_t number) const {
  if (type != Type::fixed) return {type, scale, type == Type::date ? start_of_day(number) : number};
  const double real = static_cast<double>(number) / static_cast<double>(powers_of_ten[scale]);
  const auto whole = static_cast<int64_t>(real);
  return static_cast<double>(whole) == real ? Cell::of_integer(whole) : Cell::of_real(real);
}

size_t Vector::memory_bytes() const {
  const size_t row_bytes =
      (nulls ? 1 : 0) + (scales ? 1 : 0) + (codes ? sizeof(uint32_t) : 0) + (integers || reals ? sizeof(int64_t) : 0);
  return sizeof *this + size * row_bytes + (dictionary ? dictionary->memory_bytes() : 0);
}

void Vector::find_bounds() {
  if (!integers) return;
  int64_t least = INT64_MAX, most = INT64_MIN;
  for (uint32_t row = 0; row < size; ++row) {
    if (is_null(row)) continue;
    least = std::min(least, integers[row]);
    most = std::max(most, integers[row]);
  }
  low = least <= most ? least : 0;
  high = least <= most ? most : 0;
}

size_t Chunk::memory_bytes() const {
  size_t bytes = sizeof *this;
  for (const Vector& column : columns) bytes += column.memory_bytes();
  return bytes;
}

Vector gather(const Vector& vector, RowSpan rows) {
  return {.type = vector.type,
          .scale = vector.scale,
          .size = static_cast<uint32_t>(rows.size()),
          .low = vector.low,
          .high = vector.high,
          .nulls = gather_items(vector.nulls, rows),
          .integers = gather_items(vector.integers, rows),
          .scales = gather_items(vector.scales, rows),
          .reals = gather_items(vector.reals, rows),
          .codes = gather_items(vector.codes, rows),
          .dictionary = vector.dictionary};
}

Chunk gather(const Chunk& chunk, RowSpan rows) {
  Chunk out{.size = static_cast<uint32_t>(rows.size())};
  out.columns.reserve(chunk.columns.size());
  for (const Vector& column : chunk.columns) out.columns.push_back(gather(column, rows));
  return out;
}

Vector gather_or_null(const Vector& vector, RowSpan rows) {
  if (vector.size == 0) return Vector::repeat({}, static_cast<uint32_t>(rows.size()));
  if (std::ranges::find(rows, no_row) == rows.end()) return gather(vector, rows);
  const auto present = make_array<uint32_t>(rows.size(), [rows](size_t i) { return rows[i] == no_row ? 0 : rows[i]; });
  Vector out = gather(vector, {present.get(), rows.size()});
  out.nulls = make_array<uint8_t>(rows.size(), [rows, nulls = out.nulls.get()](size_t i) {
    return (rows[i] == no_row) | (nulls != nullptr && nulls[i] != 0);
  });
  return out;
}

Vector concatenate(std::span<const Vector> parts) {
  if (auto joined = concatenate_arrays(parts)) return *std::move(joined);
  VectorBuilder values;
  Rows places;
  for (const Vector& part : parts) {
    Repeats repeats = find_repeats(part);
    for (const uint32_t base = values.size(); uint32_t& place : repeats.places) place += base;
    places.insert(places.end(), repeats.places.begin(), repeats.places.end());
    for (const uint32_t row : repeats.firsts) values.add(part.cell(row));
  }
  return gather(values.finish(), places);
}

Repeats find_repeats(const Vector& vector) {
  constexpr size_t slots_per_row_max = 16;  // clearing them costs less than one row's value
  if (vector.codes && vector.dictionary->size() <= slots_per_row_max * vector.size)
    return find_repeated_items(vector, vector.codes.get(), 0, vector.dictionary->size());
  const uint64_t width = static_cast<uint64_t>(vector.high) - vector.low;
  if (vector.integers && !vector.scales && width < vector.size)
    return find_repeated_items(vector, vector.integers.get(), vector.low, width + 1);
  return {all_rows(vector.size), all_rows(vector.size)};
}

std::optional<Vector> rescale(const Vector& vector, int scale) {
  const bool is_decimal = vector.type == Type::decimal;
  if ((!is_decimal && vector.type != Type::integer && vector.type != Type::fixed) || scale < vector.scale || scale > scale_max)
    return std::nullopt;
  const int64_t factor = powers_of_ten[scale - vector.scale];
  Vector out = vector;
  if (__builtin_mul_overflow(vector.low, factor, &out.low) || __builtin_mul_overflow(vector.high, factor, &out.high))
    return std::nullopt;
  if (!is_decimal && (out.low < -fixed_units_max || out.high > fixed_units_max)) return std::nullopt;
  out.type = is_decimal ? Type::decimal : Type::fixed;
  out.scale = static_cast<uint8_t>(scale);
  if (factor == 1) return out;
  out.integers = make_array<int64_t>(
      out.size, [units = vector.integers.get(), factor](size_t i) { return static_cast<uint64_t>(units[i]) * factor; });
  if (is_decimal && !out.scales) out.scales = filled_array(out.size, vector.scale);
  return out;
}

std::optional<Vector> to_reals(const Vector& vector) {
  if (vector.type == Type::real) return vector;
  Vector out{.type = Type::real, .size = vector.size, .nulls = vector.nulls};
  if (is_number(vector.type)) {
    const auto one = static_cast<double>(powers_of_ten[vector.scale]);
    out.reals = make_array<double>(
        out.size, [units = vector.integers.get(), one](size_t i) { return static_cast<double>(units[i]) / one; });
    return out;
  }
  double* const reals = allocate(out.reals, out.size);
  for (uint32_t row = 0; row < out.size; ++row) {
    const Cell cell = vector.cell(row);
    if (!cell.is_null() && !is_number(cell.type)) return std::nullopt;
    reals[row] = cell.real();
  }
  return out;
}

std::optional<Vector> to_decimals(const Vector& vector) {
  if (vector.type == Type::decimal || vector.type == Type::integer || vector.type == Type::fixed) {
    Vector out = vector;
    out.type = Type::decimal;
    if (vector.type != Type::fixed) return out;
    out.scales = make_array<uint8_t>(out.size, [units = vector.integers.get(), scale = vector.scale](size_t i) {
      int shown = scale;
      for (int64_t rest = units[i]; shown > 0 && rest % 10 == 0; rest /= 10) --shown;
      return shown;
    });
    return out;
  }
  if (vector.size == 0) return Vector::repeat({Type::decimal}, 0);
  VectorBuilder decimals;
  for (uint32_t row = 0; row < vector.size; ++row) {
    const auto decimal = vector.is_null(row) ? Cell{Type::decimal} : vector.cell(row).to_decimal();
    if (!decimal) return std::nullopt;
    decimals.add(*decimal);
  }
  Vector out = decimals.finish();
  if (out.type != Type::decimal) return std::nullopt;
  out.nulls = vector.nulls;
  return out;
}

}  // namespace ddb::batch
