// What a server of a cluster tells whoever runs it.
#pragma once

#include <functional>
#include <string>

#include "base/result.hpp"
#include "env/clock.hpp"

namespace ddb::server {

constexpr Duration stop_patience = std::chrono::seconds{2};            // for leaderships to go elsewhere
constexpr Duration register_retry = std::chrono::milliseconds{500};

/// Thrown through whatever runs on the loop's thread when the state cannot be read: nothing that was told by it is to get out. The
/// server is of no more use; another one may be opened in its place.
struct Failure {
  Error error;
};

/// Called on the loop's thread.
struct Events {
  std::function<void(const std::string&)> info = [](const std::string&) {};
  std::function<void(const std::string&)> warning = [](const std::string&) {};
  std::function<void(const Error&)> failed;  // it has stopped for good: the process must end
  std::function<void(bool trouble, const std::string&)> story = {};  // see Story; empty: nobody reads it
};

}  // namespace ddb::server
