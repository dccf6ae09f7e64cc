#include "pg/translate/command_words.hpp"

#include <algorithm>
#include <array>

#include "pg/parse/scan.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

class Respelling {
 public:
  explicit Respelling(std::string_view statement) : tokens_{scan(statement)}, out_{statement} {}

  std::string text() {
    for (const Token& token : tokens_)
      if (token.kind == sql::TokenKind::quoted) out_[token.offset] = out_[token.end() - 1] = '"';
    const size_t kind = is(1, {"OR"}) ? 3 : 1;  // of CREATE [OR REPLACE]
    if (is(0, {"BEGIN"}) && is(1, {"DEFERRED", "IMMEDIATE", "EXCLUSIVE"})) put(1, 2, "");
    if (is(0, {"REINDEX"}) && is(last() - 1, {"DATABASE", "SYSTEM"})) out_ += " here";  // as PostgreSQL 16 has it
    if (is(0, {"PREPARE", "DECLARE"})) put(find(2, {"AS", "FOR"}) + 1, last(), "SELECT");
    if (is(0, {"COPY"}) && is(1, {"("})) put(2, tokens_.next_outside(1) - 1, "SELECT");
    if (is(0, {"EXECUTE"}) && is(2, {"("})) put(3, tokens_.next_outside(2) - 1, "1");
    if (is(0, {"SET"}) || (is(0, {"ALTER"}) && is(1, {"DATABASE", "ROLE", "USER"}))) quote_value(find(0, {"SET"}));
    if (is(0, {"CREATE"}) && is(kind, {"RULE"})) hide_rule();
    if (is(0, {"CREATE"}) && is(kind, {"DOMAIN", "TRIGGER", "CONSTRAINT"}))
      for (size_t i = kind; (i = find(i + 1, {"CHECK", "WHEN"})) < last();)
        if (is(i + 1, {"("})) put(i + 2, tokens_.next_outside(i + 1) - 1, "1");
    return std::move(out_);
  }

 private:
  size_t last() const { return tokens_.last(); }
  bool is(size_t i, Tokens::Words words) const { return tokens_.is_any(i, words); }
  size_t find(size_t i, Tokens::Words words) const {
    while (i < last() && !is(i, words)) i = tokens_.next_outside(i);
    return i;
  }
  /// In place of tokens [first, end), if it fits there.
  void put(size_t first, size_t end, std::string stand_in) {
    if (first >= end || tokens_.cut(first, end).size() < stand_in.size()) return;
    stand_in.resize(tokens_.cut(first, end).size(), ' ');
    out_.replace(tokens_[first].offset, stand_in.size(), stand_in);
  }

  /// SET ddb.as_of_system_time = -10s, and SET NAMES utf8
  void quote_value(size_t set) {
    const size_t value = is(set + 1, {"NAMES"}) && set + 3 == last() ? set + 2 : find(set, {"=", "TO"}) + 1;
    if (value >= last()) return;
    const std::string_view said = tokens_.cut(value, last());
    if (said.find_first_of("'\"`$( \n") == std::string_view::npos)
      out_.replace(tokens_[value].offset, said.size(), sql::quote_text(said));
  }
  void hide_rule() {
    const size_t action = find(0, {"DO"});
    put(find(0, {"WHERE"}) + 1, action, "1");
    put(action + (is(action + 1, {"INSTEAD", "ALSO"}) ? 2 : 1), last(), "SELECT");
  }

  Tokens tokens_;
  std::string out_;
};

}  // namespace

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

std::string spelled_name(const Node& names) {
  const std::string_view space = names.at(names.size() - 2).text();
  return sql::plain_stored_name({space.empty() || space == "pg_catalog" ? "public" : space, names.back().text()});
}

std::string setting_value(const Node& set) {
  const bool path = sql::equal_nocase(set["name"].text(), "search_path");
  std::string out;
  for (const Node& value : set["args"]) {
    if (&value != &set["args"].at(0)) out += ", ";
    const std::string_view said = (value.is("TypeCast") ? value["arg"] : value).at(0).text();
    // Earlier releases took 'a, b' for two schemas, and programs count on it.
    const bool name = path && said.find_first_of(",\"") == std::string_view::npos;
    out += value.is("TypeCast") ? "interval " + std::string{said} : name ? shown_identifier(said) : std::string{said};
  }
  set["args"].skip();
  return out;
}

SqlResult<Tree> respelled_tree(std::string_view statement) {
  const std::string text = Respelling{statement}.text();
  if (text == statement) return refuse("42601", "syntax error");
  return Tree::of(text);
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

size_t query_of_new_table(std::string_view text) {
  const Token verb = first_token(text);
  if (!sql::equal_nocase(text.substr(verb.offset, verb.size), "CREATE")) return 0;
  const sql::ParsedStatement s = sql::parse_statement(text);
  const size_t as = sql::find_word(s, {0, s.tokens.size()}, "AS");
  const bool has_query = s.is(as + 1, "SELECT") || s.is(as + 1, "WITH") || s.is(as + 1, "VALUES") || s.symbol(as + 1, "(");
  return has_query && sql::find_word(s, {0, as}, "TABLE") < as ? s.tokens[as + 1].offset : 0;
}

}  // namespace ddb::pg
