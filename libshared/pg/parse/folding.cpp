#include "pg/parse/folding.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <vector>

#include "pg/parse/scan.hpp"
#include "pg/parse/token_map.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/statement.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/mark_seals.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;

/// Comments that stand within another: SQLite knows none. Without their marks they are its text.
void join_comments(std::string& text, size_t begin, size_t end) {
  size_t depth = 0;
  for (size_t i = begin; i + 1 < end; ++i) {
    const std::string_view two = std::string_view{text}.substr(i, 2);
    if (depth == 0 && two == "--") {
      i = std::min(text.find('\n', i), end);
    } else if (two == "/*" || (two == "*/" && depth > 0)) {
      const bool inner = two == "/*" ? depth++ > 0 : --depth > 0;
      if (inner) text.replace(i, 2, "  ");
      ++i;
    }
  }
}

/// 'a' and 'b' in the next line are 'ab'; the space goes behind it.
void join_literals(std::string& text, const Token& first, const Token& second) {
  const std::string rest = text.substr(second.offset + 1, second.size - 1);
  const size_t begin = first.end() - 1;
  text.replace(begin, second.end() - begin, rest + std::string(second.end() - begin - rest.size(), ' '));
}

/// Definitions are shown to people, so their words stay as they are: only what may be a name is folded.
bool is_keyword(std::string_view word) {
  return std::ranges::none_of(word, [](char c) { return c >= 'a' && c <= 'z'; }) &&
         sqlite3_keyword_check(word.data(), static_cast<int>(word.size())) != 0;
}

/// The name in other quotes, filled up with spaces to the same length.
std::string requoted(std::string_view token) {
  const std::string name = sql::unquote(token);
  std::string out = name.contains('`') ? "[" + name + "]" : "`" + name + "`";
  out.resize(token.size(), ' ');
  return out;
}

}  // namespace

std::string folded(std::string_view statement) {
  std::string out{statement};
  const Tokens tokens = scan(statement);
  size_t behind = 0;  // the token before
  Token literal;      // that may go on
  for (const Token& token : tokens) {
    const std::string_view space = statement.substr(behind, token.offset - behind);
    if (space.contains("/*")) join_comments(out, behind, token.offset);
    behind = token.end();
    if (token.kind == TokenKind::string && token.form == Form::plain && literal.size > 0 && space.contains('\n')) {
      join_literals(out, literal, token);
      literal.size += token.size - 2;
    } else {
      literal = token.kind == TokenKind::string && token.form != Form::dollars ? token : Token{};
    }
    if (token.kind != TokenKind::word || is_keyword(statement.substr(token.offset, token.size))) continue;
    for (size_t i = token.offset; i < token.end(); ++i) out[i] = sql::lower(out[i]);
  }
  return out;
}

std::string with_plain_strings(std::string_view statement) {
  const std::string text = folded(statement);
  return map_tokens(text, scan(text), [&](const Token& token, std::string_view) {
    return token.form == Form::escaped || token.form == Form::dollars ? sql::quote_text(content(text, token)) : Respelled{};
  });
}

std::string with_single_spaces(std::string_view expression) {
  std::string out;
  size_t behind = 0;
  for (const Token& token : scan(expression)) {
    if (token.offset > behind && token.size > 0) out += ' ';
    out += expression.substr(token.offset, token.size);
    // A definition has no parameters, so this is the absolute value of a column.
    if (token.kind == sql::TokenKind::parameter && expression[token.offset] == '@') out.insert(out.size() - token.size + 1, " ");
    behind = token.end();
  }
  return out;
}

std::string without_comments(std::string_view statement) {
  std::string out{statement};
  for (size_t at = 0; const Token& token : scan(statement)) {
    for (; at < token.offset; ++at)
      if (out[at] != '\n') out[at] = ' ';
    at = token.end();
  }
  return out;
}

std::string with_screened_comments(std::string_view statement) {
  const std::string blank = without_comments(statement);
  std::string text{statement};
  std::vector<Token> hidden;
  for (size_t at = 0; const Token& token : scan(statement)) {
    const size_t gap = token.offset - at;
    if (!sql::is_blank(statement.substr(at, gap))) text.replace(at, gap, blank, at, gap);
    if (token.form == Form::escaped || token.form == Form::dollars) hidden.push_back(token);
    at = token.end();
  }
  for (const Token& token : hidden) text.replace(token.offset, token.size, token.size, '0');
  text = sql::with_plain_comments(text);
  for (const Token& token : hidden) text.replace(token.offset, token.size, statement.substr(token.offset, token.size));
  return text;
}

bool quote_as_names(std::string& sql) {
  if (!sql.contains('"')) return true;
  const std::vector<sql::Token> tokens = sql::tokenize(sql);
  const auto is = [&](size_t i, std::string_view word) {
    return i < tokens.size() && sql::equal_nocase(std::string_view{sql}.substr(tokens[i].offset, tokens[i].size), word);
  };
  const size_t kind = is(1, "TEMP") || is(1, "TEMPORARY") || is(1, "UNIQUE") ? 2 : 1;
  bool table = (is(0, "CREATE") || is(0, "ALTER")) && is(kind, "TABLE");
  const bool index = is(0, "CREATE") && is(kind, "INDEX");
  size_t depth = 0;       // of parentheses
  size_t expression = 0;  // the depth at which one began; zero: there is none
  for (size_t i = 0; i < tokens.size(); ++i) {
    const sql::Token token = tokens[i];
    if (is(i, "(") && ++depth > 0 && expression == 0 &&
        (index || (i > 0 && (is(i - 1, "CHECK") || is(i - 1, "AS") || is(i - 1, "DEFAULT")))))
      expression = depth;
    if (depth == 0 && is(i, "AS")) table = false;  // CREATE TABLE ... AS SELECT
    if (is(i, ")") && depth > 0 && depth-- == expression && !index) expression = 0;
    const std::string_view text = std::string_view{sql}.substr(token.offset, token.size);
    if (token.kind != TokenKind::quoted || text.front() != '"' || ((table || index) && expression == 0)) continue;
    if (text.contains('`') && text.contains(']')) return false;
    sql.replace(token.offset, token.size, requoted(text));
  }
  return true;
}

std::string with_double_quotes(std::string_view sql) {
  return map_tokens(sql, sql::tokenize(sql), [](const sql::Token& token, std::string_view spelling) {
    return token.kind == TokenKind::quoted && spelling.starts_with('`') ? sql::quote_name(sql::unquote(spelling)) : Respelled{};
  });
}

std::string with_fitted_names(std::string_view statement, size_t size_min,
                              const std::function<std::string(const std::string&)>& fitted) {
  return map_tokens(statement, scan(statement), [&](const Token& token, std::string_view spelling) -> Respelled {
    const bool is_word = token.kind == TokenKind::word;
    if ((!is_word && token.kind != TokenKind::quoted) || token.size < size_min) return std::nullopt;
    const std::string name = is_word ? sql::to_lower(spelling) : sql::unquote(spelling), meant = fitted(name);
    if (meant == name) return std::nullopt;
    std::string written = is_word && meant.size() < name.size() ? meant : sql::quote_name(meant);
    written.resize(std::max(written.size(), token.size), ' ');
    return written;
  });
}

static bool has_comment_mark(std::string_view part) { return part.contains("*/") || part.contains("/*"); }

std::string fit_for_comment(std::string_view statement) {
  const std::string text = without_comments(statement);
  return map_tokens(text, scan(text), [&](const Token& token, std::string_view spelling) -> Respelled {
    if (token.kind != TokenKind::string || !has_comment_mark(spelling)) return std::nullopt;
    std::string escaped = " E";
    for (const char c : sql::quote_text(literal(text, token)))
      escaped += c == '*' ? "\\052" : c == '\\' ? "\\\\" : std::string{c};
    return escaped;
  });
}

std::string from_comment(std::string_view statement) {
  std::vector<sql::Token> escaped;  // each with the space before it
  for (const Token& token : scan(statement))
    if (token.kind == TokenKind::string && token.offset > 0 && statement.substr(token.offset - 1, 2) == " E")
      escaped.push_back({token.kind, token.offset - 1, token.size + 1});
  return map_tokens(statement, escaped, [](const sql::Token&, std::string_view spelling) {
    const std::string text = literal(spelling, scan(spelling)[0]);
    return has_comment_mark(text) ? sql::quote_text(text) : Respelled{};
  });
}

}  // namespace ddb::pg
