// The reads that SQLite's authorizer does not report: those of the row that an upsert proposes.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "sql/access/authorizer.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// The columns that an upsert reads of `excluded`, if a trigger's function may have put something there that the caller must not see.
/// `SET c = excluded.c` shows nothing, so it is no read. One name may be every_column.
std::vector<std::string> proposed_reads(const ParsedStatement& s, const DmlHead& upsert, const Schema& schema,
                                        const Table& table);
/// Adds those of the steps that run. `s` is a change, or a CREATE TRIGGER, and `touched` has its other accesses.
void add_proposed_reads(const ParsedStatement& s, const std::vector<Head>& steps, const Schema& schema, std::set<Touch>& touched);

}  // namespace ddb::sql
