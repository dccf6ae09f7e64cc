// COLLATE, and COLLATION FOR.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// The order of the collation with this list of names (../../type/collation.hpp); nullopt: there is none. An absent list means the default.
std::optional<std::string> find_collation_named(const sql::Schema& schema, const std::optional<std::vector<std::string>>& path,
                                                const Node& names);
/// The same, or 42704.
std::string collation_named(const sql::Schema& schema, const std::optional<std::vector<std::string>>& path, const Node& names);

Value bind_collation(Binder& binder, const Node& node, Scope& scope);
/// pg_collation_for(value). 42804: its type has none.
Value collation_for(const Context& context, const Value& value);

}  // namespace ddb::pg::queries
