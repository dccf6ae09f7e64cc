// tsvector: the lexemes of a document with their positions (PostgreSQL 15 documentation, section 8.11.1). SQL stores it as its text().
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/tsearch/config.hpp"

namespace ddb::sql::tsearch {

/// 0 for D, the default, up to 3 for A.
using Weight = uint8_t;
/// Of a letter in either case.
std::optional<Weight> weight_named(char letter);
constexpr char letter_of(Weight weight) { return static_cast<char>('D' - weight); }

struct Position {
  uint16_t at;  // 1 to position_max
  Weight weight = 0;
};

struct Entry {
  std::string lexeme;
  std::vector<Position> positions = {};  // ascending; may be empty
};

class Vector {
 public:
  Vector() = default;
  /// Sorts and merges them. Errors: too_long, above the megabyte that PostgreSQL allows.
  static Result<Vector> of(std::vector<Entry> entries);
  /// 'a':1A,2 b
  static Result<Vector> parse(std::string_view text);
  /// to_tsvector()
  static Result<Vector> of_document(const Config& config, std::string_view text);

  /// Equal vectors have equal texts.
  std::string text() const;
  /// Ascending by their bytes.
  const std::vector<Entry>& entries() const { return entries_; }
  /// The entry of this lexeme, or those of all that begin with it.
  std::span<const Entry> find(std::string_view lexeme, bool prefix) const;

  /// The positions of `other` follow the last of this one.
  Result<Vector> followed_by(const Vector& other) const;

 private:
  std::vector<Entry> entries_;
};

/// Appends a lexeme in quotes, as both tsvector and tsquery write it.
void put_lexeme(std::string& out, std::string_view lexeme);
/// Reads the lexeme at `at`, quoted or not, and moves `at` behind it. Without quotes it ends at white space or one of `ends`.
/// nullopt: it is empty, or the text ends within it.
std::optional<std::string> take_lexeme(std::string_view text, size_t& at, std::string_view ends);

}  // namespace ddb::sql::tsearch
