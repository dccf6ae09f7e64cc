// Triggers that give a row other values before it is written, as PostgreSQL's do with NEW.a := b:
//
//   CREATE TRIGGER t BEFORE UPDATE ON person BEGIN
//     SELECT set_new('changed', datetime()) WHERE NEW.name <> OLD.name;
//   END
//
// SQLite's triggers cannot, so the statement that writes the row says the values itself. To SQLite set_new() is a function without an effect.
#pragma once

#include "sql/parse/answer.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/tree/statement_writer.hpp"
#include "sql/write/program_triggers.hpp"

namespace ddb::sql {

/// The same change with the values of the table's triggers, its parameters numbered; nullptr: none has any for it. refused: SET (a, b) = ...
SqlResult<StatementPtr> with_new_values(const ParsedStatement& s, const Head& head, const Table& table, const Schema& schema,
                                        const ProgramTriggers& programs, sqlite3* db);
/// True if a BEFORE UPDATE trigger may give the column another value: by set_new(), or by a stored function unless the column is a key.
bool is_set_by_trigger(const Schema& schema, const Table& table, const Column& column);

}  // namespace ddb::sql
