#include "pg/parse/scan.hpp"

#include <algorithm>
#include <charconv>

#include "base/text.hpp"
#include "pg/type/utf8.hpp"

namespace ddb::pg {

namespace {

using sql::is_digit;
using sql::TokenKind;

bool is_letter(char c) { return ((c | 32) >= 'a' && (c | 32) <= 'z') || c == '_' || (c & 0x80) != 0; }

/// Length of "$tag$" at the start of `text`; zero: there is none.
size_t dollar_tag(std::string_view text) {
  size_t n = 1;
  while (n < text.size() && (is_letter(text[n]) || (n > 1 && is_digit(text[n])))) ++n;
  return n < text.size() && text[n] == '$' ? n + 1 : 0;
}

size_t digits(std::string_view text, size_t from) {
  size_t n = from;
  while (n < text.size() && is_digit(text[n])) ++n;
  return n - from;
}

/// Behind the quote that closes the escaped string at the start of `text` (E'...'); npos: there is none.
size_t escaped_end(std::string_view text) {
  for (size_t i = 2; i < text.size(); ++i) {
    if (text[i] == '\\') {
      ++i;
    } else if (text[i] == '\'') {
      if (i + 1 == text.size() || text[i + 1] != '\'') return i + 1;
      ++i;
    }
  }
  return text.npos;
}

/// A bracket that opens here belongs to an array: ARRAY[1, 2], ARRAY[[1], [2]], a[1], f(x)[1], int[].
bool opens_array(std::string_view text, const Tokens& tokens, size_t at, bool inside) {
  if (tokens.empty()) return false;
  const Token& before = tokens.back();
  const std::string_view word = text.substr(before.offset, before.size);
  if (before.kind == TokenKind::word && sql::equal_nocase(word, "ARRAY")) return true;
  if (inside && (word == "[" || word == ",")) return true;
  const bool operand = before.kind == TokenKind::word || before.kind == TokenKind::quoted || word == ")" || word == "]" ||
                       before.form == Form::numbered;
  return operand && (before.end() == at || text.substr(at).starts_with("[]"));
}

/// To SQLite a parameter ends each of a@@to_tsquery('a'), a<@b, a#b and a[1:b].
bool is_operator_before_name(std::string_view text, const sql::Token& plain, const Tokens& before, bool in_brackets) {
  const size_t at = plain.offset;
  const char last = !before.empty() && before.back().end() == at ? text[at - 1] : ' ';
  if (text[at] == '@' && last == '@') return true;
  if (plain.kind != TokenKind::parameter || plain.size < 2 || is_digit(text[at + 1])) return false;
  if (text[at] == ':')
    return in_brackets && (before.back().kind != TokenKind::symbol || before.is_any(before.size() - 1, {"[", "]", ")"}));
  return text[at] == '#' || (text[at] == '@' && (last == '<' || text[at + 1] == '$'));
}

/// The token at `at`, where space has been skipped, if it is one that only PostgreSQL has; size zero: it is not.
Token own(std::string_view text, const sql::Token& plain, const Tokens& before, size_t open_brackets) {
  const size_t at = plain.offset;
  const std::string_view rest = text.substr(at);
  const auto token = [&](TokenKind kind, size_t size, Form form) { return Token{{kind, at, size}, form}; };
  if (rest.starts_with("::")) return token(TokenKind::symbol, 2, Form::cast);
  if (is_operator_before_name(text, plain, before, open_brackets > 0)) return token(TokenKind::illegal, 1, Form::plain);
  if (rest.starts_with('[') && opens_array(text, before, at, open_brackets > 0))
    return token(TokenKind::symbol, 1, Form::bracket);
  if (rest.starts_with(']') && open_brackets > 0) return token(TokenKind::symbol, 1, Form::bracket);
  if (plain.kind == TokenKind::word && plain.size == 1 && (rest[0] | 32) == 'e' && rest.size() > 1 && rest[1] == '\'') {
    const size_t end = escaped_end(rest);
    return end == rest.npos ? token(TokenKind::illegal, rest.size(), Form::plain) : token(TokenKind::string, end, Form::escaped);
  }
  if (rest.starts_with('$')) {
    if (const size_t count = digits(rest, 1); count > 0) return token(TokenKind::parameter, count + 1, Form::numbered);
    const size_t tag = dollar_tag(rest);
    const size_t close = tag == 0 ? rest.npos : rest.find(rest.substr(0, tag), tag);
    if (close != rest.npos) return token(TokenKind::string, close + tag, Form::dollars);
    if (tag != 0) return token(TokenKind::illegal, rest.size(), Form::plain);
  }
  return token(TokenKind::end, 0, Form::plain);
}

/// A number of at most `count` digits of that base at the start of `text`, which loses them.
uint32_t take_number(std::string_view& text, size_t count, int base) {
  uint32_t value = 0;
  const char* const end = std::from_chars(text.data(), text.data() + std::min(count, text.size()), value, base).ptr;
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  return value;
}

/// Behind \u; the two halves of a surrogate pair are one character.
uint32_t take_character(std::string_view& text) {
  const uint32_t code = take_number(text, 4, 16);
  if ((code & 0xfc00) != 0xd800 || !text.starts_with("\\u")) return code;
  std::string_view rest = text.substr(2);
  const uint32_t low = take_number(rest, 4, 16);
  if ((low & 0xfc00) != 0xdc00) return code;
  text = rest;
  return 0x10000 + ((code & 0x3ff) << 10 | (low & 0x3ff));
}

std::string unescape(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const char c = text.front();
    text.remove_prefix(1);
    if (c == '\'' && text.starts_with('\'')) text.remove_prefix(1);
    if (c != '\\' || text.empty()) {
      out += c;
      continue;
    }
    const char escape = text.front();
    if (escape >= '0' && escape <= '7') {
      out += static_cast<char>(take_number(text, 3, 8));
      continue;
    }
    text.remove_prefix(1);
    if (const size_t known = std::string_view{"bfnrt"}.find(escape); known != text.npos) out += "\b\f\n\r\t"[known];
    else if (escape == 'x') out += static_cast<char>(take_number(text, 2, 16));
    else if (escape == 'u') append_utf8(out, take_character(text));
    else if (escape == 'U') append_utf8(out, take_number(text, 8, 16));
    else out += escape;
  }
  return out;
}

/// Behind white space and comments, which nest.
size_t skip_space(std::string_view text, size_t at) {
  size_t depth = 0;
  while (at < text.size()) {
    const std::string_view rest = text.substr(at);
    if (rest.starts_with("/*") || (depth > 0 && rest.starts_with("*/"))) {
      depth += rest.front() == '/' ? 1 : size_t{0} - 1;
      at += 2;
    } else if (depth == 0 && rest.starts_with("--")) {
      at = std::min(text.find('\n', at), text.size());
    } else if (depth > 0 || rest.front() == ' ' || (rest.front() >= '\t' && rest.front() <= '\r')) {
      ++at;
    } else {
      break;
    }
  }
  return at;
}

}  // namespace

size_t Tokens::index_at(size_t offset) const {
  return static_cast<size_t>(std::ranges::lower_bound(all_, offset, {}, &Token::offset) - all_.begin());
}

size_t Tokens::next_outside(size_t i) const {
  int depth = 0;
  do depth += text(i) == "(" || text(i) == "[" ? 1 : text(i) == ")" || text(i) == "]" ? -1 : 0;
  while (++i < last() && depth > 0);
  return i;
}

std::string_view Tokens::cut(size_t first, size_t end) const {
  return first >= end ? "" : text_.substr((*this)[first].offset, (*this)[end - 1].end() - (*this)[first].offset);
}

bool Tokens::is_any(size_t i, Words words) const {
  const std::string_view written = text(i);
  if (written.empty()) return std::ranges::any_of(words, &std::string_view::empty);
  const int first = written[0] | ' ';  // in either case
  for (const std::string_view word : words)
    if (word.size() == written.size() && (word[0] | ' ') == first && is(i, word)) return true;
  return false;
}

Tokens scan(std::string_view text) {
  Tokens tokens;
  tokens.text_ = text;
  tokens.all_.reserve(text.size() / 4 + 1);
  size_t open_brackets = 0;
  for (size_t at = 0;;) {
    const sql::Token plain = sql::Lexer{text, skip_space(text, at)}.next();
    at = plain.end();
    const bool is_plain = plain.kind == TokenKind::end || (plain.kind == TokenKind::word && plain.size > 1);
    const Token token = is_plain ? Token{{TokenKind::end, at, 0}} : own(text, plain, tokens, open_brackets);
    if (token.size == 0) {
      tokens.all_.push_back({plain});
      if (plain.kind == TokenKind::end) return tokens;
      continue;
    }
    if (token.form == Form::bracket) text[token.offset] == '[' ? ++open_brackets : --open_brackets;
    tokens.all_.push_back(token);
    at = token.end();
  }
}

Token first_token(std::string_view text) { return {sql::Lexer{text, skip_space(text, 0)}.next()}; }

std::string content(std::string_view text, const Token& token) {
  const std::string_view whole = text.substr(token.offset, token.size);
  if (token.form == Form::escaped) return unescape(whole.substr(2, whole.size() - 3));
  const size_t tag = dollar_tag(whole);
  return std::string{whole.substr(tag, whole.size() - 2 * tag)};
}

std::string literal(std::string_view text, const Token& token) {
  return token.form == Form::plain ? sql::unquote(text.substr(token.offset, token.size)) : content(text, token);
}

std::vector<std::string_view> called_names(std::string_view body) {
  const Tokens tokens = scan(body);
  std::vector<std::string_view> out;
  for (size_t i = 0; i + 2 < tokens.size(); ++i)
    if (tokens.is_name(i) && tokens.is(i + 1, "(")) out.push_back(tokens.cut(tokens.is(i - 1, ".") ? i - 2 : i, i + 1));
  return out;
}

std::vector<std::string_view> split(std::string_view script) {
  // Most are one statement with nothing around it but a semicolon.
  const std::string_view bare = script.substr(0, script.find_last_not_of("; \n") + 1);
  const bool is_bare = !bare.empty() && is_letter(bare.front()) && bare.front() > 0 && bare.back() > ' ';
  if (is_bare && !bare.contains(';') && !bare.contains("--") && !bare.contains("/*")) return {bare};
  const Tokens tokens = scan(script);
  std::vector<std::string_view> out;
  size_t begin = 0;  // of the statement in hand: its first token
  int depth = 0;     // of parentheses, in which a rule has its statements
  bool atomic = false;
  for (size_t i = 0; i < tokens.size(); ++i) {
    const bool end = tokens[i].kind == TokenKind::end;
    depth += tokens.is(i, "(") ? 1 : tokens.is(i, ")") ? -1 : 0;
    atomic =
        atomic || (tokens.is(begin, "CREATE") && tokens.is(i, "BEGIN") && tokens.is(i + 1, "ATOMIC") && !tokens.is(i + 2, "END"));
    if (!end && tokens[i].kind != TokenKind::semicolon) continue;
    const size_t word = begin + (tokens.is_any(begin + 1, {"TEMP", "TEMPORARY"}) ? 2 : 1);
    bool trigger = tokens.is(begin, "CREATE") && tokens.is(word, "TRIGGER");
    for (size_t at = word; trigger && at < i && !tokens.is(at, "BEGIN"); ++at)
      trigger = !tokens.is(at, "EXECUTE");  // which has no body
    const bool inside =
        (trigger || atomic) && !(i > begin + 1 && tokens.is(i - 1, "END") && tokens[i - 2].kind == TokenKind::semicolon);
    const bool in_rule =
        depth > 0 && tokens.is(begin, "CREATE") && tokens.is(begin + (tokens.is(begin + 1, "OR") ? 3 : 1), "RULE");
    if ((inside || in_rule) && !end) continue;
    depth = 0, atomic = false;
    if (i > begin) out.push_back(tokens.cut(begin, i));
    begin = i + 1;
  }
  return out;
}

size_t explained_execute(std::string_view text) {
  sql::Lexer lexer{text};
  sql::Token token = lexer.next();
  const auto is = [&](std::string_view word) { return sql::equal_nocase(text.substr(token.offset, token.size), word); };
  if (!is("EXPLAIN")) return 0;
  if (token = lexer.next(); is("("))
    while (token.kind != sql::TokenKind::end && !is(")") && !is("SELECT")) token = lexer.next();
  while (is(")") || is("ANALYZE") || is("ANALYSE") || is("VERBOSE") || is("ROUTE")) token = lexer.next();
  return is("EXECUTE") ? token.offset : 0;
}

bool nests_too_deeply(std::string_view text) {
  // SQLite's parser takes no more than half as many, and each level has its place on the stack.
  constexpr size_t nesting_max = 200;
  const auto opens = [](char c) { return c == '(' || c == '['; };
  if (text.size() <= nesting_max || std::ranges::count_if(text, opens) <= static_cast<ptrdiff_t>(nesting_max)) return false;
  size_t depth = 0;
  for (const Token& token : scan(text)) {
    if (token.kind != sql::TokenKind::symbol || token.size != 1) continue;
    const char c = text[token.offset];
    if (opens(c) && ++depth > nesting_max) return true;
    if ((c == ')' || c == ']') && depth > 0) --depth;
  }
  return false;
}

bool may_have_comments(std::string_view text) { return text.contains("/*") || text.contains("--"); }

std::vector<Token> numbered_parameters(std::string_view text) {
  std::vector<Token> found;
  for (const Token& token : scan(text))
    if (token.form == Form::numbered) found.push_back(token);
  return found;
}

}  // namespace ddb::pg
