// Keys in a language's order, in a cluster whose machines have different versions of ICU.
//
// SV5  A table or an index records the version that has computed its keys and expressions. A process with another one neither writes
//      the table nor looks up its keys: it would miss rows, and store duplicates. It can scan the table, and so dump or rebuild it.
//
// Any thread.
#pragma once

#include <string>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql {

/// Of the orders of all languages in this process, such as "153.120.42"; "none" without ICU. The first call loads ICU.
const std::string& running_collation_version();
/// What to record for a definition that had the record `before`, if any.
std::string collation_version_for(const ExpressionUses& uses, const std::string& before = {});
/// A version of the table or its indexes that is not the running one; nullptr: there is none.
const std::string* other_collation_version(const Table& table);
/// 55000 if there is one, with both versions and the remedy.
Result<void> can_compute_keys(const Table& table);

}  // namespace ddb::sql
