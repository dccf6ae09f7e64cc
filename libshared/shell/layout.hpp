// Detects the separator and the header line of a CSV file.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace ddb::shell {

struct Layout {
  char separator = ',';
  bool padded = false;  // a blank follows each separator
  size_t above = 0;     // records in front of the one that names the columns: titles and the like
  size_t width = 1;     // columns up to the last one that has a text in the first records
};

struct LayoutWishes {
  std::optional<char> separator = {};         // the user's; else comma, semicolon, tab or bar, whichever fits
  char usual = ',';                           // where several fit as well
  bool header = true;                         // a record names the columns
  std::span<const std::string> columns = {};  // of the table; empty: it is yet to be made
};

/// `beginning`: of the text, whole or cut anywhere; the longer, the surer. "sep=;" in the first line, as Excel has it, is obeyed.
Layout find_layout(std::string_view beginning, const LayoutWishes& wishes);

}  // namespace ddb::shell
