// write_long_list(), which translates a statement in parts.
#include <algorithm>
#include <string>
#include <vector>

#include "pg/parse/scan.hpp"
#include "pg/translate/query_reader.hpp"

namespace ddb::pg {

namespace {

constexpr size_t items_per_part = 20'000;  // of all lists together
constexpr size_t long_lists_max = 100;
constexpr size_t parts_overhead_max = 4;  // the rest of the statement is read with each part: so many times its whole length

using Commas = std::vector<size_t>;  // of one list, by their offsets

struct LongList {
  Commas commas;
  size_t step = 0;  // items in each part; no other list has so many, so that its translation can be found

  /// The part begins at this comma. Last parts take some items again rather than be shorter.
  size_t first(size_t part) const { return std::min(part * step, commas.size() - 1 - step); }
  size_t repeated(size_t part) const { return std::min(part * step - first(part), step); }
};

/// Those that are not shorter than any step, in the order of their ends.
std::vector<Commas> lists_in(std::string_view text, const auto& tokens) {
  std::vector<Commas> open(1), lists;
  for (const sql::Token& token : tokens) {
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

/// As few of the longest as leave a short rest, in the order of the text. Empty: there are no such.
std::vector<LongList> lists_to_cut(std::string_view statement) {
  std::vector<Commas> all = lists_in(statement, scan(statement));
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

/// A translation, cut at its long lists.
struct ListPieces {
  std::vector<std::string> around;  // one more than there are lists
  std::vector<std::string> items;   // without those that an earlier part had
};

/// nullopt: a list has not become a list of as many items. Only a text that `is_whole` must have all.
std::optional<ListPieces> pieces_of_part(const std::string& sql, const std::vector<LongList>& lists, size_t part, bool is_whole) {
  ListPieces pieces;
  std::vector<bool> is_found(lists.size());
  size_t at = 0;
  for (const Commas& commas : lists_in(sql, sql::tokenize(sql))) {
    const auto list = std::ranges::find(lists, commas.size() - 1, &LongList::step);
    if (list == lists.end()) continue;
    if (commas.front() < at) return std::nullopt;
    is_found[list - lists.begin()] = true;
    const size_t begin = commas[list->repeated(part)];
    pieces.around.push_back(sql.substr(at, commas.front() - at));
    pieces.items.push_back(sql.substr(begin, commas.back() - begin));
    at = commas.back();
  }
  if (is_whole && std::ranges::count(is_found, false) > 0) return std::nullopt;
  pieces.around.push_back(sql.substr(at));
  return pieces;
}

std::vector<std::string*> texts_of(queries::Written& written) {
  std::vector out{&written.sql, &written.rest};
  for (queries::PrintedPart& part : written.parts) out.push_back(&part.body);
  return out;
}

}  // namespace

std::optional<SqlResult<queries::Written>> write_long_list(
    std::string_view statement, const std::function<SqlResult<queries::Written>(std::string_view)>& write) {
  const std::vector<LongList> lists = lists_to_cut(statement);
  if (lists.empty()) return std::nullopt;
  queries::Written out;
  std::vector<ListPieces> wholes;  // of each text
  for (size_t part = 0; std::ranges::any_of(lists, [&](const LongList& list) { return list.repeated(part) < list.step; });
       ++part) {
    auto written = write(text_of_part(statement, lists, part));
    if (!written) return written.error().position.reset(), written;
    if (part == 0) out = *written;
    const auto type_of_column = [](const NamedKind& column) { return column.kind.type; };
    if (out.minds_locks || !std::ranges::equal(written->columns, out.columns, {}, type_of_column, type_of_column))
      return std::nullopt;
    for (size_t number = 0; const std::string* const text : texts_of(*written)) {
      const auto pieces = pieces_of_part(*text, lists, part, number == 0);
      if (pieces && part == 0) wholes.push_back({pieces->around, std::vector<std::string>(pieces->items.size())});
      if (!pieces || pieces->around != wholes[number].around) return std::nullopt;
      for (size_t i = 0; i < pieces->items.size(); ++i) wholes[number].items[i] += pieces->items[i];
      ++number;
    }
    out.parameters.merge(written->parameters);
    out.effects.writes |= written->effects.writes;
  }
  out.locking.clear();  // their trees have only the first items, so the session locks what it reads
  for (size_t number = 0; std::string* const text : texts_of(out)) {
    const ListPieces& whole = wholes[number++];
    *text = whole.around.front();
    for (size_t i = 0; i < whole.items.size(); ++i) *text += whole.items[i] + whole.around[i + 1];
  }
  return out;
}

}  // namespace ddb::pg
