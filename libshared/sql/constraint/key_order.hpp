// Foreign keys act when the statement is over, for all rows at once (foreign_key_checks.hpp). SQLite has them act row by row, which shows
// where a statement comes to rows that an action has changed before, or a trigger looks at them.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "sql/schema/foreign_key.hpp"

namespace ddb::sql {

/// Parents, by their ids, whose children have to follow each row at once; true: and theirs each of them, for triggers run on the way.
std::map<uint64_t, bool> parents_that_show(const Schema& schema, const std::vector<ForeignKey>& keys);

/// CASCADE, SET NULL or SET DEFAULT.
bool acts(const ForeignKey& key);

}  // namespace ddb::sql
