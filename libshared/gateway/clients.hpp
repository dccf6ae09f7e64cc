// Tracks the client connections of a server.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "net/loop.hpp"

namespace ddb::gateway {

/// How long an idle client of a stopping server keeps its connection. A request that it sends meanwhile is refused, so that it knows that
/// nothing was run; after a closed connection it could not know.
constexpr Duration farewell = std::chrono::milliseconds{200};

/// Used on its loop's thread. A client leaves by itself, once its connection and its fiber are done.
template <class Key, class Client>
class Clients {
 public:
  explicit Clients(net::Loop& loop) : loop_{loop} {}

  size_t size() const { return clients_.size(); }
  bool contains(const Key& key) const { return clients_.contains(key); }
  std::shared_ptr<Client> find(const Key& key) const {
    const auto found = clients_.find(key);
    return found == clients_.end() ? nullptr : found->second;
  }

  bool any_of(const std::function<bool(const Client&)>& is) const {
    return std::ranges::any_of(clients_, [&](const auto& client) { return is(*client.second); });
  }

  void each(const std::function<void(const Client&)>& look) const {
    for (const auto& [key, client] : clients_) look(*client);
  }
  void each(const std::function<void(Client&)>& act) {
    const auto clients = clients_;  // some may leave meanwhile
    for (const auto& [key, client] : clients) act(*client);
  }

  void add(Key key, std::shared_ptr<Client> client) { clients_.emplace(std::move(key), std::move(client)); }
  void remove(const Key& key) {
    clients_.erase(key);
    if (clients_.empty() && gone_) loop_.post(std::exchange(gone_, nullptr));
  }

  /// `act` has each of them leave; `gone` is called when all have.
  void dismiss(const std::function<void(Client&)>& act, std::function<void()> gone) {
    if (clients_.empty()) return loop_.post(std::move(gone));
    gone_ = std::move(gone);
    each(act);
  }

 private:
  net::Loop& loop_;
  std::map<Key, std::shared_ptr<Client>> clients_;
  std::function<void()> gone_;  // set: all are to leave
};

}  // namespace ddb::gateway
