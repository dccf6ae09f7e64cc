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
/// The highest of the functions that translated SQL calls. A literal that looks like a call counts too, which only costs time.
Volatility volatility_of_calls(std::string_view sql);

}  // namespace ddb::sql
