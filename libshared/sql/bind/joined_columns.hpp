// The columns that USING and NATURAL compare. A statement reads them without naming them, and SQLite's authorizer does not report them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sql/bind/resolver.hpp"

namespace ddb::sql {

struct JoinedColumn {
  const SyntaxNode* relation = nullptr;  // a table or a table_call that means no part of WITH
  std::optional<std::string> name{};     // nullopt: it may be any of the relation's
};

/// The statement must have a tree. In doubt there are too many. Those of subqueries and parts of WITH are left out, because their queries name what they read.
std::vector<JoinedColumn> joined_columns(Resolver& names);

}  // namespace ddb::sql
