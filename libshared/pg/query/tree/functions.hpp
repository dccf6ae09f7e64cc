// What both stages know of calls: their kinds, from arguments that have been converted, and operands that they repeat.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/value.hpp"

namespace ddb::pg::queries {

/// What the pseudo-types of a signature stand for in one call.
struct Instance {
  Kind element = {};
  uint32_t range = oid::unknown;
};
Instance instance_of(const Signature& signature, std::span<const Value> arguments);
/// Returns the kind of the result, or of one column of its rows.
Kind returned_kind(const Signature& signature, std::span<const Value> arguments, size_t column = 0);

/// Replaces a volatile value, or the first volatile field of a row, by what `replace` makes of it.
Value without_first_draw(Value value, const std::function<Value(const Value&)>& replace);
/// Calls `prepare` for a copy of `left` and each of the others. Returns what it has made of all those copies.
/// nullopt: they differ, and the others have not changed.
std::optional<Value> shared_left(const Value& left, std::vector<Value>& others,
                                 const std::function<void(Value&, Value&)>& prepare);
/// Returns the operands of a CASE. `results`: one for each test, and perhaps that of ELSE.
Operands case_operands(const std::optional<Value>& subject, std::span<const Value> tests, std::span<const Value> results);

}  // namespace ddb::pg::queries
