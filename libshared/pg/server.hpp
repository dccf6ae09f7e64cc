// Serves PostgreSQL's protocol: a conversation per connection, each in a fiber while it has something to do. See ddb-pg(7).
#pragma once

#include <functional>
#include <memory>

#include "gateway/all_gateways.hpp"
#include "gateway/gate.hpp"
#include "gateway/log_ins.hpp"
#include "net/connection.hpp"
#include "net/shared_port.hpp"
#include "pg/session/databases.hpp"

namespace ddb::pg {

constexpr size_t input_waiting_max = 1 << 20;   // bytes beyond the message in hand; then a client is read no further
constexpr size_t output_unread_max = 4u << 20;  // bytes; then its statements wait

/// What the server needs of its surroundings. Statements run where `spawn` puts them: in fibers of the loop, where the key space
/// may suspend them.
struct ServerOptions {
  net::Address listen;
  bool insecure = false;
  size_t connections_max = 1000;  // more are told so (53300)
  std::function<void(std::function<void()>)> spawn;
  std::function<void(Duration)> sleep;  // suspends the fiber
  OpenSession open_session;
  SchemaNow schema;
  std::function<uint32_t()> random;  // secrets of cancel requests
  gateway::Sessions& sessions;
  gateway::Statements* statements = nullptr;  // as in Surroundings
  gateway::AllGateways* gateways = nullptr;
  LockContext locks = {};
  DatabaseRoom databases = {};
  gateway::LogIns* log_ins = nullptr;  // as in Surroundings
  std::function<std::shared_ptr<const sql::Access>()> access = {};
  std::function<void(const std::string& line)> refused = {};  // as net::ListenOptions
  std::string isolation = {};  // that sessions begin with, unless they or the database say another; empty: serializable
  std::shared_ptr<net::SharedPort> shared_port = {};  // with servers of other threads
  /// Hears of each cancel request, which may be meant for a session of those; may be empty.
  std::function<void(uint32_t process, uint32_t secret)> cancel_elsewhere = {};
  gateway::Gate* gate = nullptr;  // as in Surroundings
};

/// Used on its loop's thread.
class Server {
 public:
  /// Errors: cannot_create, refused (net::Listener).
  static Result<std::unique_ptr<Server>> open(net::Loop& loop, ServerOptions options);
  ~Server();  // only once stopped, or when no fiber will run again
  const net::Address& address() const;  // with the real port
  /// Interrupts the statement of that session, if it is here and the secret is its own.
  void cancel(uint32_t process, uint32_t secret);

  /// Takes no more connections, and lets each client finish its statement or transaction before it is told to go (57P01). Calls back when
  /// all are gone.
  void drain(std::function<void()> done);
  /// The same at once, also instead of a drain() that is not done. A client whose statement is interrupted is told 08007.
  void stop(std::function<void()> done);

 private:
  struct Impl;
  explicit Server(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace ddb::pg
