// The tokens of networks and ranges, for gist and spgist indexes. Both are intervals of a line that is halved again and again. A *cell* is
// the path to one such part: a letter for the line, and a digit for each halving. Its token ends with a point.
//
//   10.0.0.0/8        400001010.       a network is a cell
//   [5,9)             r1100…0. r1100…1.   a range lies within the two smallest cells of one size that can cover it
//
// Two cells overlap only if one begins with the other, so a search needs the shorter paths of its own cells, and all longer ones.
// A text that cannot be read has the cell of everything. Tokens are on disk: never change them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::sql {

constexpr char cell_end = '.';
/// Only the empty range has it.
constexpr std::string_view empty_range_cell = "e";

std::string network_cell(std::string_view network);
/// One or two. The text may also be a single number, date or timestamp.
std::vector<std::string> cells_of_range(std::string_view range);
/// The smallest cell of one end of the range, or of the single value; nullopt: it has no end that can be read.
std::optional<std::string> cell_of_an_end(std::string_view range);

}  // namespace ddb::sql
