// Finds sets of columns that hold the same kind of id in several tables: the candidates for a table group.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::split {

/// Points into a schema.
struct TenantColumn {
  const sql::Table* table = nullptr;
  const sql::Column* column = nullptr;

  bool leads(const std::vector<sql::KeyColumn>& key) const { return key.front().column == column->id; }
  bool leads_key() const { return leads(table->key_columns()); }
};

struct GroupCandidate {
  std::string name;
  std::map<uint64_t, TenantColumn> members{};  // by table id; at least two
};

/// Columns belong together by foreign keys, or by names: shop_id with shops.id, and o_w_id with warehouse.w_id.
/// A table can be in several candidates.
std::vector<GroupCandidate> find_group_candidates(const sql::Schema& schema);

}  // namespace ddb::split
