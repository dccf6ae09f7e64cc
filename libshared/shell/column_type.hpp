// Infers the type of a new column from all its values in a file.
#pragma once

#include <cstddef>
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

 private:
  size_t numbers_ = 0;
  size_t texts_ = 0;
  size_t ambiguous_ = 0;  // of these
  bool fractions_ = false;
  Exception text_;
  Exception long_integer_;  // that a REAL would round
};

}  // namespace ddb::shell
