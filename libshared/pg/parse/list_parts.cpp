#include "pg/parse/list_parts.hpp"

#include <functional>

#include "pg/parse/scan.hpp"
#include "pg/parse/source_cursor.hpp"

namespace ddb::pg {

namespace {

constexpr size_t items_per_part = 20'000;  // of all lists together
constexpr size_t long_lists_max = 100;
constexpr size_t parts_overhead_max = 4;  // the rest of the statement is read with each part: so many times its whole length

using Commas = std::vector<size_t>;  // of one list, by their offsets

/// Those that are not shorter than any step, in the order of their ends.
std::vector<Commas> lists_in(std::string_view text) {
  std::vector<Commas> open(1), lists;
  for (const sql::Token& token : scan(text)) {
    const bool ends = token.kind == sql::TokenKind::end;
    if (!ends && token.kind != sql::TokenKind::symbol) continue;
    const char symbol = ends ? ')' : text[token.offset];
    if (symbol == '(' || symbol == '[') open.emplace_back();
    if (symbol == ',') open.back().push_back(token.offset);
    if (symbol != ')' && symbol != ']') continue;
    if (open.back().size() > items_per_part / long_lists_max) lists.emplace_back().swap(open.back());
    if (open.size() > 1) open.pop_back();
  }
  return lists;
}

}  // namespace

std::vector<LongList> lists_to_cut(std::string_view statement) {
  std::vector<Commas> all = lists_in(statement);
  std::ranges::sort(all, std::greater{}, &Commas::size);
  size_t count = 0;
  for (size_t rest = statement.size();
       count == 0 || rest * (all[0].size() * count / items_per_part) > parts_overhead_max * statement.size(); ++count) {
    if (count == std::min(all.size(), long_lists_max)) return {};
    rest -= std::min(rest, all[count].back() - all[count].front());
  }
  std::vector<LongList> lists;
  for (size_t step = items_per_part / count; lists.size() < count; ++step) {
    if (all[lists.size()].size() <= step + 1) return {};
    if (std::ranges::count(all, step + 1, &Commas::size) == 0) lists.push_back({all[lists.size()], step});
  }
  std::ranges::sort(lists, {}, [](const LongList& list) { return list.commas.front(); });
  const auto contains = [](const LongList& a, const LongList& b) { return b.commas.front() < a.commas.back(); };
  if (std::ranges::adjacent_find(lists, contains) != lists.end()) return {};
  return lists;
}

std::string text_of_part(std::string_view statement, const std::vector<LongList>& lists, size_t part) {
  std::string text;
  size_t at = 0;
  for (const LongList& list : lists) {
    const size_t begin = list.commas[list.first(part)], end = list.commas[list.first(part) + list.step];
    text.append(statement, at, list.commas.front() - at).append(statement, begin, end - begin);
    at = list.commas.back();
  }
  return text.append(statement, at);
}

std::vector<Extent> rows_to_cut(const SourceText& insert) {
  constexpr size_t part_tokens = 20'000;
  SourceCursor cursor{insert};
  if (!cursor.accept({"INSERT"})) return {};
  if (cursor.accept({"OR"})) cursor.take();
  while (cursor.accept({"INTO", "AS"})) cursor.take_name();
  if (cursor.is({"("})) cursor.take();
  if (cursor.accept({"OVERRIDING"})) cursor.take(), cursor.accept({"VALUE"});
  std::vector<Extent> runs;
  for (size_t limit = 0; cursor.accept({runs.empty() ? "VALUES" : ","}); runs.back().end = cursor.take().end) {
    if (cursor.token() < limit) continue;
    runs.push_back({cursor.offset()});
    limit = cursor.token() + part_tokens;
  }
  return !cursor.more() || cursor.is({"ON", "RETURNING", ";"}) ? runs : std::vector<Extent>{};
}

}  // namespace ddb::pg
