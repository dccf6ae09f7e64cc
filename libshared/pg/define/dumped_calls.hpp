// Finds the functions that a dumped translation calls.
//
// A definition without a source is dumped in SQLite's dialect, with calls such as pg_call('g(int)', ...). The same dump declares that
// function with PostgreSQL's names of types, so it is stored as g(integer) when the call arrives.
#pragma once

#include "pg/parse/source_editor.hpp"
#include "pg/parse/tree.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::define {

/// Gives such calls within a definition the names that their functions have in the schema. Returns false if none needs another.
bool respell_dumped_calls(const Node& definition, const sql::Schema& schema, SourceEditor& editor);

}  // namespace ddb::pg::define
