// Serves SQL over MessagePack-RPC: a session per connection. The protocol is ddb-rpc(5).
#pragma once

#include <functional>
#include <memory>

#include "client/figures.hpp"
#include "gateway/gate.hpp"
#include "gateway/log_ins.hpp"
#include "gateway/served_session.hpp"
#include "gateway/sessions.hpp"
#include "gateway/statements.hpp"
#include "net/connection.hpp"
#include "sql/session.hpp"

namespace ddb::gateway {

constexpr size_t requests_waiting_max = 1000;       // of one connection; then it is read no further
constexpr size_t replies_unread_max = 8u << 20;     // bytes; then its statements wait

/// What the server needs of its surroundings. Statements run where `spawn` puts them: in fibers of the loop, where the
/// key space may suspend them.
struct RpcServerOptions {
  net::Address listen;
  bool insecure = false;
  std::function<void(std::function<void()>)> spawn;
  std::function<void(Duration)> sleep;  // suspends the fiber
  SessionOpener open_session;
  Sessions& sessions;
  Statements& statements;
  std::function<Result<Timestamp>()> now = {};  // of the oracle; may be empty
  LogIns* log_ins = nullptr;  // nullptr: nobody has to log in
  std::function<void(const std::string& line)> refused = {};  // as net::ListenOptions
  std::function<client::Figures()> figures = {};  // for status; may be empty
  Gate* gate = nullptr;  // nullptr: every statement runs at once
  /// The sessions of a database, which stays open while the result lives. May be empty: there is only the main one.
  std::function<Result<SessionOpener>(const std::string& name)> open_database = {};
};

/// Used on its loop's thread.
class RpcServer {
 public:
  /// Errors: cannot_create, refused (net::Listener).
  static Result<std::unique_ptr<RpcServer>> open(net::Loop& loop, RpcServerOptions options);
  ~RpcServer();  // only once stopped, or when no fiber will run again
  const net::Address& address() const;  // with the real port

  /// Takes no more connections, and lets each client finish its statement or transaction. Calls back when all are gone.
  void drain(std::function<void()> done);
  /// Takes no more connections and requests, interrupts what runs, tells its clients, and calls back when all are gone: instead of a
  /// drain() that has not.
  void stop(std::function<void()> done);

 private:
  struct Impl;
  explicit RpcServer(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace ddb::gateway
