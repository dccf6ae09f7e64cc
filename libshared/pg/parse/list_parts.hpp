// Cuts a statement that is too long for one tree into shorter ones. Each has the first and the last item of every long list, and a part of
// the items between them. Any thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/source_text.hpp"

namespace ddb::pg {

struct LongList {
  std::vector<size_t> commas;  // by their offsets
  size_t step = 0;             // inner items in each part

  /// How many items it has in each part. No other list of the statement has as many.
  size_t part_size() const { return step + 2; }
  /// The comma at which a part begins. Last parts take some items again rather than be shorter.
  size_t first(size_t part) const { return std::min(part * step, commas.size() - 1 - step); }
  /// How many of a part's inner items an earlier part had.
  size_t repeated(size_t part) const { return std::min(part * step - first(part), step); }
};

/// Returns as few of the longest lists as leave a short rest, in the order of the text. Empty: there are no such.
std::vector<LongList> lists_to_cut(std::string_view statement);
/// Parts count from zero.
std::string text_of_part(std::string_view statement, const std::vector<LongList>& lists, size_t part);

/// The rows of INSERT ... VALUES, in runs that each fit a tree. Empty: it is another statement.
std::vector<Extent> rows_to_cut(const SourceText& insert);

}  // namespace ddb::pg
