// Finds the tables whose values may have changed without a change in the stream (MV7).
#pragma once

#include "move/follower.hpp"

namespace ddb::move {

/// Hashes of the versions of a table's rows in PostgreSQL's catalogs, by Table::name. A rewrite that can change values, a renamed column
/// and a gap in the publication each leave a new version, even if they are undone.
using Stamps = std::map<std::string, std::string>;

/// As the connection's snapshot has them. Tables whose changes the publication does not have in full have none.
Stamps read_stamps(Connection& postgres, const std::string& publication);
/// Adds their column to ddb_move.copied, if release 0.4.0 has begun the move.
void add_stamp_column(Connection& ddb);
/// The copied tables that have another stamp now, or none.
std::vector<Table> altered_tables(Move& move);
/// Compares those on both sides, and stores their new stamps. Throws refused if one differs or is not published in full.
void expect_no_unseen_change(Move& move, Follower& follower);

}  // namespace ddb::move
