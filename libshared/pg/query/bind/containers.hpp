// Rows and arrays, and their fields and elements.
#pragma once

#include <string_view>
#include <vector>

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// 42703 if there is no such field.
Value record_field(const sql::Schema& schema, const Value& record, std::string_view name);
Value record_field(const sql::Schema& schema, const Value& record, size_t place);
/// True for `t.*` and `(r).*`.
bool ends_with_star(const Node& item);
/// 0A000: there are no arrays of its type.
void check_element_type(const Value& element);
/// Binds each item of the list. A `t.*` stands for its columns.
std::vector<Value> bind_expanded(Binder& binder, const Node& list, Scope& scope);
/// ROW(parts)
Value row_of(std::vector<Value> parts);
/// hstore(record)
Value record_pairs(Binder& binder, const Value& record);
/// `record #= pairs`
Value populated(Binder& binder, const Value& record, const Value& pairs);

/// ARRAY[items]. `wanted`: the type that it is cast to, which its elements get at once; nullptr: none.
Value array_of(Binder& binder, std::vector<Value> items, const Kind* wanted = nullptr);
Value bind_array(Binder& binder, const Node& node, Scope& scope, const Kind* wanted = nullptr);
/// Binds subscripts and fields. A star at the end leaves the record as it is.
Value bind_indirection(Binder& binder, const Node& node, Scope& scope);
/// Returns the steps of an indirection up to its first field.
std::span<const Node> leading_subscripts(std::span<const Node> steps);
bool has_slice(std::span<const Node> subscripts);
/// Returns the lower and the upper bound of each. An omitted one is the least or the greatest integer.
std::vector<Value> bind_slice_bounds(Binder& binder, std::span<const Node> subscripts, Scope& scope);
/// Binds a TypeCast to a type that is no domain.
Value bind_cast(Binder& binder, const Node& node, Scope& scope);

}  // namespace ddb::pg::queries
