// The types of values that meet: in a comparison, or as the results of a CASE or a UNION.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Converts both sides for a comparison, rows field by field. `equality`: their order does not matter. 42883.
/// Numbers and strings may keep different types, as PostgreSQL has operators for such pairs.
void compare(Binder& binder, Value& left, Value& right, bool equality);
/// Converts the others for a comparison with `left`, and returns `left` as converted for all.
/// nullopt: they need different conversions, and nothing has changed.
std::optional<Value> compare_each(Binder& binder, const Value& left, std::vector<Value>& others, bool equality);

/// Returns what all of these can become. `strictly`: a literal has to fit the type of the others, where releases have
/// required that (TY3). 42804.
Kind common(Binder& binder, std::span<const Value> values, bool strictly = false);
/// Converts one of them to that.
Value conform(Binder& binder, Value value, const Kind& kind);
/// Does both for all.
Kind unify(Binder& binder, std::span<Value> values, bool strictly = false);

}  // namespace ddb::pg::queries
