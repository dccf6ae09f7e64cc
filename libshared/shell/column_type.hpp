// Infers the type of a new column from all its values in a file.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "shell/written_value.hpp"

namespace ddb::shell {

/// INTEGER or REAL if that keeps every value, otherwise TEXT. So 007, +4930 and numbers with more digits than the type has are text.
/// Zeros at the end of a fraction do not count: 1.50 is REAL.
class ColumnType {
 public:
  /// `typed`: the format tells text from numbers, as JSON does.
  void see(const WrittenValue& value, size_t line, const NumberStyle& style, bool typed);
  std::string_view declaration() const;

  /// The first value that makes text of a column whose values are mostly numbers to people; line zero: there is none.
  struct Exception {
    size_t line = 0;
    std::string text;
    bool ambiguous = false;  // it is one of two numbers
  };
  Exception exception() const;

  /// The first value such as 1.200 of a REAL column in which no other shows that points stand before decimals; line zero: none.
  Exception doubt() const { return points_ || declaration() != "REAL" ? Exception{} : thousands_; }
  /// Settles a doubt() by the other columns of the file: beside decimal commas this one is TEXT.
  void compare_with(std::span<const ColumnType> all);

 private:
  size_t numbers_ = 0;
  size_t texts_ = 0;
  size_t ambiguous_ = 0;  // of these
  bool fractions_ = false;
  bool commas_ = false;  // some value has a decimal comma for sure
  bool points_ = false;  // some value has a decimal point for sure
  Exception thousands_;
  Exception text_;
  Exception long_integer_;  // that a REAL would round
};

}  // namespace ddb::shell
