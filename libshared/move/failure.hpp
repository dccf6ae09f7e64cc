// How a command of ddb-move gives up, or tries again.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/result.hpp"

namespace ddb::move {

using Clock = std::chrono::steady_clock;
/// Tells the user one line. Any thread may call it.
using Note = std::function<void(std::string_view)>;

/// Thrown by all of this room that talks to a server or a process. Unwinding closes the connections, which undoes what was begun.
struct Failure {
  Error error;  // `detail` is the SQLSTATE, if a server has given one

  /// True if the same work may succeed later, on new connections.
  bool is_transient() const { return error.code == Code::unavailable || error.code == Code::try_again; }
};

/// Throws a Failure.
[[noreturn]] void stop(Code code, std::string message, std::string hint = {}, std::string sqlstate = {});

/// Returns the value, or throws the error.
template <class T>
T must(Result<T> result) {
  if (!result) throw Failure{std::move(result.error())};
  if constexpr (!std::is_void_v<T>) return *std::move(result);
}

/// Why a server has refused `action`; nullopt: it has not. Transient failures are thrown.
std::optional<Error> refusal_of(const std::function<void()>& action);

/// Repeats `attempt` after transient failures. When these have gone on for `timeout`, throws the last one.
void retry(Clock::duration timeout, const Note& note, const std::function<void()>& attempt);

}  // namespace ddb::move
