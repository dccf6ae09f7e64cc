// Imports a full-text table from SQLite, and reindexes its documents. Without documents, it reads the tokens from FTS5's index.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/session.hpp"

struct sqlite3;

namespace ddb::shell {

/// Of a CREATE VIRTUAL TABLE that ddb takes; nullopt: it is of another module, or has a tokenizer or an option that FTS5 lacks here.
std::optional<sql::TextDefinition> loadable_text(std::string_view create);

/// The rows that the table has indexed in SQLite. Errors: failed, in SQLite's words.
Result<uint64_t> count_text_rows(sqlite3* from, const sql::TextDefinition& table);
/// The query that counts the same in ddb, of any table.
std::string count_query(const sql::Table& table);

/// Into the table of the same name, which is there and empty, with its rank function. `went_in` hears of each batch; its error ends the
/// work. Errors: failed, in SQLite's words, and those of the session.
Result<void> import_text(sqlite3* from, const sql::TextDefinition& table, sql::Session& session,
                         const std::function<Result<void>(uint64_t rows, uint64_t bytes)>& went_in);

}  // namespace ddb::shell
