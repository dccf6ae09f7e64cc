// What is said of a table and its columns for people: comments in CREATE TABLE, which SQLite reads over and keeps through every ALTER.
//
//   CREATE TABLE t(/* comment: who owes what */ id /* comment: never given twice */ INTEGER PRIMARY KEY)
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// `column`: empty: of the table. Empty: nothing is said.
std::string comment_on(const ParsedStatement& create, std::string_view column);
/// The statement with another comment; empty: without.
std::string with_comment(const ParsedStatement& create, std::string_view column, std::string_view text);

}  // namespace ddb::sql
