// Where the texts of a table and its indexes have expressions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "pg/depend/dependent.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::depend {

/// It refers to the table.
struct TableExpression {
  Dependent::Kind kind = Dependent::Kind::check;
  std::string name;      // of its column, constraint or index
  std::string_view sql;  // a part of the text of `index`, or else of the table
  const sql::Index* index = nullptr;
  size_t number = 0;  // within the index: its keys, and then its WHERE

  /// In PostgreSQL's words; nullopt: none were kept.
  std::optional<std::string> source(const sql::Table& table) const;
};

/// Its DEFAULTs, generated columns and CHECKs, and the computed keys and conditions of its indexes.
std::vector<TableExpression> expressions_of(const sql::Table& table);

}  // namespace ddb::pg::depend
