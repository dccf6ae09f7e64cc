// Calls of built-in functions and operators, and of users' functions. `arguments` are the rewritten operands of the bound call.
#pragma once

#include <span>
#include <vector>

#include "pg/query/rewrite/function_bodies.hpp"
#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Rewrites each operand of a node.
std::vector<Value> rewritten_operands(Rewriter& rewriter, const Value& bound);

/// Returns the arguments in the forms that the body takes.
std::vector<Value> passed_to(const Rewriter& rewriter, const Signature& signature, std::vector<Value> arguments);
/// Gives `body` the kind and form of the function's result. `arguments`: from before passed_to().
Value result_of(const Signature& signature, std::span<const Value> arguments, Value body);
/// Does all that for a scalar function.
Value rewrite_function(Rewriter& rewriter, const Value& bound, std::vector<Value> arguments);

/// Returns an argument in the form that users' functions take.
Value passed_to_user(const Rewriter& rewriter, Value argument);
/// Returns pg_call() or one of its like (../tree/callee.hpp), for a function that is no aggregate.
Value rewrite_user_call(const Rewriter& rewriter, const Value& bound, std::vector<Value> arguments);

}  // namespace ddb::pg::queries
