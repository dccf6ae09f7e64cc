#include "move/failure.hpp"

#include <algorithm>
#include <optional>
#include <thread>

namespace ddb::move {

using namespace std::chrono_literals;

void stop(Code code, std::string message, std::string hint, std::string sqlstate) {
  throw Failure{{code, std::move(message), std::move(hint), std::move(sqlstate)}};
}

std::optional<Error> refusal_of(const std::function<void()>& action) {
  try {
    action();
    return std::nullopt;
  } catch (const Failure& failure) {
    if (failure.is_transient()) throw;
    return failure.error;
  }
}

void retry(Clock::duration timeout, const Note& note, const std::function<void()>& attempt) {
  std::optional<Clock::time_point> failing_since;
  std::string told;
  for (;;) {
    const auto began = Clock::now();
    try {
      return attempt();
    } catch (const Failure& failure) {
      const auto now = Clock::now();
      if (!failing_since || now - began > 1min) {  // an attempt that lasts so long has made progress
        failing_since = now;
        told.clear();
      }
      if (!failure.is_transient() || now - *failing_since >= timeout) throw;
      if (std::exchange(told, failure.error.message) != failure.error.message) note(told + "; trying again");
      std::this_thread::sleep_for(std::clamp<Clock::duration>(now - *failing_since, 100ms, 2s));
    }
  }
}

}  // namespace ddb::move
