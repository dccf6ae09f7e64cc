// What is said of a table and its columns for people: comments in CREATE TABLE, which SQLite reads over and keeps through every ALTER.
//
//   CREATE TABLE t(/* comment: who owes what */ id /* comment: never given twice */ INTEGER PRIMARY KEY)
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// `token`: the name of a column, or the first parenthesis of a table or an index. Empty: there is none.
std::string comment_behind(const ParsedStatement& create, size_t token);
/// The statement with another comment there, or with none if `text` is empty.
std::string with_comment_behind(const ParsedStatement& create, size_t token, std::string_view text);
/// The same. `column`: one that it has; empty: of the table or index.
std::string with_comment(const ParsedStatement& create, std::string_view column, std::string_view text);

}  // namespace ddb::sql
