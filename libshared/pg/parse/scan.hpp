// PostgreSQL's tokens: SQLite's, and the forms that only PostgreSQL has.
#pragma once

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
class Tokens {
 public:
  void reserve(size_t count) { all_.reserve(count); }
  void push_back(const Token& token) { all_.push_back(token); }

  const Token& operator[](size_t i) const { return i < all_.size() ? all_[i] : all_.back(); }
  size_t size() const { return all_.size(); }
  bool empty() const { return all_.empty(); }
  const Token& front() const { return all_.front(); }
  const Token& back() const { return all_.back(); }
  auto begin() const { return all_.begin(); }
  auto end() const { return all_.end(); }

 private:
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

/// The statements of a query string, without their semicolons; those that are nothing but space and comments are left out.
/// A trigger's body holds semicolons, as in SQLite.
std::vector<std::string_view> split(std::string_view script);

}  // namespace ddb::pg
