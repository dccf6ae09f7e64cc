// The reads that SQLite's authorizer does not report: those of the row that an upsert proposes.
#pragma once

#include <string>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// The columns that an upsert reads of `excluded`, if a trigger's function may have put something there that the caller must not see.
/// `SET c = excluded.c` shows nothing, so it is no read. One name may be every_column.
std::vector<std::string> proposed_reads(const ParsedStatement& s, const Schema& schema, const Table& table);

}  // namespace ddb::sql
