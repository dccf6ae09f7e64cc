#include "batch/page.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "base/assert.hpp"
#include "batch/calendar.hpp"
#include "codec/archive.hpp"
#include "codec/row.hpp"

namespace ddb::batch {

namespace {

/// On the wire: append fields only.
struct PageColumn {
  Type type = Type::null;
  uint8_t scale = 0;
  int64_t base = 0;
  Bytes words{};    // each row's integer, day, code or bits of a real, less `base`: 0, 1, 2, 4 or 8 bytes, little-endian
  Bytes nulls{};    // a byte for each row, or empty
  Bytes scales{};   // likewise
  Bytes entries{};  // the dictionary, by codec::encode_row(0, ...)

  static constexpr auto fields() {
    return FieldList<&PageColumn::type, &PageColumn::scale, &PageColumn::base, &PageColumn::words, &PageColumn::nulls,
                     &PageColumn::scales, &PageColumn::entries>{};
  }
};

struct PageContents {
  uint32_t rows = 0;
  std::vector<PageColumn> columns{};

  static constexpr auto fields() { return FieldList<&PageContents::rows, &PageContents::columns>{}; }
};

template <class Word>
Word little_endian(Word word) {
  return std::endian::native == std::endian::little ? word : std::byteswap(word);
}

template <class Word>
Bytes narrow_words(const int64_t* numbers, size_t count, uint64_t base) {
  Bytes bytes(count * sizeof(Word), '\0');
  char* const out = bytes.data();
  for (size_t i = 0; i < count; ++i) {
    const Word word = little_endian(static_cast<Word>(numbers[i] - base));
    std::memcpy(out + i * sizeof word, &word, sizeof word);
  }
  return bytes;
}

template <class Word>
Array<int64_t> widen_words(const char* bytes, size_t count, uint64_t base) {
  return make_array<int64_t>(count, [=](size_t i) {
    Word word = 0;
    std::memcpy(&word, bytes + i * sizeof word, sizeof word);
    return base + little_endian(word);
  });
}

void put_words(PageColumn& out, const Array<int64_t>& numbers, size_t count, int64_t low, int64_t high) {
  const uint64_t width = static_cast<uint64_t>(high) - low;
  out.base = low;
  if (width > UINT32_MAX) out.words = narrow_words<uint64_t>(numbers.get(), count, low);
  else if (width > UINT16_MAX) out.words = narrow_words<uint32_t>(numbers.get(), count, low);
  else if (width > UINT8_MAX) out.words = narrow_words<uint16_t>(numbers.get(), count, low);
  else if (width > 0) out.words = narrow_words<uint8_t>(numbers.get(), count, low);
}

/// nullptr: they have no valid length.
Array<int64_t> take_words(const PageColumn& column, size_t count) {
  const Bytes& words = column.words;
  if (words.empty()) return Vector::repeat(Cell::of_integer(column.base), count).integers;
  if (words.size() == count) return widen_words<uint8_t>(words.data(), count, column.base);
  if (words.size() == 2 * count) return widen_words<uint16_t>(words.data(), count, column.base);
  if (words.size() == 4 * count) return widen_words<uint32_t>(words.data(), count, column.base);
  return words.size() == 8 * count ? widen_words<uint64_t>(words.data(), count, column.base) : nullptr;
}

void put_entries(PageColumn& out, const Vector& vector) {
  const Repeats repeats = find_repeats(vector);
  std::vector<codec::ValueView> entries;
  entries.reserve(repeats.firsts.size());
  TextBuffer unused;
  for (const uint32_t row : repeats.firsts)
    entries.push_back((vector.is_null(row) ? Cell::of_text("") : vector.cell(row)).view(unused));
  out.entries = codec::encode_row(0, entries);
  put_words(out, make_array<int64_t>(vector.size, [&](size_t i) { return repeats.places[i]; }), vector.size, 0,
            std::ssize(entries) - 1);
}

PageColumn encode_column(const Vector& vector) {
  const size_t size = vector.size;
  if (size == 0 || vector.type == Type::null) return {};
  PageColumn out{.type = vector.type, .scale = vector.scale};
  if (vector.nulls) out.nulls.assign(reinterpret_cast<const char*>(vector.nulls.get()), size);
  if (vector.scales) out.scales.assign(reinterpret_cast<const char*>(vector.scales.get()), size);
  if (vector.type >= Type::text) {
    put_entries(out, vector);
  } else if (vector.type == Type::real) {
    put_words(out, make_array<int64_t>(size, [&](size_t i) { return std::bit_cast<int64_t>(vector.reals[i]); }), size, INT64_MIN,
              INT64_MAX);
  } else if (vector.type == Type::date) {
    const auto days = make_array<int64_t>(size, [&](size_t i) { return vector.integers[i] / day_microseconds; });
    put_words(out, days, size, vector.low / day_microseconds, vector.high / day_microseconds);
  } else {
    put_words(out, vector.integers, size, vector.low, vector.high);
  }
  return out;
}

// The functions below fill in a vector, and return false if it would break an invariant.

bool take_entries(const PageColumn& column, const int64_t* codes, Vector& out) {
  codec::RowReader reader;
  if (!reader.open(column.entries)) return false;
  auto dictionary = std::make_shared<Dictionary>();
  codec::ValueView value;
  for (uint32_t code = 0; code < reader.cells(); ++code) {
    const Cell cell = reader.read(code, value) ? Cell::of(value) : Cell{};
    if (cell.is_null() || (out.type == Type::text && cell.type != Type::text)) return false;
    dictionary->add(cell);
  }
  dictionary->seal();
  out.dictionary = std::move(dictionary);
  out.codes = make_array<uint32_t>(out.size, [codes](size_t i) { return codes[i]; });
  return std::all_of(codes, codes + out.size, [&](uint64_t code) { return code < reader.cells(); });
}

bool take_reals(const int64_t* bits, Vector& out) {
  out.reals = make_array<double>(out.size, [bits](size_t i) { return std::bit_cast<double>(bits[i]); });
  for (uint32_t row = 0; row < out.size; ++row)
    if (std::isnan(out.reals[row]) && !out.is_null(row)) return false;
  return true;
}

bool take_scales(BytesView scales, Vector& out) {
  if (scales.size() != out.size) return scales.empty();
  out.scales = make_array<uint8_t>(out.size, [scales](size_t i) { return scales[i]; });
  for (uint32_t row = 0; row < out.size; ++row) {
    const int hidden = out.is_null(row) ? 0 : out.scale - out.scales[row];
    if (hidden < 0 || (hidden > 0 && out.integers[row] % powers_of_ten[hidden] != 0)) return false;
  }
  return true;
}

bool take_integers(const PageColumn& column, const Array<int64_t>& words, Vector& out) {
  out.integers = words;
  out.find_bounds();
  if (out.type == Type::decimal) return take_scales(column.scales, out);
  if (out.type == Type::fixed) return out.low >= -fixed_units_max && out.high <= fixed_units_max;
  if (out.type == Type::date) {
    if (out.low < moment_min / day_microseconds || out.high > moment_max / day_microseconds) return false;
    out.integers = make_array<int64_t>(
        out.size, [days = words.get()](size_t i) { return static_cast<uint64_t>(days[i]) * day_microseconds; });
    out.low *= day_microseconds;
    out.high *= day_microseconds;
  }
  return out.type == Type::integer || (is_in_calendar(out.low) && is_in_calendar(out.high));
}

bool decode_column(const PageColumn& column, uint32_t size, Vector& out) {
  if (column.type == Type::null) {
    out = Vector::repeat({}, size);
    return true;
  }
  const auto words = take_words(column, size);
  const bool has_scale = column.type == Type::fixed || column.type == Type::decimal;
  if (!words || column.scale > (has_scale ? scale_max : 0) || (!column.nulls.empty() && column.nulls.size() != size))
    return false;
  out = {.type = column.type, .scale = column.scale, .size = size};
  if (!column.nulls.empty())
    out.nulls = make_array<uint8_t>(size, [flags = column.nulls.data()](size_t i) { return flags[i] != 0; });
  if (out.type == Type::text || out.type == Type::mixed) return take_entries(column, words.get(), out);
  if (out.type == Type::real) return take_reals(words.get(), out);
  return out.type < Type::text && take_integers(column, words, out);
}

bool fits_page(size_t rows, size_t columns) {
  return rows <= page_rows_max && columns <= page_columns_max && rows * columns <= page_cells_max;
}

}  // namespace

Bytes encode_page(const Chunk& chunk) {
  DDB_ASSERT(fits_page(chunk.size, chunk.columns.size()));
  PageContents contents{.rows = chunk.size};
  for (const Vector& column : chunk.columns) {
    DDB_ASSERT(column.size == chunk.size);
    contents.columns.push_back(encode_column(column));
  }
  return codec::encode(contents);
}

Result<Chunk> decode_page(BytesView page) {
  const auto damaged = [] { return fail(Code::bad_data, "a page of columns is damaged"); };
  const auto contents = codec::decode<PageContents>(page);
  if (!contents || !fits_page(contents->rows, contents->columns.size())) return damaged();
  Chunk chunk{.size = contents->rows};
  for (const PageColumn& column : contents->columns)
    if (!decode_column(column, chunk.size, chunk.columns.emplace_back())) return damaged();
  return chunk;
}

}  // namespace ddb::batch
