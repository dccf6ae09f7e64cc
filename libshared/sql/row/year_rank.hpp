// How PostgreSQL's dates and timestamps with far years are stored.
//
// Texts sort as their moments do, byte by byte, between -infinity and infinity. For that, a year that is not one of 1 to 9999 has its *rank*
// before it, which clients do not see, and which arrays, ranges and records do not hold:
//
//   /??//0044-03-15 BC   a slash, which is below all digits, and a mark for each digit of the year: the higher the digit, the lower the mark
//   >>275760-09-13       a > for each digit after the fourth
#pragma once

#include <string>
#include <string_view>

namespace ddb::sql {

/// All that a rank consists of, ascending.
constexpr std::string_view rank_marks = "!#$%&/<=>?";
/// What a client sees of a stored text. Other texts stay as they are.
std::string_view without_rank(std::string_view stored);
/// The other way.
std::string with_rank(std::string_view shown);

}  // namespace ddb::sql
