// The stores of one process, each with a thread, a directory and a port of its own. To the rest of the cluster each is a node (Y5).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/node_server.hpp"

namespace ddb::server {

struct NodeStoresOptions : NodeServerOptions {
  static constexpr size_t stores_max = 32;  // each maps 2 TiB, of 128 that a process has

  /// One for each store, in place of `directory`. Stores after the first take the ports after its own, where those are not zero.
  std::vector<std::string> directories;
  Duration spin{};  // of the loops of these stores, as net::Loop::set_spin()
};

/// Belongs to the loop's thread, on which the first store runs. When one store fails, all have.
class NodeStores {
 public:
  /// `events` other than `failed` are called on any thread; with several stores, each line names its directory.
  /// usage: a directory is named twice, there are too many, or no further ports. Other errors: as NodeServer::open.
  static Result<std::unique_ptr<NodeStores>> open(net::Loop& loop, const NodeStoresOptions& options, const Events& events);
  /// As NodeServer::mend(), for the store that has failed with this error.
  static Result<bool> mend(const NodeStoresOptions& options, const Events& events, const Error& failure);
  /// Stores that have not stopped end as after a crash.
  ~NodeStores();
  NodeStores(const NodeStores&) = delete;
  NodeStores& operator=(const NodeStores&) = delete;

  /// As NodeServer::stop(), for all at once.
  void stop(std::function<void()> done);

 private:
  struct Other;

  NodeStores(net::Loop& loop, std::function<void(const Error&)> failed);
  void live(Other& other, const NodeServerOptions& options, Events events);
  void one_has_stopped();

  net::Loop& loop_;
  const std::function<void(const Error&)> failed_;
  std::unique_ptr<NodeServer> first_;
  std::vector<std::unique_ptr<Other>> others_;
  size_t stopped_ = 0;  // stores
  std::function<void()> all_stopped_;
};

}  // namespace ddb::server
