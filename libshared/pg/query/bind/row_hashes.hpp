// What is computed from a hash of a row: xmin and TABLESAMPLE.
//
// A row does not record which transaction has written it. Its xmin is a hash of its values, which tells whether they have changed, as
// optimistic locking asks. All uses that would take it for a transaction are refused.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Binds the xmin of a table. `table`: its name or alias; empty: the only one. nullopt: there is none.
std::optional<Value> bind_row_version(Binder& binder, std::string_view table, size_t offset, Scope& scope);
/// 0A000: an operand is an xmin, and the node neither compares it with a given value nor makes a text of it.
void check_row_version_use(const Value& value, size_t offset);

/// Returns the rows of a table that a RangeTableSample chooses.
From bind_sample(Binder& binder, const Node& sample, From table, const Source& source, Scope& scope);

}  // namespace ddb::pg::queries
