// An HTTP/1.1 server on a Listener, with its TLS (SE1): it gives each request to a handler, and sends the response.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "net/connection.hpp"
#include "net/http.hpp"

namespace ddb::net {

struct HttpResponse {
  int status = 200;
  std::string content_type = "text/plain";
  std::string body{};
  HttpFields fields{};  // besides those about the body's type and length, and about the connection
};

/// The way back to the client of one request: either send(), or begin(), write()... and end(). Copies are the same reply.
/// Any thread, while the server's loop exists. Calls have no effect once the client or the server is gone.
class HttpReply {
 public:
  struct State;
  explicit HttpReply(std::shared_ptr<State> state) : state_{std::move(state)} {}

  void send(HttpResponse response) const;

  /// For a body of unknown length, which starts with that of `response`.
  void begin(HttpResponse response) const;
  void write(std::string piece) const;
  void end() const;
  /// The client reads more slowly than write() is called. A caller that waits meanwhile needs bounded memory.
  bool is_congested() const;

  /// `abandoned` is called on the server's loop if the client closes its connection, or stops reading, before the response ends.
  /// Without this call, a client that has closed only its own half still gets the response.
  void on_abandoned(std::function<void()> abandoned) const;

 private:
  std::shared_ptr<State> state_;
};

struct HttpOptions {
  Address listen{};
  bool insecure = false;                                   // as in ListenOptions
  std::function<void(const std::string& line)> refused{};  // the same
  std::shared_ptr<SharedPort> shared{};                    // the same
  size_t body_bytes_max = 0;                               // of a request; more is answered with 413
  size_t connections_max = 0;                              // then the one that has waited longest for a request is closed
  Duration patience{};     // for a request's head, for each piece of its body, and for a client that does not read
  bool keep_alive = true;  // false: each connection has one request
};

/// Used on its loop's thread. It asks clients for a certificate, but admits those without one.
class HttpServer {
 public:
  /// Must answer by `reply`, now or later; the connection's next request waits for that. `connection` is valid during the call.
  using Handler = std::function<void(HttpRequest request, const Connection& connection, const HttpReply& reply)>;

  /// Errors: as Listener::open.
  static Result<std::unique_ptr<HttpServer>> open(Loop& loop, HttpOptions options, Handler handler);
  ~HttpServer();
  const Address& address() const;  // with the real port

  struct Impl;

 private:
  explicit HttpServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::net
