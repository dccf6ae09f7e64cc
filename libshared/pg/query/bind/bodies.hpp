// What the body of a user's function may do, read from the parse trees of its steps.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "pg/query/bind/context.hpp"
#include "pg/query/tree/callee.hpp"

namespace ddb::pg::queries {

struct BodyEffects {
  bool defines = false;    // it has a definition, or a literal that is one
  bool is_opaque = false;  // it has EXECUTE, or SQLite's dialect, and so may do anything
  bool uses_sequence = false;
  bool may_commit = false;               // it has COMMIT, ROLLBACK or DO
  std::set<std::string> relations = {};  // without their schemas, in lower case

  BodyEffects& operator|=(const BodyEffects& other);
};

/// Returns the function and all that it may call. Indexes store them in this order.
std::vector<Callee> with_callees(const Context& context, Callee callee);
/// False if the function certainly does not read the variable with this name, which is in lower case.
bool may_read_variable(const Callee& callee, const std::string& name);
/// Of the function and of all that it may call.
BodyEffects body_effects(const Context& context, const Callee& callee);

}  // namespace ddb::pg::queries
