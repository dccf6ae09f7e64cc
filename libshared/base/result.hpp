// Expected failures: a value, or an Error that names what is wrong and what to do.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <utility>

#include "base/field_list.hpp"
#include "base/sql_state.hpp"

namespace ddb {

/// What kind of failure; travels on the wire, so numbers are never reused.
enum class Code : uint8_t {
  failed = 1,           // the operation failed for the reason given (an SQL error, a failed check)
  usage = 2,            // the caller's words are off
  bad_data = 3,         // malformed or damaged bytes
  unavailable = 4,      // no server reachable
  internal = 5,         // a bug
  cannot_create = 6,
  io = 7,
  try_again = 8,        // temporary: overload, full store, election under way
  refused = 9,          // will not do it: wrong cluster, not allowed
  not_found = 10,
  conflict = 11,        // another transaction came first: restart the transaction
  exists = 12,          // a key that must not exist does; detail holds the key
  unknown_outcome = 13, // may or may not have happened
  not_leader = 14,      // ask another replica
  wrong_range = 15,     // routed by an old descriptor
  too_long = 16,        // key or frame over its limit
  store_full = 17,
  too_old = 18,         // below the collection or compaction threshold
  busy = 19,            // others have locked it for longer than the caller wants to wait
  deadlock = 20,        // transactions wait for each other in a circle, and this one has to end
};

/// As clients of the gateway and figures see it: "unavailable", "unknown_outcome"; "other" for a number of a later version.
const char* name_of(Code code);

enum class Cause : uint8_t;  // base/cause.hpp
struct ErrorFacts;

/// Programs decide by `code`, `state` and `cause`, never by the message. Only the fields of fields() travel and are compared.
struct Error {
  Code code = Code::failed;
  SqlState state;       // for SQL clients; empty: it follows from the code
  Cause cause{};        // where a caller has to know more than code and state
  std::string message;  // what happened: one line, no trailing stop
  std::string hint;     // what to do about it; may be empty
  std::string detail;   // for programs: a key, an address; may be empty
  std::shared_ptr<const ErrorFacts> facts;  // what the message names; may be nullptr

  // Out of line: every use of a Result would otherwise contain the code of three strings.
  Error() = default;
  Error(Code kind, std::string what, std::string remedy = {}, std::string for_programs = {});
  /// Code::failed.
  Error(SqlState sqlstate, std::string what, std::string remedy = {});
  Error(const Error&);
  Error(Error&&) noexcept;
  Error& operator=(const Error&);
  Error& operator=(Error&&) noexcept;
  ~Error();

  Error with(SqlState sqlstate) &&;
  Error with(Cause why) &&;
  Error with(Cause why, ErrorFacts named) &&;
  /// The facts, which are all empty if there are none.
  const ErrorFacts& about() const;

  bool operator==(const Error& other) const;
  static constexpr auto fields() { return FieldList<&Error::code, &Error::message, &Error::hint, &Error::detail>{}; }
};

/// "what happened: what to do", the line a person sees after the program's name.
std::string to_string(const Error& error);

template <class T = void>
using Result = std::expected<T, Error>;

[[gnu::cold]] std::unexpected<Error> fail(Code code, std::string message, std::string hint = {}, std::string detail = {});
[[gnu::cold]] std::unexpected<Error> fail(SqlState state, std::string message, std::string hint = {});
/// "interrupted", with Cause::interrupted: a cancellation, a timeout or a signal has stopped the work.
[[gnu::cold]] std::unexpected<Error> interruption();
bool is_interruption(const Error& error);

}  // namespace ddb
