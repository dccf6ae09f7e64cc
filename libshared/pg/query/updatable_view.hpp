// Views that INSERT, UPDATE and DELETE can change without a trigger.
#pragma once

#include <optional>
#include <vector>

#include "pg/query/context.hpp"
#include "pg/query/scope.hpp"

namespace ddb::pg::queries {

/// A view that shows the rows of one table. Its SQL calls the table by its own name.
struct UpdatableView {
  const sql::Table* table = nullptr;
  Source rows = {};
  std::vector<Value> conditions = {};  // for the rows that it shows
};

/// nullopt: a trigger makes this change. Throws a Refusal: 55000 if the view is not that simple.
std::optional<UpdatableView> updatable_view(const sql::View& view, const Node& change, const Context& context);

/// That stores a column of the changed table, or of a view of it. Throws a Refusal: 0A000 if the view computes it.
const sql::Column& column_behind(const Column& column, const sql::Table& table);

}  // namespace ddb::pg::queries
