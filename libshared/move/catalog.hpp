// What PostgreSQL's catalogs say of the database that moves. Each function takes a connection with an empty search_path, and only reads.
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

/// The largest first.
std::vector<Table> read_tables(Connection& postgres);
/// Their names as SQL.
std::vector<std::string> read_sequences(Connection& postgres);
/// The feed names of sequences and materialized views, which ddb stores as tables.
std::vector<std::string> read_derived_tables(Connection& postgres);
Fingerprint read_fingerprint(Connection& postgres);

/// What prevents a move, or will be different after it, whatever ddb makes of the schema.
std::vector<Finding> read_findings(Connection& postgres);
/// Those of them that prevent only the way back. They are notes.
std::vector<Finding> read_way_back_findings(Connection& postgres);
/// Throws refused for the first finding of this level.
void expect_none(const std::vector<Finding>& findings, std::string_view level);
/// The names, as SQL, of those that have rows.
std::vector<std::string> read_materialized_views(Connection& postgres);

/// Statements for the roles that `ddb` lacks, and for the owner and the settings of its database.
std::vector<Step> read_roles_and_settings(Connection& postgres, Connection& ddb);

}  // namespace ddb::move
