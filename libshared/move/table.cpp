#include "move/table.hpp"

#include <algorithm>

namespace ddb::move {

std::optional<size_t> Table::position(std::string_view column) const {
  const auto found = std::ranges::find(columns, column, &Column::name);
  return found == columns.end() ? std::nullopt : std::optional<size_t>{found - columns.begin()};
}

std::string Table::column_list() const {
  std::string list;
  for (const Column& column : columns) list += (list.empty() ? "" : ", ") + quote_name(column.name);
  return list;
}

std::string shortened(std::string_view text) {
  size_t size = 100;
  if (text.size() <= size) return std::string{text};
  while (size > 0 && (text[size] & 0xc0) == 0x80) --size;  // within a character of UTF-8
  return std::string{text.substr(0, size)} + "...";
}

std::string copy_line(const Row& row) {
  std::string line;
  for (const Value& value : row) {
    if (&value != row.data()) line += '\t';
    if (!value) {
      line += "\\N";
      continue;
    }
    for (const char c : *value) {
      switch (c) {
        case '\\': line += "\\\\"; break;
        case '\t': line += "\\t"; break;
        case '\n': line += "\\n"; break;
        case '\r': line += "\\r"; break;
        default: line += c;
      }
    }
  }
  return line + '\n';
}

}  // namespace ddb::move
