// Routines that the interpreter has without a definition. Through pg_call() they give a CHECK the session that evaluates it, whatever its
// protocol is. Their names and arguments are a stored format.
#pragma once

#include <string_view>

namespace ddb::pg {

/// (value, type): checks the elements or fields of the value against their domains. It returns true or fails.
constexpr std::string_view check_parts_routine = "pg_check_parts";
/// (expression, values for ?1 and so on): computes what only a session can, such as current_setting(?1), with the caller's rights.
constexpr std::string_view session_call_routine = "pg_session_call";

constexpr bool is_built_in_routine(std::string_view name) { return name == check_parts_routine || name == session_call_routine; }

}  // namespace ddb::pg
