// The statements that move tables into groups and out of them:
//
//   PRAGMA group_tables = 'name(table.column, ...)'
//   PRAGMA spread_tables = 'table, ...'
//   PRAGMA ungroup_tables = 'table, ...'
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct GroupRequest {
  enum class Action : uint8_t { group, spread, ungroup };
  struct Member {
    std::string table;
    std::string tenant;  // the column; empty unless the action is `group`
  };

  Action action = Action::group;
  std::string name{};
  std::vector<Member> members{};
  uint64_t id = 0;  // that the group gets if it has no table; zero: a new one

  /// The statement.
  std::string text() const;
};

bool is_group_request(const PragmaHead& pragma);
/// usage: the value is malformed, or names a table twice.
Result<GroupRequest> parse_group_request(const PragmaHead& pragma);
/// The requests that give tables of these names the groups that these have.
std::vector<GroupRequest> group_requests(const std::vector<const Table*>& tables);

}  // namespace ddb::sql
