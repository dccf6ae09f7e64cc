// The two layouts of a table that has both a rowid and another primary key. No function here touches rows.
//
//   CREATE TABLE job (token TEXT PRIMARY KEY, step)
//
//   by key     row: token -> rowid, step                              new rows spread over the ranges, and a key takes one read
//   by rowid   row: rowid -> token, step    index: token -> rowid     a scan has SQLite's order, and a rowid takes one read
//
// The text of the table is the same in both. Tables that are created in an adopted database are stored by rowid.
#pragma once

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// True if the table has these two layouts, is stored by key, and is in no group.
bool can_store_by_rowid(const Table& table);
/// Requires can_store_by_rowid(). The primary key's index gets this id.
void store_by_rowid(Table& table, uint64_t index_id);
/// The inverse. Other tables stay as they are.
void store_by_key(Table& table);
/// Gives a changed table, which is in no group, the layout that it had `before`, if it can have that.
void inherit_layout(Table& table, const Table& before);

}  // namespace ddb::sql
