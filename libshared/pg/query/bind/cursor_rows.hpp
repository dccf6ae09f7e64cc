// WHERE CURRENT OF. The query of a cursor also returns the key of each row, which its client does not see, and a change compares with that.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "pg/query/bind/binder.hpp"
#include "pg/query/tree/change.hpp"

namespace ddb::pg::queries {

struct KeyedQuery {
  std::string text;
  std::string table = {};  // empty: a row of the query is not one row of one table, and the text is as it was
  size_t key_size = 0;     // its last results

  static KeyedQuery of(const std::string& query, const sql::Schema& schema, const std::optional<std::vector<std::string>>& path);
};

/// Returns the condition for the CurrentOfExpr of this UPDATE or DELETE. 0A000: it is of a view, or changes the key.
Value bind_current_of(Binder& binder, const Node& statement, const Change& change, Scope& scope);

}  // namespace ddb::pg::queries
