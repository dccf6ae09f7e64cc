// Serves SQL over HTTP, by Hrana 2 and 3 in JSON: see ddb-http(7).
//
// HR5. A baton has 128 random bits, works once, and only for the role and database of its stream: each request logs in.
// HR6. A stream that is idle in a transaction is closed and rolled back. So is one whose client hangs up before a pipeline's
//      response, which has the next baton. Other idle streams only release their sessions: some clients never open a second stream.
#pragma once

#include <functional>
#include <memory>

#include "hrana/connection.hpp"

namespace ddb::hrana {

constexpr Duration default_idle_timeout = std::chrono::seconds{10};

/// What the servers of one process's threads share: their port, and the way to each other's streams. Any thread.
class ServerGroup;
std::shared_ptr<ServerGroup> make_server_group();

struct ServerOptions {
  net::Address listen;
  bool insecure = false;
  Duration idle_timeout = default_idle_timeout;  // HR6
  size_t streams_max = 1000;                     // then an idle one outside a transaction is closed, or the new one refused
  gateway::SessionContext context;
  gateway::Sessions& sessions;
  std::function<void(std::function<void()>)> spawn;  // runs it in a fiber
  std::function<Bytes(size_t count)> random;         // that nobody can predict
  /// In a fiber. An empty name means the main database. Errors: not_found; of env::Meta.
  std::function<Result<Database>(const std::string& name)> find_database;
  std::function<void(const std::string& line)> refused = {};  // as in net::ListenOptions
  std::shared_ptr<ServerGroup> group = make_server_group();
};

/// Used on its loop's thread. It listens until it is destroyed, because an open transaction may need a new connection.
class Server {
 public:
  /// Errors: cannot_create, refused (net::Listener).
  static Result<std::unique_ptr<Server>> open(ServerOptions options);
  ~Server();                            // only once stopped, or when no fiber will run again
  const net::Address& address() const;  // with the real port

  /// Opens no more streams, and lets each finish its request or transaction. Calls back when all are closed.
  void drain(std::function<void()> done);
  /// Interrupts what runs, and closes all streams; also instead of a drain() that has not finished.
  void stop(std::function<void()> done);

  struct Impl;

 private:
  explicit Server(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace ddb::hrana
