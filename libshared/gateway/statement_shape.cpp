#include "gateway/statement_shape.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "sql/parse/lexer.hpp"

namespace ddb::gateway {

namespace {

using sql::is_digit;

struct ShapeToken {
  enum class Kind : uint8_t { word, name, symbol, value, more };  // name: quoted; more: the rest of a list
  Kind kind = Kind::symbol;
  std::string_view text{};
  bool spaced = false;  // space or a comment stands before it

  bool is(std::string_view word) const {
    return text.size() == word.size() && kind == Kind::word && sql::equal_nocase(text, word);
  }
  bool is(char symbol) const { return kind == Kind::symbol && text.starts_with(symbol); }
};

bool begins_word(char c) { return (sql::lower(c) >= 'a' && sql::lower(c) <= 'z') || c == '_' || (c & 0x80) != 0; }

/// Cuts tokens of both dialects. It is not the lexer of either: it has to find where values end, and may take the rest as it comes.
class ShapeScanner {
 public:
  ShapeScanner(std::string_view text, Protocol protocol) : text_{text}, sqlite_{protocol != Protocol::postgresql} {}

  /// An empty text: the end.
  ShapeToken next() {
    const size_t before = at_;
    skip_space();
    const size_t begin = at_;
    const ShapeToken::Kind kind = at_ < text_.size() ? take() : ShapeToken::Kind::symbol;
    return {kind, text_.substr(begin, at_ - begin), begin > before};
  }

 private:
  char peek(size_t ahead = 0) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0'; }
  void skip_past(std::string_view end) { at_ = std::min(text_.find(end, at_), text_.size() - end.size()) + end.size(); }
  void skip_word() {
    while (begins_word(peek()) || is_digit(peek()) || peek() == '$') ++at_;
  }

  void skip_space() {
    while (at_ < text_.size()) {
      if (static_cast<unsigned char>(peek()) <= ' ') ++at_;
      else if (peek() == '-' && peek(1) == '-') skip_past("\n");
      else if (peek() == '/' && peek(1) == '*') skip_comment();
      else return;
    }
  }

  /// They nest in PostgreSQL.
  void skip_comment() {
    size_t depth = 0;
    do {
      const bool opens = peek() == '/' && peek(1) == '*' && (depth == 0 || !sqlite_);
      const bool closes = peek() == '*' && peek(1) == '/';
      depth = depth + (opens ? 1 : 0) - (closes ? 1 : 0);
      at_ += opens || closes ? 2 : 1;
    } while (depth > 0 && at_ < text_.size());
  }

  void skip_quoted(bool backslashes) {
    const char quote = text_[at_++];
    while (at_ < text_.size() && (peek() != quote || peek(1) == quote))
      at_ += peek() == quote || (backslashes && peek() == '\\') ? 2 : 1;
    at_ = std::min(at_ + 1, text_.size());
  }

  void skip_number() {
    for (++at_; begins_word(peek()) || is_digit(peek()) || peek() == '.' ||
                ((peek() == '+' || peek() == '-') && sql::lower(text_[at_ - 1]) == 'e');)
      ++at_;
  }

  /// $1, or $tag$text$tag$.
  void skip_dollars() {
    const size_t begin = at_++;
    const bool numbered = is_digit(peek());
    while (is_digit(peek()) || (!numbered && begins_word(peek()))) ++at_;
    if (numbered || peek() != '$') return;
    ++at_;
    skip_past(text_.substr(begin, at_ - begin));
  }

  ShapeToken::Kind take() {
    using enum ShapeToken::Kind;
    const char c = peek();
    if (c == '"' || c == '`') return skip_quoted(false), name;
    if (c == '\'') return skip_quoted(false), value;
    if (peek(1) == '\'' && std::string_view{"bexn"}.contains(sql::lower(c)))
      return ++at_, skip_quoted(!sqlite_ && sql::lower(c) == 'e'), value;
    if (begins_word(c)) return skip_word(), word;
    if (is_digit(c) || (c == '.' && is_digit(peek(1)))) return skip_number(), value;
    if (sqlite_ && std::string_view{"?:@$"}.contains(c)) return ++at_, skip_word(), value;
    if (c == '$') return skip_dollars(), value;
    return ++at_, symbol;
  }

  const std::string_view text_;
  const bool sqlite_;
  size_t at_ = 0;
};

/// Collects the tokens of a shape.
class ShapeBuilder {
 public:
  ShapeBuilder() { tokens_.reserve(32); }

  void add(ShapeToken token) {
    if (names_a_value(token)) token.kind = Kind::value;
    if (token.kind == Kind::value && is_digit(token.text.front()) && back(0).is("BY")) token.kind = Kind::word;  // of a column
    if (token.kind == Kind::value && ends_in_sign()) {
      token.spaced = back(0).spaced;
      tokens_.pop_back();
    }
    tokens_.push_back(token);
    if (token.is('(')) opened_.push_back(tokens_.size() - 1);
    if (!token.is(')') || opened_.empty()) return;
    shorten(opened_.back());
    opened_.pop_back();
  }

  StatementShape finish() {
    while (back(0).is(';')) tokens_.pop_back();
    return {.id = hash(), .verb = verb(), .text = text()};
  }

 private:
  using Kind = ShapeToken::Kind;

  const ShapeToken& at(size_t i) const {
    static constexpr ShapeToken none;
    return i < tokens_.size() ? tokens_[i] : none;
  }
  const ShapeToken& back(size_t n) const { return at(tokens_.size() - 1 - n); }

  /// Programs make up names of savepoints and prepared statements; and SQLite takes "text" for a string.
  bool names_a_value(const ShapeToken& token) const {
    if (token.kind == Kind::name && back(0).is("PASSWORD")) return true;
    return token.kind != Kind::symbol && (back(0).is("SAVEPOINT") || back(0).is("DEALLOCATE")) && !token.is("ALL");
  }

  /// A minus that is no subtraction, as far as that can be told without knowing keywords.
  bool ends_in_sign() const { return back(0).is('-') && back(1).kind == Kind::symbol && !back(1).is(')') && !back(1).is(']'); }

  /// The parenthesis at `open` was just closed.
  void shorten(size_t open) {
    const auto is_listed = [](const ShapeToken& one) { return one.kind == Kind::value || one.is(','); };
    if (at(open - 1).is("IN") && at(open + 1).kind == Kind::value &&
        std::all_of(tokens_.begin() + open + 1, tokens_.end() - 1, is_listed)) {
      tokens_.resize(open + 2);
      tokens_.insert(tokens_.end(), {{.kind = Kind::more}, {.kind = Kind::symbol, .text = ")"}});
    } else if (at(open - 1).is("VALUES")) {
      rows_end_ = tokens_.size();
    } else if (open == rows_end_ + 1 && at(rows_end_).is(',')) {
      tokens_.resize(rows_end_);
      if (back(0).kind != Kind::more) tokens_.push_back({.kind = Kind::more});
      rows_end_ = tokens_.size();
    }
  }

  /// FNV-1a.
  uint64_t hash() const {
    uint64_t hash = 0xcbf29ce484222325;
    const auto mix = [&](char c) { hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3; };
    for (const ShapeToken& one : tokens_) {
      mix(static_cast<char>(one.kind));
      if (one.kind == Kind::value) continue;
      for (const char c : one.text) mix(one.kind == Kind::word ? sql::lower(c) : c);
    }
    return hash;
  }

  Verb verb() const {
    using enum Verb;
    static constexpr auto verbs = std::to_array<std::pair<std::string_view, Verb>>({{"SELECT", select},
                                                                                    {"VALUES", select},
                                                                                    {"TABLE", select},
                                                                                    {"INSERT", insert},
                                                                                    {"REPLACE", insert},
                                                                                    {"UPDATE", update},
                                                                                    {"DELETE", erase},
                                                                                    {"BEGIN", begin},
                                                                                    {"START", begin},
                                                                                    {"COMMIT", commit},
                                                                                    {"END", commit},
                                                                                    {"ROLLBACK", rollback},
                                                                                    {"ABORT", rollback},
                                                                                    {"CREATE", definition},
                                                                                    {"ALTER", definition},
                                                                                    {"DROP", definition}});
    if (at(0).is('(')) return select;
    int depth = 0;
    for (const ShapeToken& one : tokens_) {
      depth += one.is('(') ? 1 : one.is(')') ? -1 : 0;
      for (const auto& [word, verb] : verbs)
        if (depth == 0 && one.is(word)) return verb;
      if (!at(0).is("WITH")) break;
    }
    return other;
  }

  std::string text() const {
    std::string out;
    size_t values = 0;
    for (size_t i = 0; i < tokens_.size() && out.size() <= statement_bytes_shown; ++i) {
      if (tokens_[i].spaced && i > 0) out += ' ';
      if (tokens_[i].kind == Kind::value) out.append("$").append(std::to_string(++values));
      else out += tokens_[i].kind == Kind::more ? " /*, ... */" : tokens_[i].text.substr(0, statement_bytes_shown + 1);
    }
    out.resize(shown_part(out).size());
    return out;
  }

  std::vector<ShapeToken> tokens_;
  std::vector<size_t> opened_;  // parentheses that are not closed yet
  size_t rows_end_ = SIZE_MAX;  // behind the rows of the last VALUES
};

/// SQLite takes "text" for a string wherever it can be one and no column has that name.
bool may_be_string(const ShapeToken& earlier, const ShapeToken& before, const ShapeToken& after) {
  if (before.is("FROM")) return earlier.is("DISTINCT");
  return !before.is('.') && !after.is('.') && !before.is("JOIN") && !before.is("INTO") && !before.is("UPDATE") &&
         !before.is("TABLE");
}

}  // namespace

std::string_view name_of(Verb verb) {
  constexpr std::array<std::string_view, verb_count> names{"select", "insert",   "update",     "delete", "begin",
                                                           "commit", "rollback", "definition", "other"};
  return names[static_cast<size_t>(verb)];
}

StatementShape shape_of(std::string_view statement, Protocol protocol) {
  ShapeScanner scanner{statement, protocol};
  ShapeBuilder builder;
  ShapeToken earlier, before;
  for (ShapeToken token = scanner.next(); !token.text.empty();) {
    const ShapeToken after = scanner.next();
    // The oracle's log keeps the shapes of programs (PS3), so these lose a name rather than show a string.
    if (protocol == Protocol::program && token.text.starts_with('"') && may_be_string(earlier, before, after))
      token.kind = ShapeToken::Kind::value;
    builder.add(token);
    earlier = std::exchange(before, std::exchange(token, after));
  }
  return builder.finish();
}

void add_crash_shape(CrashLine& line, std::string_view statement, Protocol protocol) {
  constexpr size_t name_bytes_max = 64;
  ShapeScanner scanner{statement, protocol};
  const size_t end = line.add(" statement=\"").text().size() + statement_bytes_shown;
  ShapeToken earlier, before;
  for (ShapeToken token = scanner.next(); !token.text.empty() && line.text().size() < end;) {
    const ShapeToken after = scanner.next();
    const bool is_value =
        token.kind == ShapeToken::Kind::value || (token.kind != ShapeToken::Kind::symbol && before.is("PASSWORD")) ||
        (protocol != Protocol::postgresql && token.text.starts_with('"') && may_be_string(earlier, before, after));
    if (token.spaced && !before.text.empty()) line.add(" ");
    line.add_escaped(is_value ? "?" : token.text.substr(0, name_bytes_max));
    earlier = std::exchange(before, std::exchange(token, after));
  }
  line.add("\"");
}

}  // namespace ddb::gateway
