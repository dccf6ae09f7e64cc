// ON CONFLICT, and the index that it means.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/tree/change.hpp"

namespace ddb::pg::queries {

/// 42704 and 42P10 if there is no such index.
Upsert bind_upsert(Binder& binder, const Node& clause, const sql::Table& table, Scope& scope);

}  // namespace ddb::pg::queries
