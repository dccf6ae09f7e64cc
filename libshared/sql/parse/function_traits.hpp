// Which built-in functions are volatile, in either dialect.
#pragma once

#include <cstdint>
#include <string_view>

namespace ddb::sql {

enum class Volatility : uint8_t {
  stable,   // within a statement, the same arguments give the same value
  varies,   // each call may give another value
  effects,  // a call also changes something
};

/// `function`: in lower case, as a client or a translation calls it. Any thread.
Volatility volatility_of(std::string_view function);
/// True if a call may wait for other sessions or tells the present time, so that later reads must see what was committed before it.
bool synchronizes(std::string_view function);
/// True for nextval() and setval().
bool writes_sequence(std::string_view function);

// These call stored functions (../write/routines.hpp).
constexpr std::string_view call_function = "pg_call";
constexpr std::string_view stable_call_function = "pg_call_stable";
constexpr std::string_view aggregate_call_function = "pg_call_agg";
constexpr bool is_routine_call(std::string_view function) {
  return function == call_function || function == stable_call_function || function == aggregate_call_function;
}

/// What the functions of a statement do, those of its views included.
struct StatementEffects {
  Volatility volatility = Volatility::stable;
  bool writes = false;  // it advances or sets a sequence
  bool calls_routine = false;
  bool calls_volatile_routine = false;
  bool routines_use_rows = true;  // false: the volatile ones certainly use no relation
  bool locks_rows = false;        // it says FOR UPDATE or a weaker form, which only PostgreSQL's dialect has
};

}  // namespace ddb::sql
