#include <utility>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <fcntl.h>

#include "net/connection.hpp"
#include "net/keys.hpp"
#include "net/moved.hpp"
#include "net/socket.hpp"

namespace ddb::net {

/// A server that dies looks like one without TLS: it resets the connection that it has accepted, and then the one in its listener's queue.
constexpr int resets_by_a_dying_server = 2;

struct Dialer::Impl : std::enable_shared_from_this<Impl> {
  Impl(Loop& the_loop, const Address& the_address, const ConnectionOptions& the_options,
       std::function<void(Result<ConnectionPtr>)> on_done)
      : loop{the_loop}, address{MovedAddresses::in_use().present(the_address)}, options{the_options}, done{std::move(on_done)}, socket{loop.io()},
        resolver{loop.io()}, timeout{loop} {}

  void dial() {
    const auto& keys = keys_for(options);
    if (keys) keys->refresh(Loop::now());
    if (keys && !keys->loaded() && !address.is_local() && !keys->may_go_without(is_loopback(address))) return refuse();
    connection = connect_in_process(loop, address, options);
    if (connection) return loop.post([self = shared_from_this()] { self->finish(self->connection); });
    const auto literal = literal_endpoints(address);
    if (!literal.empty()) return connect(literal);
    resolver.async_resolve(address.host, std::to_string(address.port),
                           [self = shared_from_this()](const boost::system::error_code& error, const auto& found) {
                             if (error) return self->failed(error.message());
                             std::vector<Stream::endpoint> endpoints;
                             for (const auto& entry : found) endpoints.emplace_back(entry.endpoint());
                             self->connect(endpoints);
                           });
  }

  void connect(const std::vector<Stream::endpoint>& endpoints) {
    boost::asio::async_connect(socket, endpoints,
                               [self = shared_from_this()](const boost::system::error_code& error, const auto&) {
                                 if (error) return self->failed(error.message());
                                 ::fcntl(self->socket.native_handle(), F_SETFD, FD_CLOEXEC);  // or a child would keep its locks alive
                                 self->secure(make_connection(self->loop, std::move(self->socket), self->options));
                               });
  }

  /// SE1. Who speaks no TLS is spoken to without by a server of the same machine, and on others while a cluster turns it on (SE4).
  void secure(ConnectionPtr fresh) {
    const auto& keys = keys_for(options);
    if (!keys || !keys->loaded() || plain || address.is_local()) return finish(std::move(fresh));
    connection = std::move(fresh);
    Beginning{*connection}.secure(*keys, false, true, [self = shared_from_this(), keys](Result<void> secured) {
      const ConnectionPtr made = std::exchange(self->connection, nullptr);
      if (secured) return self->finish(made);
      const bool foreign = secured.error().code == Code::bad_data;
      self->plain = foreign && keys->may_go_without(is_loopback(self->address));
      const bool again = self->plain || (foreign && ++self->foreign_answers <= resets_by_a_dying_server);
      again ? self->dial() : self->finish(std::unexpected(secured.error()));
    });
  }

  void refuse() {
    loop.post([self = shared_from_this()] {
      self->finish(fail(Code::refused, "will not speak to " + to_string(self->address) + " without TLS, and there are no keys in " + keys_for(self->options)->place(),
                        "ddb-keys makes them; for a cluster without keys, leave out --certs"));
    });
  }

  void failed(const std::string& reason) {
    finish(fail(Code::unavailable, "cannot connect to " + to_string(address) + ": " + reason));
  }

  void finish(Result<ConnectionPtr> result) {
    const auto callback = std::exchange(done, nullptr);
    abandon();
    if (callback) callback(std::move(result));
  }

  void abandon() {
    done = nullptr;
    timeout.cancel();
    resolver.cancel();
    connection.reset();
    boost::system::error_code ignored;
    socket.close(ignored);
  }

  Loop& loop;
  Address address;
  ConnectionOptions options;
  std::function<void(Result<ConnectionPtr>)> done;  // null: over
  Stream::socket socket;
  tcp::resolver resolver;
  Timer timeout;
  ConnectionPtr connection;  // during its handshake, or until `done` has its turn
  bool plain = false;        // the other side speaks no TLS
  int foreign_answers = 0;   // handshakes that ended as if it did not
};

Dialer::Dialer(Loop& loop, const Address& address, Duration timeout, const ConnectionOptions& options,
               std::function<void(Result<ConnectionPtr>)> done)
    : impl_{std::make_shared<Impl>(loop, address, options, std::move(done))} {
  impl_->timeout.after(timeout, [impl = impl_.get()] { impl->failed("no answer in time"); });
  impl_->dial();
}

Dialer::~Dialer() {
  if (impl_) impl_->abandon();
}
Dialer::Dialer(Dialer&&) noexcept = default;
Dialer& Dialer::operator=(Dialer&& other) noexcept {
  if (impl_) impl_->abandon();
  impl_ = std::move(other.impl_);
  return *this;
}

}  // namespace ddb::net
