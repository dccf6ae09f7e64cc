// What a table's descriptor becomes in a group, and outside of one (GR4, GR5). No function here touches rows.
#pragma once

#include <cstdint>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Puts a table that is in no group into this one, and derives TableGroup::key. `next_id` gives its key index an id, if it needs one.
void enter_group(Table& table, TableGroup group, uint64_t& next_id);
/// The inverse. A table in no group stays as it is.
void leave_group(Table& table);
/// Gives a changed table, which is in no group, the group that it had `before`. refused: the change drops the tenant column, or sorts it
/// differently.
Result<void> inherit_group(Table& table, const Table& before, uint64_t& next_id);
/// Adds the index that keeps the primary key unique where the keys of the rows do not.
void add_key_index(Table& table, uint64_t id, const std::string& name);

/// The table and its second copy, as far as they are in groups.
std::vector<const Table*> grouped_copies(const Table& table);
/// Whether the table has a second copy because it joins or leaves a group, and not for a new primary key.
bool is_regrouping(const Table& table);
/// The table or its second copy, whichever was made later.
const Table& newer_copy(const Table& table);
/// The group that the successor of a rebuilt table joins. Nullopt: `was` had none, was not rebuilt, or has lost its tenant column.
std::optional<TableGroup> group_to_rejoin(const Table& was, const Schema& after);
/// The ids of the groups that lose their last table. A table that is rebuilt under its name is about to join again, and counts as there.
std::vector<uint64_t> ended_groups(const Schema& before, const Schema& after);

}  // namespace ddb::sql
