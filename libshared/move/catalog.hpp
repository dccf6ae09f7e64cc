// What PostgreSQL's catalogs say of the database that moves. Each function takes a connection with an empty search_path, and only reads.
// Excluded relations are left out, unless a function is about them.
#pragma once

#include <map>

#include "move/connection.hpp"
#include "move/steps.hpp"

namespace ddb::move {

/// A hash of each definition, by a name such as "index public.item_pkey". Those that decide what rows there are begin with "table ".
using Fingerprint = std::map<std::string, std::string>;

struct Finding {
  std::string level;  // "fails", "differs" or "note"
  std::string object;
  std::string problem;
  std::string remedy;
};

/// The tables whose rows move, the largest first.
std::vector<Table> read_tables(Connection& postgres, const Selection& selection);
/// Their names as SQL.
std::vector<std::string> read_sequences(Connection& postgres, const Selection& selection);
/// The feed names of sequences and materialized views, which ddb stores as tables, and of tables whose rows do not move.
std::vector<std::string> read_unmoved_tables(Connection& postgres, const Selection& selection);
Fingerprint read_fingerprint(Connection& postgres, const Selection& selection);

/// What prevents a move, or will be different after it, whatever ddb makes of the schema.
std::vector<Finding> read_findings(Connection& postgres, const Selection& selection);
/// What prevents only the way back, as notes. Call it outside a transaction.
std::vector<Finding> read_way_back_findings(Connection& postgres, const Selection& selection);
/// Throws refused for the first finding of this level.
void expect_none(const std::vector<Finding>& findings, std::string_view level);
/// The names, as SQL, of those that have rows.
std::vector<std::string> read_materialized_views(Connection& postgres, const Selection& selection);

/// The names, as SQL, of the tables whose changes PostgreSQL cannot send.
std::vector<std::string> read_unfollowable(Connection& postgres, const Selection& selection);
/// The names, as SQL, of the excluded relations with their partitions and sequences.
std::vector<std::string> read_excluded(Connection& postgres, const Selection& selection);
/// The tables that finish copies, with their partitions.
RelationNames read_late_relations(Connection& postgres, const Selection& selection);

}  // namespace ddb::move
