// Values in a form in which SQL's equality is the equality of bits, whatever their vectors' encodings.
#pragma once

#include <cstdint>
#include <functional>
#include <span>

#include "base/field_list.hpp"
#include "batch/vector.hpp"

namespace ddb::batch {

/// Says which values of a key are the same. No affinity is applied: 1 equals 1.0, but never '1'.
struct Equality {
  codec::Collation collation = codec::Collation::binary;  // up to decimal
  bool separates_reals = false;                           // 1 differs from 1.0, and 0.0 from -0.0, as for a function's arguments

  bool operator==(const Equality&) const = default;
  static constexpr auto fields() { return FieldList<&Equality::collation, &Equality::separates_reals>{}; }
};

/// Two values are equal if both their tags and their words are. A tag is a Type, or stands for a decimal's scale. NULL has two zeros.
struct KeyWords {
  Array<int64_t> words{};
  Array<uint8_t> tags{};  // nullptr: all rows have `common_tag`
  uint8_t common_tag = 0;

  uint8_t tag(uint32_t row) const { return tags ? tags[row] : common_tag; }
};

/// Replaces the hash of each blob, or text that the collation has folded, by another word. It gets all at once, so that it can prefetch.
using InternTexts = std::function<void(std::span<const BytesView> texts, std::span<uint64_t> words)>;

/// Without `intern` the word of a text is its hash, so different texts may look equal.
KeyWords key_words(const Vector& values, Equality equality, const InternTexts& intern = {});

/// Key filters carry these hashes, of tags and words, between programs: never change any of them.
constexpr uint64_t hash_word(uint64_t word) {
  word = (word ^ word >> 32) * 0x9e3779b97f4a7c15;
  word = (word ^ word >> 32) * 0xbf58476d1ce4e5b9;
  return word ^ word >> 32;
}
uint64_t hash_bytes(BytesView bytes);

}  // namespace ddb::batch
