// A partition as the table that clients take it for: with what it inherits, and its own columns, indexes, constraints and triggers.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "pg/define/partition.hpp"

namespace ddb::pg {

/// Inherited indexes and triggers have ids from here on: above those of stored objects, and below those that catalogs derive.
constexpr uint64_t first_inherited_id = uint64_t{1} << 26;
constexpr bool is_inherited(uint64_t id) { return id >= first_inherited_id && id < 2 * first_inherited_id; }

/// Adds such a table for each partition, with the id of its view, and moves its indexes and triggers there. For translation and catalogs only.
void add_partition_tables(sql::Schema& schema);
/// Returns CREATE TABLE for the same, with inherited foreign keys, and then CREATE INDEX for its own indexes and inherited ones.
std::vector<std::string> partition_as_table(const sql::Schema& schema, const Partition& partition);
/// Gives a partition the order and the DEFAULTs that the columns have in `table`. The schema has its root.
void take_columns(Partition& partition, const sql::Table& table, const sql::Schema& schema);

}  // namespace ddb::pg
