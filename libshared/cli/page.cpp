#include "cli/page.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "cli/text.hpp"

namespace ddb::cli {

namespace {

using PageLines = std::vector<std::string>;

constexpr size_t page_lines_min = 8;
constexpr size_t page_columns_min = 40;
constexpr size_t item_lines_max = 3;  // of its text, and of its advice

/// Bytes of the longest beginning that is at most so wide, and has whole characters.
size_t bytes_within(std::string_view line, size_t columns) {
  size_t size = 0;
  for (size_t width = 0; size < line.size();) {
    size_t next = size + 1;
    while (next < line.size() && (line[next] & 0xc0) == 0x80) ++next;
    width += display_width(line.substr(size, next - size));
    if (width > columns) break;
    size = next;
  }
  return size;
}

std::string cut_to(std::string line, size_t columns) {
  line.erase(line.find_last_not_of(' ') + 1);
  return display_width(line) <= columns ? line : line.substr(0, bytes_within(line, columns - 3)) + "...";
}

/// At blanks, if there are any. The last line has all that is left.
void wrap_into(PageLines& lines, std::string indent, std::string_view text, size_t columns) {
  for (size_t count = 1; !text.empty(); ++count) {
    size_t size = count == item_lines_max ? text.size() : bytes_within(text, columns - indent.size());
    if (size < text.size()) {
      const size_t clause = text.rfind("; ", size - 1), blank = text.rfind(' ', size);
      if (clause != std::string_view::npos && 2 * clause > size) size = clause + 1;  // a command stays in one piece
      else if (blank != std::string_view::npos && blank > 0) size = blank;
    }
    lines.push_back(indent + std::string{text.substr(0, size)});
    text.remove_prefix(std::min(text.find_first_not_of(' ', size), text.size()));
    indent.assign(indent.size(), ' ');
  }
}

PageLines lines_of_items(const Page& page, size_t room, size_t columns) {
  PageLines lines;
  for (size_t i = 0; i < page.items.size(); ++i) {
    const Page::Item& item = page.items[i];
    PageLines more = lines;
    wrap_into(more, fmt::format("{:<2} ", item.mark), one_line(item.text), columns);
    wrap_into(more, "     ", one_line(item.advice), columns);
    if (more.size() + (i + 1 < page.items.size() ? 1 : 0) > room) {
      lines.push_back(fmt::format("   and {} more: {}", page.items.size() - i, page.all_items));
      break;
    }
    lines = std::move(more);
  }
  return lines;
}

PageLines lines_of_rows(const Page& page, size_t room) {
  if (page.rows.size() < 2 || room < std::min<size_t>(3, page.rows.size())) return {};
  const size_t shown = page.rows.size() <= room ? page.rows.size() : room - 1;
  PageLines lines(shown);
  for (size_t column = 0; column < page.alignment.size(); ++column) {
    size_t width = 0;
    for (size_t i = 0; i < shown; ++i) width = std::max(width, display_width(one_line(page.rows[i].at(column))));
    for (size_t i = 0; i < shown; ++i) {
      const std::string cell = one_line(page.rows[i][column]);
      const std::string blanks(width - display_width(cell), ' ');
      lines[i] += (page.alignment[column] == 'r' ? blanks + cell : cell + blanks) + "  ";
    }
  }
  if (shown < page.rows.size()) lines.push_back(fmt::format("and {} more: {}", page.rows.size() - shown, page.all_rows));
  return lines;
}

}  // namespace

std::string fit(const Page& page, size_t lines, size_t columns) {
  columns = std::max(columns, page_columns_min);
  size_t left = std::max(lines, page_lines_min) - 1;
  // Each part has a blank line before it.
  const auto room = [&] { return left == 0 ? 0 : left - 1; };
  const auto take = [&](PageLines part) {
    part.resize(std::min(part.size(), room()));
    left -= part.empty() ? 0 : part.size() + 1;
    return part;
  };
  const PageLines items = take(lines_of_items(page, room(), columns));
  PageLines facts;
  for (const auto& [label, line] : page.facts) facts.push_back(fmt::format("{:<9} {}", label, one_line(line)));
  facts = take(std::move(facts));
  const PageLines rows = take(lines_of_rows(page, room()));

  std::string text = one_line(page.title);
  const std::string corner = one_line(page.corner);
  const size_t used = display_width(text) + display_width(corner);
  constexpr size_t title_columns_max = 100;  // farther away, the corner is overlooked
  const size_t width = std::min(columns, title_columns_max);
  if (used + 2 <= width) text += std::string(width - used, ' ') + corner;
  text = cut_to(text, columns) + "\n";
  for (const PageLines* part : {&items, &rows, &std::as_const(facts)}) {
    if (!part->empty()) text += "\n";
    for (const std::string& line : *part) text += cut_to(line, columns) + "\n";
  }
  return text;
}

}  // namespace ddb::cli
