// One port that the loops of several threads serve.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "net/address.hpp"

namespace ddb::net {

/// Of the listeners that have it in their options, the first one binds and accepts, and gives the connections to all in turn.
/// SO_REUSEPORT would spread a small pool unevenly, and let another process take the same port unnoticed. Any thread.
class SharedPort {
 public:
  /// Gets a connected socket, which it has to close. Called on the thread that accepts; it must not wait.
  using Take = std::function<void(int descriptor)>;

  /// Where the first listener listens; nullopt: there has been none.
  std::optional<Address> address() const {
    const std::lock_guard lock{mutex_};
    return address_;
  }

  void join(const void* listener, const Address& address, Take take) {
    const std::lock_guard lock{mutex_};
    address_ = address;
    members_.emplace_back(listener, std::move(take));
  }

  /// Its `take` is not called after this has returned.
  void leave(const void* listener) {
    const std::lock_guard lock{mutex_};
    std::erase_if(members_, [&](const auto& member) { return member.first == listener; });
  }

  /// By a listener that has joined.
  void deal(int descriptor) {
    const std::lock_guard lock{mutex_};
    members_[dealt_++ % members_.size()].second(descriptor);
  }

 private:
  mutable std::mutex mutex_;  // of what follows
  std::optional<Address> address_;
  std::vector<std::pair<const void*, Take>> members_;
  size_t dealt_ = 0;
};

}  // namespace ddb::net
