#include "shell/layout.hpp"

#include <algorithm>
#include <map>
#include <vector>

#include "base/text.hpp"
#include "shell/records.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::shell {

namespace {

constexpr std::string_view candidates = ",;\t|";
constexpr size_t records_seen_max = 20;
constexpr size_t above_max = 10;
constexpr std::string_view declaration = "sep=";

using Fields = std::vector<std::string>;

/// The first records, without blank lines' fields. The last one may be cut, and is left out if there are others.
std::vector<Fields> first_records(std::string_view text, char separator) {
  RecordReader reader{{.separator = separator}};
  reader.feed(text);
  std::vector<Fields> found;
  const auto take = [&](const Record& record) {
    Fields& fields = found.emplace_back();
    if (record.blank || !record.trouble.empty()) return;
    for (const auto& field : record.fields) fields.push_back(field.kind == WrittenValue::Kind::blob ? "" : field.text);
  };
  for (auto record = reader.next(); record && found.size() < records_seen_max; record = reader.next()) take(*record);
  if (found.size() == records_seen_max) return found;
  reader.feed({});
  if (const auto last = reader.next(); last && found.size() < 2) take(*last);
  return found;
}

size_t texts_in(const Fields& fields) {
  return static_cast<size_t>(
      std::ranges::count_if(fields, [](const auto& field) { return !trimmed(field, space_or_tab).empty(); }));
}

/// How many columns of the table the record names; zero: something in it is no column.
size_t columns_named(const Fields& fields, std::span<const std::string> columns) {
  const bool all = std::ranges::all_of(fields, [&](const auto& field) {
    return trimmed(field, space_or_tab).empty() ||
           std::ranges::any_of(columns, [&](const auto& column) { return sql::same_name(column, trimmed(field, space_or_tab)); });
  });
  return all ? texts_in(fields) : 0;
}

size_t records_of(const std::vector<Fields>& records, size_t fields) {
  return static_cast<size_t>(std::ranges::count(records, fields, &Fields::size));
}

/// How well a separator fits: how many records have the same number of fields, of two at least, and how many that is.
std::pair<size_t, size_t> regularity(const std::vector<Fields>& records) {
  std::map<size_t, size_t> counts;
  for (const Fields& fields : records)
    if (fields.size() > 1) ++counts[fields.size()];
  std::pair<size_t, size_t> best{0, 0};
  for (const auto& [fields, records_with] : counts) best = std::max(best, {records_with, fields});
  return best;
}

/// Fields up to the last one that has a text.
size_t extent_of(const Fields& fields) {
  size_t extent = fields.size();
  while (extent > 0 && trimmed(fields[extent - 1], space_or_tab).empty()) --extent;
  return extent;
}

/// Columns of the table in the records, without empty ones at its right side.
size_t table_width(const std::vector<Fields>& records) {
  const size_t fields = regularity(records).second;
  size_t width = 1;
  for (const Fields& record : records)
    if (record.size() == fields) width = std::max(width, extent_of(record));
  return width;
}

/// The next record with a text has one in each column, and none of these begins as a number or a date.
bool names_follow(std::span<const Fields> later, size_t width) {
  const auto next = std::ranges::find_if(later, [](const Fields& fields) { return texts_in(fields) > 0; });
  const auto is_value = [](const std::string& field) { return trimmed(field, space_or_tab).find_first_of("+-0123456789") == 0; };
  return next != later.end() && texts_in(*next) >= width && std::ranges::none_of(*next, is_value);
}

/// Whether the first of the records names the columns of a new table, and is no title. Some columns may have no name: pandas and R
/// write none above their index.
bool names_new_columns(std::span<const Fields> records, size_t width) {
  const Fields& fields = records.front();
  const size_t texts = texts_in(fields);
  if (texts == 0) return false;
  const auto first = std::ranges::find_if(fields, [](const auto& field) { return !trimmed(field, space_or_tab).empty(); });
  const bool names_last = extent_of(fields) >= width;
  const bool only_index_unnamed = names_last && static_cast<size_t>(first - fields.begin()) + texts == extent_of(fields);
  const bool most = texts * 2 > width || (only_index_unnamed && texts * 2 == width);
  if (most && names_last) return true;
  return (most || only_index_unnamed) && !names_follow(records.subspan(1), width);
}

/// The record that names the table's columns.
std::optional<size_t> find_header(const std::vector<Fields>& records, std::span<const std::string> columns) {
  const size_t width = table_width(records);
  for (size_t i = 0; i < std::min(records.size(), above_max); ++i)
    if (columns.empty() ? names_new_columns(std::span{records}.subspan(i), width) : columns_named(records[i], columns) > 0)
      return i;
  return std::nullopt;
}

char find_separator(std::string_view text, const LayoutWishes& wishes) {
  char best = wishes.usual;
  size_t named_most = 0;
  std::pair<size_t, size_t> most_regular{0, 0};
  for (const char candidate : wishes.usual + std::string{candidates}) {
    const auto records = first_records(text, candidate);
    const auto header = wishes.header && !wishes.columns.empty() ? find_header(records, wishes.columns) : std::nullopt;
    const size_t named = header          ? columns_named(records[*header], wishes.columns)
                         : wishes.header ? 0
                                         : records_of(records, wishes.columns.size());
    const auto regular = header ? std::pair{records_of(records, records[*header].size()), size_t{0}} : regularity(records);
    if (named < named_most || (named == named_most && regular <= most_regular)) continue;
    best = candidate;
    named_most = named;
    most_regular = regular;
  }
  return best;
}

}  // namespace

Layout find_layout(std::string_view beginning, const LayoutWishes& wishes) {
  const bool declared = beginning.starts_with(declaration) && beginning.size() > declaration.size() + 1 &&
                        std::string_view{"\r\n"}.contains(beginning[declaration.size() + 1]);
  Layout layout;
  layout.separator = wishes.separator ? *wishes.separator
                     : declared       ? beginning[declaration.size()]
                                      : find_separator(beginning, wishes);
  auto records = first_records(beginning, layout.separator);
  layout.above = declared ? 1 : 0;
  layout.width = table_width(records);
  if (declared && !records.empty()) records.front().clear();
  if (wishes.header) layout.above = find_header(records, wishes.columns).value_or(layout.above);
  const Fields& first = layout.above < records.size() ? records[layout.above] : Fields{};
  layout.padded = first.size() > 1 && std::all_of(first.begin() + 1, first.end(),
                                                  [](const auto& field) { return field.starts_with(' ') && field.size() > 1; });
  return layout;
}

}  // namespace ddb::shell
