// Lays out a report so that it fits on one screen.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace ddb::cli {

/// Texts may come from anywhere: they are escaped.
struct Page {
  struct Item {
    std::string mark;  // in front: "!"
    std::string text;
    std::string advice;  // indented, below
  };

  std::string title{};
  std::string corner{};                          // to its right, if there is room
  std::vector<Item> items{};                     // the most important first, as are rows
  std::string all_items{};                       // what shows those that do not fit
  std::vector<std::vector<std::string>> rows{};  // a table; the first has the headings
  std::string alignment{};                       // l or r for each column
  std::string all_rows{};
  std::vector<std::pair<std::string, std::string>> facts{};  // a label and a line each
};

/// At most `lines` lines of at most `columns` columns; less than 8 and 40 count as these. Items get room first, then facts, then
/// rows. The text of items is wrapped, all other lines are cut.
std::string fit(const Page& page, size_t lines, size_t columns);

}  // namespace ddb::cli
