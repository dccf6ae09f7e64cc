// Where a table had its rows during a time. A move, a new primary key or a migration copies them to other keys (J23).
#pragma once

#include <map>
#include <vector>

#include "env/meta.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::backup {

/// One copy of a table's rows. It is complete at `from`, and has all changes of users in (from, to], and no others.
struct Layout {
  sql::Table table;  // its last descriptor
  Timestamp from;
  Timestamp to;
};

/// The descriptors that the journal has from a little before `from` until `to`, oldest first, by table id. Errors: of env::Meta.
using Descriptors = std::map<uint64_t, std::vector<sql::Table>>;
Result<Descriptors> read_descriptors(env::Meta& meta, Timestamp from, Timestamp to);

/// The layouts that cover (from, to], oldest first; at least one. `was`, `is`: the table at both ends; nullptr for one of them: it is new, or dropped.
std::vector<Layout> layouts_of(const sql::Table* was, const std::vector<sql::Table>& between, const sql::Table* is,
                               Timestamp from, Timestamp to);

}  // namespace ddb::backup
