#include "batch/key_words.hpp"

#include <bit>
#include <cmath>
#include <cstring>
#include <utility>

#include "codec/decimal_order.hpp"

namespace ddb::batch {

namespace {

constexpr uint8_t decimal_tag(int scale) { return static_cast<uint8_t>(32 + scale); }

/// Returns the same text for all that are equal by the collation. It may point into `storage`.
BytesView folded_key(BytesView text, codec::Collation collation, Bytes& storage) {
  switch (collation) {
    case codec::Collation::rtrim: return text.substr(0, text.find_last_not_of(' ') + 1);
    case codec::Collation::nocase:
      storage.assign(text.size(), '\0');  // after a NUL, SQLite compares only the lengths
      for (size_t i = 0; i < text.size() && text[i] != '\0'; ++i)
        storage[i] = text[i] >= 'A' && text[i] <= 'Z' ? static_cast<char>(text[i] - 'A' + 'a') : text[i];
      return storage;
    case codec::Collation::decimal:
      storage.clear();
      codec::append_decimal_order(storage, text);
      storage = codec::decimal_of_order(storage).value_or(storage);
      return storage;
    default: return text;
  }
}

/// Returns the same cell for all that are equal.
Cell canonical_key(Cell cell, Equality equality, Bytes& storage) {
  if (cell.type == Type::text) return Cell::of_text(folded_key(cell.bytes, equality.collation, storage)).parsed();
  if (cell.type == Type::real && !equality.separates_reals) {
    const double real = cell.real();
    if (real >= -0x1p63 && real < 0x1p63 && real == std::trunc(real)) return Cell::of_integer(static_cast<int64_t>(real));
  }
  if (cell.type == Type::decimal && equality.collation == codec::Collation::decimal)
    for (; cell.scale > 0 && cell.number % 10 == 0; --cell.scale) cell.number /= 10;
  return cell;
}

KeyWords words_of_integers(const Vector& values, uint8_t tag) {
  KeyWords out{.words = values.integers, .common_tag = tag};
  if (!values.nulls) return out;
  int64_t* const words = allocate(out.words, values.size);
  uint8_t* const tags = allocate(out.tags, values.size);
  const uint8_t* const nulls = values.nulls.get();
  const int64_t* const integers = values.integers.get();
  for (size_t row = 0, size = values.size; row < size; ++row) {
    const int64_t mask = nulls[row] - 1;
    words[row] = integers[row] & mask;
    tags[row] = static_cast<uint8_t>(tag & mask);
  }
  return out;
}

}  // namespace

KeyWords key_words(const Vector& values, Equality equality, const std::function<int64_t(BytesView)>& word_of) {
  if (values.type == Type::integer || is_moment(values.type)) return words_of_integers(values, std::to_underlying(values.type));
  if (values.type == Type::decimal && !values.scales && (values.scale == 0 || equality.collation != codec::Collation::decimal))
    return words_of_integers(values, decimal_tag(values.scale));

  KeyWords out;
  int64_t* const words = allocate(out.words, values.size);
  uint8_t* const tags = allocate(out.tags, values.size);
  const bool repeats_codes = values.dictionary && values.dictionary->size() / 4 < values.size;
  Rows first_with_code(repeats_codes ? values.dictionary->size() : 0, no_row);
  Bytes storage;
  for (uint32_t row = 0; row < values.size; ++row) {
    if (repeats_codes && !values.is_null(row)) {
      uint32_t& first = first_with_code[values.codes[row]];
      if (first != no_row) {
        words[row] = words[first];
        tags[row] = tags[first];
        continue;
      }
      first = row;
    }
    const Cell cell = canonical_key(values.cell(row), equality, storage);
    words[row] = cell.type == Type::text || cell.type == Type::blob ? word_of(cell.bytes) : cell.number;
    tags[row] = cell.type == Type::decimal ? decimal_tag(cell.scale) : std::to_underlying(cell.type);
  }
  return out;
}

uint64_t hash_bytes(BytesView bytes) {
  uint64_t hash = bytes.size();
  for (uint64_t word = 0; bytes.size() >= sizeof word; bytes.remove_prefix(sizeof word)) {
    std::memcpy(&word, bytes.data(), sizeof word);
    hash = hash_word(hash + (std::endian::native == std::endian::little ? word : std::byteswap(word)));
  }
  for (const char byte : bytes) hash = std::rotl(hash, 8) ^ static_cast<uint8_t>(byte);
  return hash_word(hash);
}

}  // namespace ddb::batch
