#include <sys/socket.h>
#include <unistd.h>

#include <map>
#include <optional>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "net/arrivals.hpp"
#include "net/connection.hpp"
#include "net/in_process.hpp"
#include "net/keys.hpp"
#include "net/local_socket.hpp"
#include "net/shared_port.hpp"
#include "net/socket.hpp"

namespace ddb::net {

namespace {

namespace asio = boost::asio;

constexpr Duration accept_retry = std::chrono::milliseconds{100};  // when descriptors run out

using Acceptor = asio::basic_socket_acceptor<Stream>;

Result<Stream::endpoint> endpoint_of(asio::io_context& io, const Address& address) {
  const auto literal = literal_endpoints(address);
  if (!literal.empty()) return literal.front();
  boost::system::error_code error;
  const auto found = tcp::resolver{io}.resolve(address.host, std::to_string(address.port), error);
  if (error || found.empty())
    return fail(Code::cannot_create, "cannot find the host of " + to_string(address) + ": " + error.message());
  return Stream::endpoint{found.begin()->endpoint()};
}

std::unexpected<Error> listen_error(const Address& address, const boost::system::error_code& error) {
  const std::string what = "cannot listen on " + to_string(address) + ": ";
  if (error == asio::error::address_in_use)
    return fail(Code::cannot_create, what + "the port is in use", "stop what uses it or choose another port");
  if (error == asio::error::access_denied)
    return fail(Code::refused, what + error.message(), address.is_local() ? "choose a path where you may write" : "choose a port above 1023");
  return fail(Code::cannot_create, what + error.message());
}

/// SE1. Local sockets never take any.
Result<void> check_keys(const Address& address, const ListenOptions& options) {
  const auto& keys = keys_for(options.connection);
  if (keys && options.insecure) keys->allow_plain();
  if (address.is_local()) return {};
  if (keys) {
    if (auto fit = keys->serve(); !fit) return fit;
    if (keys->can_serve()) return {};
  }
  if (is_loopback(address) || (options.insecure && (!keys || keys->plain_allowed()))) return {};
  const std::string what = "will not listen on " + to_string(address) + " without TLS";
  if (options.insecure) return fail(Code::refused, what + ": a file \"required\" stands where the keys should be", "ddb-keys makes them");
  return fail(Code::refused, what, "give --certs, listen on 127.0.0.1, or give --insecure on a network that you trust");
}

Result<void> bind(Acceptor& acceptor, const Stream::endpoint& endpoint, const Address& address) {
  // Until it listens: before that it looks like what a process that was killed has left.
  std::optional<LocalSocketLock> lock;
  if (address.is_local()) {
    lock.emplace(address.host);
    if (auto cleared = clear_dead_socket(address.host); !cleared) return cleared;
  }
  boost::system::error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(Acceptor::reuse_address{true}, error);  // a restart need not wait for TIME_WAIT
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(Acceptor::max_listen_connections, error);
  if (error) return listen_error(address, error);
  return {};
}

/// On its way to another thread. Closed if it does not get there.
class DealtSocket {
 public:
  explicit DealtSocket(int descriptor) : descriptor_{descriptor} {}
  DealtSocket(DealtSocket&& other) noexcept : descriptor_{std::exchange(other.descriptor_, -1)} {}
  ~DealtSocket() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }

  std::optional<Stream::socket> on(Loop& loop) {
    int family = AF_UNSPEC;
    socklen_t size = sizeof family;
    ::getsockopt(descriptor_, SOL_SOCKET, SO_DOMAIN, &family, &size);
    Stream::socket socket{loop.io()};
    boost::system::error_code error;
    socket.assign(Stream{family, 0}, descriptor_, error);
    if (error) return std::nullopt;
    descriptor_ = -1;
    return socket;
  }

 private:
  int descriptor_;
};

}  // namespace

struct Listener::Impl : std::enable_shared_from_this<Impl> {
  Impl(Loop& the_loop, const ListenOptions& the_options, std::function<void(ConnectionPtr)> on_accept)
      : loop{the_loop}, options{the_options}, accepted{std::move(on_accept)}, arrivals{loop, options, accepted}, acceptor{loop.io()}, retry{loop} {}

  void take(Stream::socket socket) { arrivals.take(make_connection(loop, std::move(socket), options.connection)); }

  void join() {
    options.shared->join(this, address, [&own = loop, weak = weak_from_this()](int descriptor) {
      own.post([weak, dealt = DealtSocket{descriptor}]() mutable {
        const auto self = weak.lock();
        if (!self || self->closed) return;
        if (auto socket = dealt.on(self->loop)) self->take(*std::move(socket));
      });
    });
  }

  /// One connection for each turn of a busy loop would leave the others in the backlog until their clients have given up.
  void take_backlog(Stream::socket socket) {
    constexpr int batch_max = 64;
    boost::system::error_code none_left;
    acceptor.non_blocking(true, none_left);
    for (int taken = 1;; ++taken) {
      if (options.shared) options.shared->deal(socket.release());
      else take(std::move(socket));
      if (closed || none_left || taken == batch_max) return;
      socket = acceptor.accept(none_left);
      if (none_left) return;
    }
  }

  void accept() {
    acceptor.async_accept([self = shared_from_this()](const boost::system::error_code& error, Stream::socket socket) {
      if (self->closed) return;
      if (!error) {
        self->take_backlog(std::move(socket));
        if (!self->closed) self->accept();
      } else {
        self->retry.after(accept_retry, [impl = self.get()] { impl->accept(); });
      }
    });
  }

  Loop& loop;
  const ListenOptions options;
  const std::function<void(ConnectionPtr)> accepted;
  Arrivals arrivals;
  Acceptor acceptor;
  Address address;
  SocketFile file{};  // of a local socket
  Timer retry;
  bool closed = false;
};

namespace {

/// The listeners of a loop that take connections in its process.
struct InProcess : asio::execution_context::service {
  using key_type = InProcess;
  static inline const asio::execution_context::id id{};

  explicit InProcess(asio::execution_context& context) : service{context} {}
  static InProcess& of(Loop& loop) { return asio::use_service<InProcess>(static_cast<asio::execution_context&>(loop.io())); }
  void shutdown() override {}

  std::map<std::string, Listener::Impl*> listeners;  // by their addresses
  std::map<std::string, std::string> known_as;       // one of these, by what dialers ask for
};

}  // namespace

void reach_in_process(Loop& loop, const Address& known_as, const Address& listening) {
  InProcess::of(loop).known_as[to_string(known_as)] = to_string(listening);
}

ConnectionPtr connect_in_process(Loop& loop, const Address& address, const ConnectionOptions& options) {
  const InProcess& here = InProcess::of(loop);
  const auto known = here.known_as.find(to_string(address));
  const auto found = known == here.known_as.end() ? here.listeners.end() : here.listeners.find(known->second);
  if (found == here.listeners.end() || !options.framed) return nullptr;
  auto [ours, theirs] = make_twins(loop, options, found->second->options.connection);
  loop.post([listener = found->second->shared_from_this(), theirs = std::move(theirs)] {
    if (!listener->closed) listener->accepted(theirs);
  });
  return ours;
}

Listener::Listener(std::shared_ptr<Impl> impl) : impl_{std::move(impl)} {}

Listener::~Listener() {
  boost::system::error_code ignored;
  impl_->closed = true;
  if (impl_->options.shared) impl_->options.shared->leave(impl_.get());
  const bool was_bound = impl_->acceptor.is_open();
  impl_->arrivals.stop();
  impl_->retry.cancel();
  impl_->acceptor.close(ignored);
  std::erase_if(InProcess::of(impl_->loop).listeners, [&](const auto& one) { return one.second == impl_.get(); });
  if (was_bound && impl_->address.is_local()) remove_socket(impl_->address.host, impl_->file);
}

Result<std::unique_ptr<Listener>> Listener::open(Loop& loop, const Address& address, const ListenOptions& options,
                                                 std::function<void(ConnectionPtr)> accepted) {
  if (const auto bound = options.shared ? options.shared->address() : std::nullopt) {
    auto impl = std::make_shared<Impl>(loop, options, std::move(accepted));
    impl->address = *bound;
    impl->join();
    return std::unique_ptr<Listener>{new Listener{std::move(impl)}};
  }
  if (auto may = check_keys(address, options); !may) return std::unexpected(may.error());
  const auto endpoint = endpoint_of(loop.io(), address);
  if (!endpoint) return std::unexpected(endpoint.error());
  auto impl = std::make_shared<Impl>(loop, options, std::move(accepted));
  if (auto bound = bind(impl->acceptor, *endpoint, address); !bound) return std::unexpected(bound.error());
  impl->address = {.host = address.host, .port = address_of(impl->acceptor.local_endpoint()).port};
  if (address.is_local()) impl->file = socket_file(address.host);
  if (options.in_process) InProcess::of(loop).listeners[to_string(impl->address)] = impl.get();
  if (options.in_process && address.is_local()) reach_in_process(loop, address, impl->address);
  if (options.shared) impl->join();
  impl->accept();
  return std::unique_ptr<Listener>{new Listener{std::move(impl)}};
}

const Address& Listener::address() const { return impl_->address; }

}  // namespace ddb::net
