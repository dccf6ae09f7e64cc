#include "pg/parse/parameters.hpp"

#include <algorithm>
#include <charconv>

#include "pg/parse/scan.hpp"
#include "sql/parse/edits.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg {

std::string with_parameters_as(std::string_view text, const std::function<std::string(size_t)>& replacement) {
  sql::Edits edits{text};
  for (const Token& token : numbered_parameters(text)) {
    size_t number = 0;
    std::from_chars(text.data() + token.offset + 1, text.data() + token.end(), number);
    if (std::string other = replacement(number); !other.empty()) edits.replace(token.offset, token.end(), std::move(other));
  }
  return edits.apply();
}

std::optional<ParametersInOrder> ParametersInOrder::of(std::string_view sql) {
  constexpr std::ptrdiff_t few = 500, most = 65'535;  // of one statement
  if (const std::ptrdiff_t count = std::ranges::count(sql, '?'); count < few || count > most) return std::nullopt;
  ParametersInOrder out;
  sql::Edits edits{sql};
  bool ascend = true;
  for (const sql::Token& token : sql::tokenize(sql)) {
    if (token.kind != sql::TokenKind::parameter) continue;
    size_t& number = out.numbers.emplace_back();
    if (sql[token.offset] == '?') std::from_chars(sql.data() + token.offset + 1, sql.data() + token.end(), number);
    if (number == 0 || number > size_t{most}) return std::nullopt;  // SQLite numbers it, or refuses it
    ascend = ascend && number == out.numbers.size();
    edits.replace(token.offset, token.end(), "?" + std::to_string(out.numbers.size()));
  }
  if (ascend) return std::nullopt;
  out.sql = edits.apply();
  return out;
}

}  // namespace ddb::pg
