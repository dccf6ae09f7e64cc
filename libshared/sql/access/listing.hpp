// Owners and grants as text: for dumps and reports.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// The statements that give a loaded object the owner, grants and audit of `object`, which the schema must have. `roles`: of the
/// main database. A function that runs as its owner is closed to others until it has that owner, so
/// the statements may stop at any point without giving a role more than it had.
std::vector<std::string> restoring_statements(const Schema& schema, const Access& roles, uint64_t object);

/// The statements that restore the rights on the database and on public, and all default privileges.
std::vector<std::string> database_statements(const Schema& schema, const Access& roles);

/// Tools before 0.4.0 kept a second list of roles in the database of their option --database. Gateways take the ids of such stray
/// roles for those of the cluster's roles.
struct StrayGrant {
  std::string role;      // of the second list
  std::string reaches;   // the cluster's role with the same id; empty: a role that has yet to be created
  std::string object{};  // empty: the stray role was granted nothing
  std::string rights{};  // such as "SELECT, INSERT", or "OWNER"
};
/// `schema`: of a database beside the main one. Grants that were meant for the cluster's role look the same, and are listed too.
std::vector<StrayGrant> stray_grants(const Schema& schema, const Access& roles);

}  // namespace ddb::sql
