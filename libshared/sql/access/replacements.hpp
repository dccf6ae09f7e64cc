// The deletions that SQLite's authorizer does not report: those of REPLACE, and of the commands of full-text tables.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "sql/access/authorizer.hpp"
#include "sql/parse/head.hpp"

namespace ddb::sql {

/// Whether the table has a key with ON CONFLICT REPLACE.
bool has_replacing_key(const Table& table);

/// The heads of the statements in the body of a CREATE TRIGGER.
std::vector<Head> trigger_steps(const ParsedStatement& trigger);

/// Adds a deletion for each table or view in which `steps` may replace rows, because of OR REPLACE or of a key with ON CONFLICT REPLACE.
/// `touched` has the accesses of the steps that run. `inherited`: they are a trigger's, and the statement that fires it says OR REPLACE.
void add_replacements(const std::vector<Head>& steps, bool inherited, const Schema& schema, std::set<Touch>& touched);

/// True if the triggers that `change` fires run with OR REPLACE. `touched` is a result of add_replacements().
bool passes_replace_on(const Touch& change, const std::set<Touch>& touched);

}  // namespace ddb::sql
