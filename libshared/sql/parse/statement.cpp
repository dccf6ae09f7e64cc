#include "sql/parse/statement.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/lexer.hpp"

namespace ddb::sql {

namespace {

constexpr size_t word_bytes_max = 256;  // a longer one is no keyword, and its two parts mean the same as the whole

/// The size of a parameter, by a bounded lookahead. Tcl's $name(suffix) may hold semicolons and quotes, but no blank.
/// A suffix that the next piece may still close reaches the end of the text.
size_t parameter_size(std::string_view text, const Token& token) {
  const std::string_view ahead = text.substr(token.offset, word_bytes_max);
  const size_t name = std::min(token.size, text.substr(token.offset, token.size).find('('));
  if (ahead.front() == '?' || name >= ahead.size() || ahead[name] != '(') return name;
  const size_t stop = ahead.find_first_of(") \n\t\r\f", name);
  if (stop == std::string_view::npos) return ahead.size() < word_bytes_max ? ahead.size() : name;
  return ahead[stop] == ')' ? stop + 1 : name;
}

}  // namespace

void StatementSplitter::feed(std::string_view text) {
  if (begin_ > 0) before_ = text_[begin_ - 1];
  text_.erase(0, begin_);
  end_ -= begin_;
  scanned_ -= begin_;
  opened_ -= std::min(opened_, begin_);
  begin_ = 0;
  text_ += text;
}

void StatementSplitter::pass() {
  line_ += static_cast<size_t>(std::count(text_.begin() + static_cast<ptrdiff_t>(begin_),
                                          text_.begin() + static_cast<ptrdiff_t>(end_), '\n'));
  begin_ = end_;
}

std::optional<bool> StatementSplitter::next_command(std::string_view& command, bool ended) {
  if (has_token_ || !skip_blanks()) return false;
  const size_t dot = scanned_;
  if ((text_[dot] != '.' && text_[dot] != '#') || (dot == 0 ? before_ : text_[dot - 1]) != '\n') return false;
  const size_t newline = text_.find('\n', dot + command_bytes_);
  if (newline == std::string::npos && !ended) {
    opened_ = dot;
    command_bytes_ = text_.size() - dot;
    return std::nullopt;
  }
  pass();
  end_ = scanned_ = newline == std::string::npos ? text_.size() : newline + 1;
  restart();
  command = std::string_view{text_}.substr(begin_, end_ - begin_);
  return true;
}

void StatementSplitter::skip(size_t bytes) {
  pass();
  end_ = scanned_ = begin_ + bytes;
  restart();
}

void StatementSplitter::restart() {
  state_ = State::start;
  closer_ = {};
  command_bytes_ = 0;
  has_token_ = false;
}

void StatementSplitter::open(std::string_view closer, size_t opener_bytes) {
  closer_ = closer;
  opened_ = scanned_;
  scanned_ += opener_bytes;
}

/// False: the text ends first.
bool StatementSplitter::skip_to_closer() {
  const bool doubles = closer_ == "'" || closer_ == "\"" || closer_ == "`";  // twice, it stands for itself
  for (size_t at = 0; (at = text_.find(closer_, scanned_)) != std::string::npos; scanned_ = at + 2) {
    scanned_ = at;
    if (doubles && at + 1 == text_.size()) return false;
    if (doubles && text_[at + 1] == text_[at]) continue;
    scanned_ += std::exchange(closer_, {}).size();
    return true;
  }
  scanned_ = std::max(scanned_, text_.size() + 1 - closer_.size());
  return false;
}

/// Up to the next token. False: the text ends first. Unlike the lexer, it can go on in the next piece.
bool StatementSplitter::skip_blanks() {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  while (closer_.empty() || skip_to_closer()) {
    scanned_ = std::min(text_.find_first_not_of(" \n\t\r\f", scanned_), text_.size());
    const std::string_view ahead = std::string_view{text_}.substr(scanned_);
    if (ahead.starts_with("--")) open("\n", 2);
    else if (ahead.starts_with("/*")) open("*/", 2);
    else if (ahead.starts_with(byte_order_mark)) scanned_ += byte_order_mark.size();
    else return !ahead.empty();
  }
  return false;
}

/// `token` touches the end of the text. It is read again with the next piece only if it is short.
void StatementSplitter::suspend(const Token& token) {
  constexpr std::string_view openers = "'\"`[", closers = "'\"`]";
  if (!skip_blanks()) return;
  const size_t quote = token.offset + (token.size > 1 && lower(text_[token.offset]) == 'x' && text_[token.offset + 1] == '\'' ? 1 : 0);
  const size_t kind = openers.find(text_[quote]);
  if (kind == std::string_view::npos && token.size <= word_bytes_max) return;
  ends_statement(token);
  if (kind == std::string_view::npos) scanned_ = token.end();
  else open(closers.substr(kind, 1), quote + 1 - token.offset);
}

bool StatementSplitter::next(std::string_view& statement) {
  pass();
  if (!skip_blanks()) return false;
  Lexer lexer{text_, scanned_};
  for (;;) {
    Token token = lexer.next();
    if (token.kind == TokenKind::parameter) {
      token.size = parameter_size(text_, token);
      lexer = Lexer{text_, token.end()};
    }
    // A token that touches the end of the text may go on in the next piece.
    if (token.end() == text_.size() && token.kind != TokenKind::semicolon) return suspend(token), false;
    scanned_ = token.end();
    if (!ends_statement(token)) continue;
    restart();
    end_ = scanned_;
    statement = std::string_view{text_}.substr(begin_, end_ - begin_);
    return true;
  }
}

bool StatementSplitter::ends_statement(const Token& token) {
  has_token_ = true;
  const bool semicolon = token.kind == TokenKind::semicolon;
  const std::string_view word =
      token.kind == TokenKind::word ? std::string_view{text_}.substr(token.offset, token.size) : std::string_view{};
  const auto is = [&](std::string_view keyword) { return equal_nocase(word, keyword); };
  switch (state_) {
    case State::start:
      if (is("EXPLAIN") || is("QUERY") || is("PLAN")) return false;
      state_ = is("CREATE") ? State::create : State::plain;
      return semicolon;
    case State::create:
      if (is("TEMP") || is("TEMPORARY")) return false;
      state_ = is("TRIGGER") ? State::body : State::plain;
      return semicolon;
    case State::plain: return semicolon;
    case State::body:
    case State::body_semi:
      if (semicolon) {
        state_ = State::body_semi;
      } else {
        state_ = state_ == State::body_semi && is("END") ? State::body_end : State::body;
      }
      return false;
    case State::body_end:
      if (!semicolon) state_ = State::body;
      return semicolon;
  }
  return semicolon;
}

bool is_blank(std::string_view sql) {
  Lexer lexer{sql};
  for (Token token = lexer.next();; token = lexer.next()) {
    if (token.kind == TokenKind::end) return true;
    if (token.kind != TokenKind::semicolon) return false;
  }
}

std::string_view terminator_of(std::string_view statement) {
  if (!statement.contains("--")) return ";";
  const std::vector<Token> tokens = tokenize(statement);
  const size_t end = tokens.size() > 1 ? tokens[tokens.size() - 2].end() : 0;
  return statement.substr(end).contains("--") ? "\n;" : ";";
}

std::string on_one_line(std::string_view statement) {
  std::string line;
  size_t end = 0;
  for (const Token& token : tokenize(statement)) {
    std::string gap{statement.substr(end, token.offset - end)};
    if (gap.contains("--") && !gap.contains("/*")) gap = " ";
    for (size_t at = gap.contains("--") ? gap.size() : 0; at < gap.size(); ++at) {
      if (gap.compare(at, 2, "/*") == 0) at = std::min(gap.find("*/", at + 2), gap.size());  // it may store a user's text
      else if (gap[at] == '\n' || gap[at] == '\r' || gap[at] == '\t') gap[at] = ' ';
    }
    line.append(gap).append(statement.substr(token.offset, token.size));
    end = token.end();
  }
  return line;
}

bool has_same_tokens(std::string_view a, std::string_view b) {
  return std::ranges::equal(tokenize(a), tokenize(b), [&](Token x, Token y) { return a.substr(x.offset, x.size) == b.substr(y.offset, y.size); });
}

std::string_view before_password(std::string_view text) {
  constexpr std::string_view word = "password";
  const size_t at = to_lower(text).find(word);
  return at == std::string::npos ? text : text.substr(0, at + word.size());
}

bool has_comment(std::string_view text, std::string_view words) {
  size_t end = 0;
  for (const Token& token : tokenize(text)) {
    if (text.substr(end, token.offset - end).contains(words)) return true;
    end = token.end();
  }
  return false;
}

}  // namespace ddb::sql
