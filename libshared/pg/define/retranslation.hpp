// Stored expressions that have to be written again: a column of theirs gets another type, or an earlier release wrote them with SQLite's
// operators, which compute something else than a query does.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// One definition of a table, and the statements, in SQLite's words, that replace it.
struct Retranslation {
  std::string_view kind;    // check, index, key, generated or default
  std::string name;         // of the constraint, the index or the column
  std::string words;        // its expressions, as PostgreSQL shows them; empty: it is only made again to keep its name
  std::string drop = {};    // empty: there is nothing to drop first
  std::string create = {};  // if it rewrites rows, only what follows ALTER TABLE and the table's name
  std::string value = {};   // the new expression of a generated column

  bool rewrites_rows() const { return kind == "generated" || kind == "key"; }
};

/// Those that read as PostgreSQL's would be stored otherwise today.
std::vector<Retranslation> outdated_expressions(const sql::Schema& schema, const sql::Table& table);

/// Indexes and generated columns that have a copy of a function that has been replaced. `path`: as Reading has it. Throws a queries::Refusal.
std::vector<Retranslation> renewed_expressions(const sql::Schema& schema, const sql::Table& table,
                                               const std::optional<std::vector<std::string>>& path);

/// Those that change when the columns have the types of `retyped`. Outdated ones stay. Throws a queries::Refusal if one does not take these types.
std::vector<Retranslation> retyped_expressions(const sql::Schema& schema, const sql::Table& table, const sql::Table& retyped);

}  // namespace ddb::pg
