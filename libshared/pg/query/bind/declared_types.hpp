// The types that casts, functions and variables declare, and the constraints of domains.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Resolves a TypeName, which may be a domain, a view's row or a pseudo-type. 42704.
Kind declared_kind(Binder& binder, const Node& type);
/// Resolves a type as a definition spells it, also with %TYPE or %ROWTYPE.
Kind declared_kind(Binder& binder, std::string_view words);
/// As declared_kind(), but a polymorphic type becomes that of this call.
Kind instantiated(Binder& binder, const std::string& type, const Polymorphs& polymorphs);
/// Returns the type of the function's result, or of one of its rows, in this call.
Kind result_of(Binder& binder, const Callee& callee, const Polymorphs& polymorphs);
/// Returns the stored definitions of the users' types in a function's signature, and of those within them, for Callee::closure.
std::vector<std::string> type_definitions(const sql::Schema& schema, const Callee& callee);

/// Adds the checks of the domains of `type`, and of its elements and fields, to a value that has been converted to it.
Value constrained(Binder& binder, Value value, const Kind& type, size_t offset);
/// Converts as PL/pgSQL assigns: by an assignment cast, or else by way of text.
Value assigned(Binder& binder, Value value, const Kind& type);
/// Binds a cast to a type with domains. nullopt: the node is none.
std::optional<Value> bind_domain_cast(Binder& binder, const Node& node, Scope& scope);

}  // namespace ddb::pg::queries
