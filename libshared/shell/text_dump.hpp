// Writes a full-text table to a dump.
//
// A table with its own documents is dumped as any other. One without has only its tokens. FTS5 builds its index of them here, and the dump
// has the tables that FTS5 keeps it in, as the dumps of sqlite3 do.
#pragma once

#include "base/result.hpp"
#include "shell/dump.hpp"
#include "shell/spool.hpp"

namespace ddb::shell {

/// A real FTS5 table with the same definition and index; the same rows always give the same bytes. Errors: as dump_token_index().
Result<std::unique_ptr<Spool>> text_in_spool(sql::Session& session, const sql::Table& table);

/// The statement that sets the rank function, if there is one; for a table with its own documents.
Result<void> dump_rank(sql::Session& session, const sql::Table& table, DumpSink& sink);
/// All of a table without. Takes temporary files as large as its index. Errors: those of session, sink, Sorter and Spool.
Result<void> dump_token_index(sql::Session& session, const sql::Table& table, DumpSink& sink);

}  // namespace ddb::shell
