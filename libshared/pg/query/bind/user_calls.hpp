// Calls of users' functions: chooses among those of one name, and makes a node of Op::user_call or inlines the body.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "pg/query/bind/binder.hpp"
#include "pg/query/tree/callee.hpp"

namespace ddb::pg::queries {

struct UserCall {
  std::shared_ptr<const Callee> callee;
  /// Of a function that returns rows: an array, with the kind of its elements. Of an aggregate: its last state, still without
  /// Value::clauses; its last operand is the first state.
  Value value;
};

/// `columns`: the column definitions of a call in FROM, which may be absent; nullptr: it stands elsewhere.
/// nullopt: no function of a user's has this name, or a built-in one fits better.
std::optional<UserCall> bind_user_call(Binder& binder, const Node& call, Scope& scope, const Node* columns = nullptr);
/// Applies the aggregate's final function, if it has one, to the value with its clauses.
Value finished(Binder& binder, const UserCall& aggregate, Value state);
/// Binds a CALL as a query of one row, which has the OUT arguments. It has a FROM only if there are any.
Select bind_procedure_call(Binder& binder, const Node& node);

}  // namespace ddb::pg::queries
