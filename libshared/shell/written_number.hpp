// Parses numbers with local separators, such as 1,234.50 and 1.234,50.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ddb::shell {

/// What a text is to SQL, and to people.
enum class NumberLook : uint8_t {
  number,     // to SQL as well
  thousands,  // "1.234": a number to SQL, and another one where a comma stands before decimals
  otherwise,  // a number only to people: "1,5", "1 234.50"
  text,
};
NumberLook look_of(std::string_view text);

/// The same number as SQL writes it. `decimal`: what stands before decimals, '.' or ','; the other one, blanks and apostrophes may
/// stand between thousands. nullopt: it is none in that spelling.
std::optional<std::string> number_of(std::string_view text, char decimal);

/// What must stand before the decimals of a number, which may have a unit or a currency: ',' of "20,5 kg", and '.' of "1,234.50".
/// Zero: it has no decimals, can be read in both ways, or is no number.
char sure_decimal_mark(std::string_view text);

}  // namespace ddb::shell
