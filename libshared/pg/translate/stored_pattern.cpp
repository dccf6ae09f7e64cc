#include "pg/translate/stored_pattern.hpp"

#include "pg/translate/folding.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg {

std::optional<std::string> like_pattern(std::string_view glob) {
  std::string out;
  for (size_t i = 0; i < glob.size(); ++i) {
    const bool single = glob[i] == '[' && i + 2 < glob.size() && glob[i + 2] == ']' && glob[i + 1] != '^';
    if (glob[i] == '[' && !single) return std::nullopt;
    if (single) ++i;
    if (!single && (glob[i] == '*' || glob[i] == '?')) {
      out += glob[i] == '*' ? '%' : '_';
      continue;
    }
    if (glob[i] == '%' || glob[i] == '_' || glob[i] == '\\') out += '\\';
    out += glob[i];
    if (single) ++i;
  }
  return out;
}

std::string in_postgres_words(std::string_view written) {
  std::string expression{written};
  for (size_t at = 0; (at = expression.find(json_kind_open)) != expression.npos;) {
    const size_t end = expression.find(json_kind_close, at);
    const size_t name = at + json_kind_open.size();
    if (end == expression.npos || expression.compare(name, 10, "json_type(") != 0) break;
    expression.erase(end, json_kind_close.size()).replace(at, json_kind_open.size() + 10, "jsonb_typeof(");
  }
  const sql::ParsedStatement s = sql::parse_statement(expression);
  sql::Edits edits{expression};
  const auto replace = [&](size_t i, std::string text) { edits.replace(s.tokens[i].offset, s.tokens[i].end(), std::move(text)); };
  for (size_t i = 0; i + 1 < s.tokens.size(); ++i) {
    const bool literal = s.tokens[i + 1].kind == sql::TokenKind::string;
    if (s.is(i, "LIKE")) replace(i, "ILIKE");
    if (s.is(i, "REGEXP")) {
      if (s.is(i - 1, "NOT")) replace(i - 1, "!~"), replace(i, "");
      else replace(i, "~");
    }
    const auto like = s.is(i, "GLOB") && literal ? like_pattern(sql::unquote(s.at(i + 1))) : std::nullopt;
    if (like) replace(i, "LIKE"), replace(i + 1, sql::quote_text(*like));
  }
  return shown_definition(edits.apply());
}

}  // namespace ddb::pg
