// Parsers of names that stand outside of statements: in values, settings and the declarations of columns.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::sql {

/// [[database.]schema.]name, as regclass and regtype take it. A part without quotes is folded to lower case.
struct WrittenName {
  std::string schema = {};  // empty: none
  std::string name = {};
  std::string rest = {};  // what follows, such as []

  static WrittenName of(std::string_view text);
  /// Reads the usual spellings without the lexer: one or two parts, each in lower case or in quotes. Returns nullopt for any other.
  static std::optional<WrittenName> of_plain(std::string_view text);
};

/// The names of a list such as search_path, without their quotes.
std::vector<std::string> listed_names(std::string_view list);

/// A column's declared type: names, and numbers in parentheses.
struct WrittenType {
  std::string name = {};         // all names in lower case, with one space between them
  std::string_view first = {};   // the first name as it is written; a view of the declaration
  std::string_view second = {};  // the same of the second
  std::string literal = {};      // a name in single quotes, which is not among the others
  std::vector<int32_t> numbers = {};

  static WrittenType of(std::string_view declared);
};

}  // namespace ddb::sql
