// What a new index keeps in its entries. An existing one stays as it was built until REINDEX makes it anew.
#pragma once

#include <cstdint>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// By the method and the operator class that PostgreSQL's clients have declared.
Tokens tokens_of(const Table& table, const Index& index);
/// As Index::readable.
bool would_be_readable(const Table& table, const Index& index);
/// True if an earlier release has built it, and queries could use it for more if it were dropped and created again.
bool is_outdated(const Table& table, const Index& index);

constexpr uint32_t level_of_new_indexes = 15;
/// True if release 0.5.0 would keep it wrongly, so that it takes schema level 15.
bool is_of_level_15(const Table& table, const Index& index);
/// Makes such an index, which must have no entries yet, what that release would have made of it.
void keep_below_level_15(Table& table, uint64_t index);

}  // namespace ddb::sql
