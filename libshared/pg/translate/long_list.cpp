#include "pg/translate/long_list.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "pg/parse/scan.hpp"

namespace ddb::pg {

namespace {

constexpr size_t items_per_part = 20'000;
constexpr size_t parts_overhead_max = 4;  // the rest of the statement is read with each part: so many times its whole length

/// The offsets of the commas of the longest list.
std::vector<size_t> longest_list(std::string_view text, const auto& tokens) {
  std::vector<std::vector<size_t>> open(1);
  std::vector<size_t> longest;
  for (const sql::Token& token : tokens) {
    const bool ends = token.kind == sql::TokenKind::end;
    if (!ends && token.kind != sql::TokenKind::symbol) continue;
    const char symbol = ends ? ')' : text[token.offset];
    if (symbol == '(' || symbol == '[') open.emplace_back();
    if (symbol == ',') open.back().push_back(token.offset);
    if (symbol != ')' && symbol != ']') continue;
    if (open.back().size() > longest.size()) longest.swap(open.back());
    if (open.size() > 1) open.pop_back();
  }
  return longest;
}

}  // namespace

std::optional<SqlResult<queries::Written>> write_long_list(
    std::string_view statement, const std::function<SqlResult<queries::Written>(std::string_view)>& write) {
  const std::vector<size_t> commas = longest_list(statement, scan(statement));
  if (commas.size() <= items_per_part + 1) return std::nullopt;
  const std::string_view head = statement.substr(0, commas.front()), tail = statement.substr(commas.back());
  if ((head.size() + tail.size()) * (commas.size() / items_per_part) > parts_overhead_max * statement.size()) return std::nullopt;
  queries::Written out;
  std::string written_head, written_tail, items;
  for (size_t next = 0; next + 1 < commas.size(); next += items_per_part) {
    // The last part takes some items again rather than be shorter than another list.
    const size_t last = std::min(next + items_per_part, commas.size() - 1), first = last - items_per_part;
    auto part = write(fmt::format("{}{}{}", head, statement.substr(commas[first], commas[last] - commas[first]), tail));
    if (!part) return part.error().position.reset(), part;
    const std::string sql = std::move(part->sql);
    const std::vector<size_t> cuts = longest_list(sql, sql::tokenize(sql));
    if (cuts.size() != items_per_part + 1) return std::nullopt;
    if (next == 0) out = *part, written_head = sql.substr(0, cuts.front()), written_tail = sql.substr(cuts.back());
    const auto type_of_column = [](const NamedKind& column) { return column.kind.type; };
    if (sql.substr(0, cuts.front()) != written_head || sql.substr(cuts.back()) != written_tail ||
        !std::ranges::equal(part->columns, out.columns, {}, type_of_column, type_of_column))
      return std::nullopt;
    items.append(sql, cuts[next - first], cuts.back() - cuts[next - first]);
    out.parameters.merge(part->parameters);
  }
  out.sql = written_head + items + written_tail;
  return out;
}

}  // namespace ddb::pg
