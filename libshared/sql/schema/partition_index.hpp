// A partitioned table stores the rows of all its partitions together, in the order of its primary key. If that does not begin with the
// partition key, the table gets an index that does. So a condition on that key reads only the rows that it selects, and so does a
// statement on one partition. No statement can name the index, and no catalog or dump shows it.
#pragma once

#include <cstdint>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// True if the table is partitioned, lacks the index, and cannot do without.
bool needs_partition_index(const Table& table);
/// Only for a table that needs it, and that nobody else can see yet.
void add_partition_index(Table& table, uint64_t id);
/// Gives an altered table the index that it had.
void inherit_partition_index(Table& table, const Table& before);

}  // namespace ddb::sql
