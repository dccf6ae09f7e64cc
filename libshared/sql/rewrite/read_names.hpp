// Names that mean something else over read tables than in a file of SQLite.
#pragma once

#include "sql/parse/schema.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// sqlite_schema and sqlite_master become "$schema". INDEXED BY goes if its index exists, because read tables choose for themselves.
/// `has_temporary_counters`: there is a temp.sqlite_sequence, which a name without a schema finds first.
void replace_names(const ParsedStatement& s, const Schema& schema, Replacements& changes, bool has_temporary_counters = false);
/// "t NOT INDEXED" in a query becomes the read table of t that takes no index, under t's name.
void replace_not_indexed(const ParsedStatement& s, const Schema& schema, Replacements& changes);

}  // namespace ddb::sql
