// What Column::default_sql holds if it is no expression. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace ddb::sql {

struct DefaultLiteral {
  enum class Kind : uint8_t {
    other,  // a finite number, an expression, or nothing
    null,
    truth,     // `text`: true or false
    clock,     // `text`: CURRENT_TIMESTAMP or CURRENT_DATE
    text,      // `text`: without its quotes; also a name
    blob,      // `text`: in hexadecimal
    infinity,  // `text`: Infinity or -Infinity
  };
  Kind kind = Kind::other;
  std::string text = {};

  static DefaultLiteral decode(std::string_view sql);
};

/// Returns what stands behind DEFAULT for a Column::default_sql. A name means a text there, but not in parentheses.
std::string declared_default(std::string_view sql);
/// Returns the expression that computes a Column::default_sql, fit to be an operand anywhere.
std::string default_expression(std::string_view sql);
/// SQLite records a DEFAULT without the line break behind its last comment. Returns it with that.
std::string with_closed_comment(std::string_view sql);
/// Returns Column::default_sql for what stands behind DEFAULT.
std::string_view recorded_default(std::string_view clause);

}  // namespace ddb::sql
