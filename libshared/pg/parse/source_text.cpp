#include "pg/parse/source_text.hpp"

#include <algorithm>
#include <array>

#include "pg/parse/source_cursor.hpp"

namespace ddb::pg {

Extent offsets_within(const Node& node) {
  Extent out{node.offset(), node.offset() == std::string_view::npos ? 0 : node.offset()};
  for (const Node& child : node) {
    const Extent below = offsets_within(child);
    out = {std::min(out.begin, below.begin), std::max(out.end, below.end)};
  }
  return out;
}

size_t SourceText::end() const {
  size_t count = tokens_.last();
  while (count > 0 && at(count - 1) == ";") --count;
  return count == 0 ? 0 : tokens_[count - 1].end();
}

size_t SourceText::begin_of(const Node& expression) const {
  size_t first = token_at(offsets_within(expression).begin);
  while (at(first - 1) == "(") --first;
  return tokens_[first].offset;
}

std::vector<Extent> SourceText::items(size_t offset) const {
  std::vector<Extent> out;
  SourceCursor cursor{*this, offset};
  do {
    if (const Extent item = cursor.take_until({",", ")", ";"}); !item.empty()) out.push_back(item);
  } while (cursor.accept({","}));
  return out;
}

std::vector<Extent> SourceText::list_at(size_t offset) const {
  SourceCursor cursor{*this, offset};
  cursor.take_until({"("});
  return items(cursor.offset() + 1);
}

size_t SourceText::behind_list(size_t offset) const {
  SourceCursor cursor{*this, offset};
  cursor.take_until({"("});
  return cursor.take().end;
}

size_t SourceText::item_end(size_t offset) const {
  SourceCursor cursor{*this, offset};
  cursor.take_until({",", ")", ";"});
  return cursor.offset();
}

size_t SourceText::last_of_name(size_t token) const {
  for (;; token += 2) {
    if (sql::equal_nocase(statement_.substr(tokens_[token].offset, 3), "U&\"")) token += tokens_.is(token + 3, "UESCAPE") ? 4 : 2;
    if (at(token + 1) != ".") return token;
  }
}

size_t SourceText::last_of_result(size_t token) const {
  SourceCursor cursor{*this, tokens_[token].offset};
  while (cursor.more() && !cursor.is({",", ")", ";", "AS", "FROM", "WHERE", "GROUP", "HAVING", "WINDOW", "ORDER", "LIMIT",
                                      "OFFSET", "FETCH", "FOR", "UNION", "EXCEPT", "INTERSECT"})) {
    if (cursor.is({"("}, 2) && cursor.accept_all({"WITHIN", "GROUP"})) continue;
    if (!cursor.accept_all({"DISTINCT", "FROM"}) && !cursor.accept_all({"COLLATION", "FOR"})) cursor.take();
  }
  return cursor.is({"AS"}) ? last_of_name(cursor.token() + 1) : cursor.token() - 1;
}

std::vector<Extent> SourceText::arguments(const Node& call, size_t offset) const {
  SourceCursor cursor{*this, behind_name(offset)};
  std::vector<Extent> out;
  for (const Node& argument : call["args"]) {
    if (!cursor.accept({"(", ","})) return {};
    cursor.accept({"ALL", "DISTINCT", "VARIADIC"});
    if (argument.is("NamedArgExpr")) cursor.take_name(), cursor.accept({":"}), cursor.accept({"="}), cursor.accept({">"});
    out.push_back(cursor.take_until({",", ")", "ORDER"}));
  }
  return out;
}

std::vector<size_t> SourceText::indirection(Extent operand, size_t depth) const {
  const auto is_step = [&](size_t token) { return at(token) == "." || at(token).starts_with('['); };
  size_t first = token_at(operand.begin);
  size_t step = tokens_.is_name(first) ? last_of_name(first) + 1 : tokens_.next_outside(first);
  while (tokens_[step].offset <= operand.end || !is_step(step) || depth-- > 0) {
    if (at(--first) != "(") return {};
    step = tokens_.next_outside(first);
  }
  std::vector<size_t> out;
  for (; is_step(step); step = tokens_.next_outside(out.back())) out.push_back(at(step) == "." ? step + 1 : step);
  return out;
}

Extent SourceText::into_clause(const Node& into) const {
  size_t word = token_at(into["rel"].offset()) - 1;
  while (tokens_.is_any(word, {"LOCAL", "GLOBAL", "TEMP", "TEMPORARY", "UNLOGGED", "TABLE"})) --word;
  return {tokens_[word].offset, behind_name(into["rel"].offset())};
}

std::string SourceText::option_number(const Node& option) const {
  SourceCursor cursor{*this, option.offset()};
  cursor.accept({"SET"}), cursor.take(), cursor.accept({"BY", "WITH"}), cursor.accept({"+"});
  const std::string sign = cursor.accept({"-"}) ? "-" : "";
  return sign + text(cursor.take());
}

bool SourceText::has_cast(Extent part) const {
  return std::ranges::count(&tokens_[token_at(part.begin)], &tokens_[token_at(part.end)], Form::cast, &Token::form) > 0;
}

std::vector<Extent> SourceText::parentheses_in(Extent part) const {
  std::vector<Extent> out;
  for (SourceCursor cursor{*this, part.begin}; cursor.offset() < part.end;)
    if (const Extent one = cursor.take(); statement_[one.begin] == '(') out.push_back(one);
  return out;
}

std::string SourceText::name_at(size_t token) const {
  return tokens_[token].kind == sql::TokenKind::word ? sql::to_lower(at(token)) : sql::unquote(at(token));
}

size_t token_behind(std::string_view statement, size_t offset, size_t count) {
  sql::Lexer lexer{statement, std::min(offset, statement.size())};
  for (; count > 0; --count) (void)lexer.next();
  return lexer.next().offset;
}

size_t behind_type(std::string_view statement, const Node& type) {
  static constexpr std::array<std::string_view, 16> parts{"precision", "varying", "character", "char",  "with", "without",
                                                          "time",      "zone",    "year",      "month", "day",  "hour",
                                                          "minute",    "second",  "to",        "array"};
  type.skip();
  sql::Lexer lexer{statement, type.offset()};
  size_t end = lexer.next().end();
  for (bool numbers = false;;) {
    const sql::Token token = lexer.next();
    const std::string word = sql::to_lower(statement.substr(token.offset, token.size));
    const bool goes_on = numbers || word == "(" || word.starts_with('[') || std::ranges::count(parts, word) > 0;
    if (word == "." || word == "%") end = lexer.next().end();
    else if (goes_on && token.kind != sql::TokenKind::end) end = token.end();
    else return end;
    numbers = word == "(" || (numbers && word != ")");
  }
}

std::vector<std::string> dotted_names(std::string_view text) {
  const Tokens tokens = scan(text);
  std::vector<std::string> names;
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    if (i % 2 == 0 ? !tokens.is_name(i) && tokens[i].form != Form::numbered : !tokens.is(i, ".")) return {};
    if (i % 2 == 0) names.push_back(tokens.name(i));
  }
  return tokens.size() % 2 == 0 ? names : std::vector<std::string>{};
}

}  // namespace ddb::pg
