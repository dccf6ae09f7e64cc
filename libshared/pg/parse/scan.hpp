// PostgreSQL's tokens: SQLite's, and the forms that only PostgreSQL has.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/lexer.hpp"

namespace ddb::pg {

enum class Form : unsigned char {
  plain,      // as SQLite cuts it
  cast,       // ::
  bracket,    // [ or ] of an array; elsewhere [name] is SQLite's quoting
  escaped,    // E'a\nb'
  dollars,    // $$text$$, $tag$text$tag$
  numbered,   // $1
};

struct Token : sql::Token {
  Form form = Form::plain;
};

/// The tokens of a text and a final `end`. An index beyond them gives `end` as well, because parsers look ahead in whatever clients send.
/// It refers to the text.
class Tokens {
 public:
  using Words = std::initializer_list<std::string_view>;

  const Token& operator[](size_t i) const { return i < all_.size() ? all_[i] : all_.back(); }
  size_t size() const { return all_.size(); }
  bool empty() const { return all_.empty(); }
  const Token& back() const { return all_.back(); }
  auto begin() const { return all_.begin(); }
  auto end() const { return all_.end(); }

  /// The index of `end`.
  size_t last() const { return all_.size() - 1; }
  /// The first that begins at or behind `offset`.
  size_t index_at(size_t offset) const;
  /// The next one, or the one behind the parenthesis or bracket that closes this one.
  size_t next_outside(size_t i) const;

  std::string_view text(size_t i) const { return text_.substr((*this)[i].offset, (*this)[i].size); }
  /// From the start of `first` to the end of the one before `end`.
  std::string_view cut(size_t first, size_t end) const;
  /// A keyword in any case, or a symbol.
  bool is(size_t i, std::string_view word) const { return sql::equal_nocase(text(i), word); }
  bool is_any(size_t i, Words words) const;
  bool is_name(size_t i) const { return (*this)[i].kind == sql::TokenKind::word || (*this)[i].kind == sql::TokenKind::quoted; }
  /// Without its quotes.
  std::string name(size_t i) const { return sql::unquote(text(i)); }

 private:
  friend Tokens scan(std::string_view text);
  std::string_view text_;
  std::vector<Token> all_;
};

/// Comments nest, as in PostgreSQL.
Tokens scan(std::string_view text);
/// Without looking at the others.
Token first_token(std::string_view text);

/// What an escaped or dollar-quoted string stands for.
std::string content(std::string_view text, const Token& token);
/// The same of any string.
std::string literal(std::string_view text, const Token& token);

/// Returns what stands before each opening parenthesis, with its schema: all that the body of a function may call.
std::vector<std::string_view> called_names(std::string_view body);

/// The statements of a query string, without their semicolons; those that are nothing but space and comments are left out.
/// A trigger's body holds semicolons, as in SQLite.
std::vector<std::string_view> split(std::string_view script);

/// Where EXECUTE begins in EXPLAIN [options] EXECUTE; zero: it is another statement.
size_t explained_execute(std::string_view text);
/// True if its parentheses and brackets are too deep for the parsers.
bool nests_too_deeply(std::string_view text);
/// Cheap, and never false for a text with comments.
bool may_have_comments(std::string_view text);
/// Its $1, $2 and so on, in the order of the text.
std::vector<Token> numbered_parameters(std::string_view text);

}  // namespace ddb::pg
