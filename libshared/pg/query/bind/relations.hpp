// Names in FROM: parts of WITH, tables, views, catalogs, sequences, and what only SQLite knows.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Binds a RangeVar, and fills `source`. 42P01, 42P17.
From bind_relation(Binder& binder, const Node& node, Source& source);

}  // namespace ddb::pg::queries
