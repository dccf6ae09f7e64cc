#include "batch/key_words.hpp"

#include <bit>
#include <cmath>
#include <cstring>
#include <deque>
#include <utility>
#include <vector>

#include "codec/decimal_order.hpp"

namespace ddb::batch {

namespace {

constexpr uint8_t decimal_tag(int scale) { return static_cast<uint8_t>(32 + scale); }
constexpr bool is_tag_of_bytes(uint8_t tag) { return Type{tag} == Type::text || Type{tag} == Type::blob; }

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

KeyWords words_of_cells(const Vector& values, Equality equality, const InternTexts& intern) {
  KeyWords out;
  int64_t* const words = allocate(out.words, values.size);
  uint8_t* const tags = allocate(out.tags, values.size);
  const bool has_plain_texts = values.type == Type::text && equality.collation == codec::Collation::binary;
  std::vector<BytesView> texts;
  texts.reserve(values.size);
  std::deque<Bytes> folded(1);
  for (uint32_t row = 0; row < values.size; ++row) {
    const BytesView plain = has_plain_texts && !values.is_null(row) ? values.dictionary->bytes(values.codes[row]) : BytesView{};
    if (plain.size() > sizeof(TextBuffer) || (!plain.empty() && plain.front() > '9')) {  // it cannot be parsed
      tags[row] = std::to_underlying(Type::text);
      texts.push_back(plain);
      continue;
    }
    if (!folded.back().empty()) folded.emplace_back();
    const Cell cell = canonical_key(values.cell(row), equality, folded.back());
    words[row] = cell.number;
    tags[row] = cell.type == Type::decimal ? decimal_tag(cell.scale) : std::to_underlying(cell.type);
    if (is_tag_of_bytes(tags[row])) texts.push_back(cell.bytes);
  }
  if (texts.empty()) return out;
  std::vector<uint64_t> text_words(texts.size());
  for (size_t i = 0; i < texts.size(); ++i) text_words[i] = hash_bytes(texts[i]);
  if (intern) intern(texts, text_words);
  for (size_t row = 0, next = 0; row < values.size; ++row)
    if (is_tag_of_bytes(tags[row])) words[row] = static_cast<int64_t>(text_words[next++]);
  return out;
}

}  // namespace

KeyWords key_words(const Vector& values, Equality equality, const InternTexts& intern) {
  if (values.type == Type::integer || is_moment(values.type)) return words_of_integers(values, std::to_underlying(values.type));
  if (values.type == Type::decimal && !values.scales && (values.scale == 0 || equality.collation != codec::Collation::decimal))
    return words_of_integers(values, decimal_tag(values.scale));
  if (!values.dictionary || values.dictionary->size() >= values.size) return words_of_cells(values, equality, intern);

  const Repeats repeats = find_repeats(values);
  const KeyWords each = words_of_cells(gather(values, repeats.firsts), equality, intern);
  const uint32_t* const places = repeats.places.data();
  return {make_array<int64_t>(values.size, [places, words = each.words.get()](size_t row) { return words[places[row]]; }),
          make_array<uint8_t>(values.size, [places, tags = each.tags.get()](size_t row) { return tags[places[row]]; })};
}

uint64_t hash_bytes(BytesView bytes) {
  constexpr size_t word_bytes = sizeof(uint64_t);
  const auto word_at = [&](size_t at) {
    uint64_t word = 0;
    std::memcpy(&word, bytes.data() + at, word_bytes);
    return std::endian::native == std::endian::little ? word : std::byteswap(word);
  };
  uint64_t hash = bytes.size();
  if (bytes.size() < word_bytes) {
    for (const char byte : bytes) hash = hash << 8 | static_cast<uint8_t>(byte);
    return hash_word(hash);
  }
  for (size_t at = 0; at + word_bytes < bytes.size(); at += word_bytes)
    hash = std::rotl((hash + word_at(at)) * 0x9e3779b97f4a7c15, 29);
  return hash_word(hash + word_at(bytes.size() - word_bytes));
}

}  // namespace ddb::batch
