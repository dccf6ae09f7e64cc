#include "pg/parse/parameters.hpp"

#include <algorithm>
#include <charconv>

#include "pg/parse/scan.hpp"
#include "pg/parse/token_map.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg {

std::string with_parameters_as(std::string_view text, const std::function<std::string(size_t)>& replacement) {
  return map_tokens(text, numbered_parameters(text), [&](const Token&, std::string_view spelling) {
    size_t number = 0;
    std::from_chars(spelling.begin() + 1, spelling.end(), number);
    std::string other = replacement(number);
    return other.empty() ? Respelled{} : std::move(other);
  });
}

std::optional<ParametersInOrder> ParametersInOrder::of(std::string_view sql) {
  constexpr std::ptrdiff_t few = 500, most = 65'535;  // of one statement
  if (const std::ptrdiff_t count = std::ranges::count(sql, '?'); count < few || count > most) return std::nullopt;
  ParametersInOrder out;
  std::vector<sql::Token> parameters = sql::tokenize(sql);
  std::erase_if(parameters, [](const sql::Token& token) { return token.kind != sql::TokenKind::parameter; });
  bool ascend = true;
  for (const sql::Token& token : parameters) {
    size_t& number = out.numbers.emplace_back();
    if (sql[token.offset] == '?') std::from_chars(sql.data() + token.offset + 1, sql.data() + token.end(), number);
    if (number == 0 || number > size_t{most}) return std::nullopt;  // SQLite numbers it, or refuses it
    ascend = ascend && number == out.numbers.size();
  }
  if (ascend) return std::nullopt;
  size_t last = 0;
  out.sql = map_tokens(sql, parameters, [&](const sql::Token&, std::string_view) { return "?" + std::to_string(++last); });
  return out;
}

}  // namespace ddb::pg
