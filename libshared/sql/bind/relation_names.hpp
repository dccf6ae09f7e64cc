// Where a statement in SQLite's dialect names a table, a view or an index.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

struct RelationName {
  std::string schema = {};  // empty: none is given. A column's qualifier has that of its source.
  size_t token = 0;
  bool is_new = false;  // the statement creates this table or view
};

/// Each once, in no order. Parts of WITH count as relations, and aliases do not.
std::vector<RelationName> relation_names(const ParsedStatement& s);

}  // namespace ddb::sql
