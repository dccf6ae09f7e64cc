#include "sql/parse/upsert.hpp"

#include <algorithm>

namespace ddb::sql {

std::vector<size_t> columns_set_as_proposed(const ParsedStatement& s, const DmlHead& head, const Table& table) {
  std::vector<size_t> columns;
  const size_t end = head.upsert.last;
  const size_t set = find_word(s, head.upsert, "SET");
  if (set == end || head.on_conflict != OnConflict::none || find_word(s, {head.upsert.first + 2, end}, "CONFLICT") != end ||
      find_word(s, {set, end}, "WHERE") != end)
    return columns;
  for (const TokenSpan part : split_row(s, {set + 1, end})) {
    if (!s.is_name(part.first)) return {};  // (a, b) = ...
    const auto column =
        std::ranges::find_if(table.columns, [&](const Column& c) { return same_name(c.name, s.name(part.first)); });
    if (column == table.columns.end()) continue;
    const auto position = static_cast<size_t>(column - table.columns.begin());
    std::erase(columns, position);  // the last assignment counts
    const size_t value = part.first + 2;
    if (value + 3 == part.last && s.is_name(value) && same_name(s.name(value), "excluded") && s.symbol(value + 1, ".") &&
        same_name(s.name(value + 2), column->name))
      columns.push_back(position);
  }
  return columns;
}

}  // namespace ddb::sql
