#include "sql/parse/parameters.hpp"

#include <algorithm>
#include <charconv>

#include "sql/parse/edits.hpp"

namespace ddb::sql {

namespace {

constexpr size_t parameters_max = 65'535;  // of one statement: as many as PostgreSQL's protocol can count

}  // namespace

std::string unnumbered(std::string sql) {
  constexpr std::ptrdiff_t few = 500;
  if (std::ranges::count(sql, '?') < few) return sql;
  size_t highest = 0;  // a bare one gets the next number
  for (const Token& token : tokenize(sql)) {
    if (token.kind != TokenKind::parameter) continue;
    if (sql[token.offset] != '?') break;
    size_t number = highest + 1;
    std::from_chars(sql.data() + token.offset + 1, sql.data() + token.end(), number);
    if (number == highest + 1) sql.replace(token.offset + 1, token.size - 1, token.size - 1, ' ');
    highest = std::max(highest, number);
  }
  return sql;
}

std::vector<std::string> parameter_names(const ParsedStatement& s) {
  std::vector<std::string> names;
  for (const Token& token : s.tokens) {
    if (token.kind != TokenKind::parameter) continue;
    const std::string_view text = s.text.substr(token.offset, token.size);
    if (text == "?") {
      names.emplace_back();
    } else if (text.front() == '?') {
      size_t number = 0;
      std::from_chars(text.data() + 1, text.data() + text.size(), number);
      if (number > names.size() && number <= parameters_max) names.resize(number);
    } else if (std::ranges::find(names, text) == names.end()) {
      names.emplace_back(text);
    }
  }
  return names;
}

std::vector<ParameterUse> parameter_uses(const ParsedStatement& s) {
  std::vector<ParameterUse> uses;
  std::vector<std::string> names = parameter_names(s);
  size_t bare = 0;  // parameters so far: the next bare one is behind them
  for (const Token& token : s.tokens) {
    if (token.kind != TokenKind::parameter) continue;
    const std::string_view text = s.text.substr(token.offset, token.size);
    size_t number = bare + 1;
    if (text.size() > 1 && text.front() == '?') {
      std::from_chars(text.data() + 1, text.data() + text.size(), number);
    } else if (text != "?") {
      number = static_cast<size_t>(std::ranges::find(names, text) - names.begin()) + 1;
    }
    bare = std::max(bare, number);
    uses.push_back({token.offset, text, number});
  }
  return uses;
}

std::string with_parameters(std::string_view sql, const std::function<std::string(size_t)>& text_of) {
  Edits edits{sql};
  for (const ParameterUse& use : parameter_uses(parse_statement(sql))) {
    std::string text = use.number > 0 ? text_of(use.number) : "";
    edits.replace(use.offset, use.end(), text.empty() ? "?" + std::to_string(use.number) : std::move(text));
  }
  return edits.apply();
}

}  // namespace ddb::sql
