// A partition as the table that clients take it for: with the columns and keys of its parent, and its own indexes and constraints.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "pg/define/partition.hpp"
#include "pg/parse/tree.hpp"
#include "pg/translate/reading.hpp"
#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema/alter_table.hpp"

namespace ddb::pg {

/// Adds such a table for each partition, with the id of its view, and moves its indexes there. For translation and catalogs only.
void add_partition_tables(sql::Schema& schema);
/// CREATE TABLE for the same, with the parent's foreign keys, then CREATE INDEX for its own indexes and copies of the parent's.
std::vector<std::string> partition_as_table(const sql::Schema& schema, const Partition& partition);

/// 0A000: a query or a change says ONLY of a partitioned table, which has no rows of its own in PostgreSQL.
SqlResult<void> reads_all_partitions(const Node& root, const Reading& reading);

/// Statements that remove its own indexes and constraints from the parent.
std::vector<std::string> drops_for_partition(const sql::Schema& schema, const Partition& partition);

/// CREATE INDEX on a partition, as a partial index of the parent.
std::string index_on_parent(std::string_view create, const Partition& partition);
/// The same for a CHECK or a foreign key, which gets a number before its name.
SqlResult<std::vector<std::string>> constraint_on_parent(const sql::Table& parent, const Partition& partition,
                                                         const sql::AlterTable& added);
/// The other way; empty: it has none of this name.
std::vector<std::string> drops_of_constraint(const sql::Table& parent, const Partition& partition, std::string_view name);
/// The name under which the parent has that CHECK; empty: there is none.
std::string stored_check(const sql::Table& parent, const Partition& partition, std::string_view name);
/// The other way; any other name stays.
std::string_view partition_check_name(std::string_view stored);

}  // namespace ddb::pg
