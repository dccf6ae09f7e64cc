// Calls of built-in functions, and the few whose types do not fit into a line of the table.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "pg/query/bind/binder.hpp"
#include "pg/query/tree/signatures.hpp"

namespace ddb::pg::queries {

/// Returns the last part of a function's name. 42883 if the first is a schema of the user's.
std::string_view function_name(const Node& call);
/// Returns the role of the built-in functions that a FuncCall may mean.
Role role_of(const Node& call);
/// True if VARIADIC stands before an array whose elements the call does not list.
bool passes_array(const Node& call);
/// True for json_populate_record() and its like, whose results have yet to be checked against their domains.
bool populates_record(std::string_view function);
/// 0A000 or 42804 unless their first argument is a record whose fields are known.
void check_populated(std::span<const Value> given, size_t offset);
/// Binds the arguments of a built-in function, without converting them.
std::vector<Value> bind_arguments(Binder& binder, const Node& call, Scope& scope);
/// Binds a function that has rules of its own. nullopt: it is none of those, and the table decides.
std::optional<Value> special_call(Binder& binder, std::string_view name, std::vector<Value>& given, size_t offset);
/// Binds the call of a scalar function of PostgreSQL's or SQLite's.
Value bind_call(Binder& binder, const Node& node, Scope& scope);

}  // namespace ddb::pg::queries
