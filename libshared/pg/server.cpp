#include "pg/server.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "gateway/clients.hpp"
#include "gateway/lost_peer.hpp"
#include "gateway/unread.hpp"
#include "net/log_pairs.hpp"
#include "pg/backend.hpp"
#include "pg/protocol/conversation.hpp"

namespace ddb::pg {

namespace {

constexpr size_t surplus_max = 256;  // clients beyond those that are served, and yet to be told so
constexpr size_t read_ahead_per_second = 512 << 10;  // Linux opens a window only when a sixteenth of its buffer is free
constexpr size_t read_ahead_max = 32 << 20;          // of all clients together

}  // namespace

struct Server::Impl : std::enable_shared_from_this<Impl> {
  class Client;

  Impl(net::Loop& the_loop, ServerOptions the_options) : loop{the_loop}, options{std::move(the_options)} {}
  void accepted(net::ConnectionPtr connection);
  void cancel(const CancelRequest& request);
  Result<void> listen(const LockContext& database);

  net::Loop& loop;
  ServerOptions options;
  std::unique_ptr<net::Listener> listener;
  gateway::Clients<uint32_t, Client> clients{loop};  // by process
  size_t surplus = 0;  // of the clients: those who are told that there are too many
  size_t read_ahead = 0;  // the sum of the clients'
  std::map<const env::Meta*, std::weak_ptr<const void>> heard;  // by database: expires with its watch, when the database is closed
};

/// One connection. Lives until both its conversation and its fiber are done.
///
///   open -(the conversation is over)-> finishing -(what is left to say is sent)-> closed
///   open -(the peer closes)-> closed
/// A fiber is at work while bytes wait that it can do something with; a closed client without one is gone.
class Server::Impl::Client : public std::enable_shared_from_this<Client> {
 public:
  /// `full`: there are too many others.
  Client(Impl& server, net::ConnectionPtr connection, uint32_t process, uint32_t secret, bool full)
      : server_{server},
        connection_{std::move(connection)},
        process_{process},
        secret_{secret},
        full_{full},
        backend_{{.open_session = server.options.open_session,
                  .schema = server.options.schema,
                  .unix_microseconds = gateway::unix_microseconds,
                  .send = [this](BytesView bytes) { return send(bytes); },
                  .cancel = [this](uint32_t of, uint32_t proof) { server_.cancel({of, proof}); },
                  .alarm = [this](int64_t milliseconds) { alarm(milliseconds); },
                  .process = process,
                  .secret = secret,
                  .locks = server.options.locks,
                  .databases = server.options.databases,
                  .listen = [this](const LockContext& database) { return server_.listen(database); },
                  .log_ins = server.options.log_ins,
                  .login_attempt = [this] { return gateway::login_attempt_of(*connection_); },
                  .isolation = server.options.isolation,
                  .gateways = server.options.gateways,
                  .statements = server.options.statements,
                  .access = server.options.access,
                  .full = full,
                  .gate = server.options.gate}} {
    server_.surplus += full_ ? 1 : 0;
    if (const auto peer = net::parse_address(connection_->peer()); peer && !peer->is_local()) backend_.set_addresses(*peer, connection_->own_address());
  }

  void start() {
    server_.options.sessions.add(process_, {.activity = [this] { return backend_.welcomed() ? std::optional{backend_.activity()} : std::nullopt; },
                                            .signal = [this](bool ends) { signal(ends); }});
    connection_->start({.frame = [self = shared_from_this()](BytesView bytes) { self->received(bytes); },
                        .closed = [self = shared_from_this()](const Error&) { self->close(); }});
    const bool trusted = server_.options.log_ins == nullptr || server_.options.log_ins->method() == gateway::Method::trust;
    if (trusted && !full_) return;
    greeting_.after(gateway::LogIns::patience, [self = weak_from_this()] {
      const auto client = self.lock();
      if (client && !client->closed_ && !client->backend_.welcomed()) client->dismiss("08006", "canceling authentication due to timeout");
    });
  }

  /// The peer is gone, or is to go.
  void close() {
    if (std::exchange(closed_, true)) return;
    backend_.interrupt();
    if (!working_) work();  // to end the session where it has run
  }

  void dismiss(std::string sqlstate, std::string reason) {
    dismissal_ = {std::move(sqlstate), std::move(reason)};
    backend_.leave_soon();
    close();
  }

  void drain() {
    draining_ = true;
    backend_.drain();
    if (!working_) say_farewell();
  }

  /// 57P01 promises that nothing was committed which the client has not heard of.
  void stop() {
    if (working_ && !closed_ && !backend_.rests()) dismiss("08007", std::string{stopping_words} + ", and the statement may have committed");
    else if (!closed_) dismiss(backend_.welcomed() ? "57P01" : "57P03", stopping_words);
  }

  const Backend& backend() const { return backend_; }

  void hear(const Notification& notification) {
    backend_.hear(notification);
    came_ = true;
    if (!working_ && !closed_) work();
  }

  void interrupt(uint32_t secret) {
    if (secret == secret_) backend_.interrupt();
  }

 private:
  void signal(bool ends) {
    if (ends) dismiss("57P01", "terminating connection due to administrator command");
    else backend_.interrupt();
  }

  void say_farewell() {
    if (!backend_.rests() || farewell_.pending()) return;
    farewell_.after(gateway::farewell, [self = weak_from_this()] {
      const auto client = self.lock();
      if (client && !client->working_ && client->backend_.rests()) client->stop();
    });
  }

  void received(BytesView bytes) {
    if (closed_) return;
    backend_.feed(bytes);
    if (working_ && backend_.waiting() > input_waiting_max + read_ahead_) {
      paused_ = true;
      connection_->pause(true);
      read_ahead_soon();
    }
    came_ = true;
    if (!working_) work();
  }

  /// A client's tcp_user_timeout also ends a connection whose window stays closed, as while COPY waits for a lock or a slow disk.
  void read_ahead_soon() {
    read_ahead_timer_.after(std::chrono::seconds{1}, [this] {
      if (!paused_ || closed_) return;
      allow_read_ahead(std::max(backend_.waiting(), input_waiting_max) - input_waiting_max + read_ahead_per_second);
      if (backend_.waiting() > input_waiting_max + read_ahead_) return read_ahead_soon();
      paused_ = false;
      connection_->pause(false);
    });
  }

  void allow_read_ahead(size_t bytes) {
    const size_t of_others = server_.read_ahead - read_ahead_;
    read_ahead_ = std::min(bytes, read_ahead_max - of_others);
    server_.read_ahead = of_others + read_ahead_;
  }

  void work() {
    working_ = true;
    server_.options.spawn([self = shared_from_this()] { self->run(); });
  }

  void run() {
    while (!closed_ && std::exchange(came_, false)) {
      if (!backend_.work()) closed_ = true;
      allow_read_ahead(0);
      if (std::exchange(paused_, false) && !closed_) connection_->pause(false);
    }
    working_ = false;
    if (closed_) end();
    else if (draining_) say_farewell();
  }

  bool send(BytesView bytes) {
    if (!connection_->open()) return false;
    connection_->send(bytes);
    gateway::wait_for_reader(*connection_, output_unread_max, closed_, server_.options.sleep);
    return !closed_ && connection_->open();
  }

  void alarm(int64_t milliseconds) {
    if (milliseconds == 0) return timer_.cancel();
    timer_.after(std::chrono::milliseconds{milliseconds}, [self = weak_from_this()] {
      const auto client = self.lock();
      if (client && !client->closed_ && client->backend_.late()) client->dismiss("25P03", "terminating connection due to idle-in-transaction timeout");
    });
  }

  void end() {
    timer_.cancel();
    allow_read_ahead(0);
    if (dismissal_) backend_.say_goodbye(dismissal_->first, dismissal_->second);
    backend_.end();
    connection_->finish();
    server_.surplus -= full_ ? 1 : 0;
    server_.options.sessions.remove(process_);
    server_.clients.remove(process_);
  }

  Impl& server_;
  net::ConnectionPtr connection_;
  const uint32_t process_;
  const uint32_t secret_;
  const bool full_;
  net::Timer timer_{server_.loop};
  net::Timer greeting_{server_.loop};
  net::Timer farewell_{server_.loop};
  net::Timer read_ahead_timer_{server_.loop};
  size_t read_ahead_ = 0;  // bytes that may wait beyond input_waiting_max
  Backend backend_;
  std::optional<std::pair<std::string, std::string>> dismissal_;
  bool working_ = false;  // a fiber is
  bool came_ = false;     // bytes, since work() was last called
  bool paused_ = false;
  bool draining_ = false;
  bool closed_ = false;
};

void Server::Impl::accepted(net::ConnectionPtr connection) {
  const uint32_t process = options.sessions.next_number();
  // Libpq reads what it is told only once it has asked for TLS, or begun.
  const bool full = clients.size() - surplus >= options.connections_max;
  if (full && options.refused) options.refused(net::refusal_line(connection->peer(), "too many clients"));
  if (full && options.statements != nullptr) options.statements->add_refusal();
  const auto client = std::make_shared<Client>(*this, std::move(connection), process, options.random(), full);
  clients.add(process, client);
  client->start();
  if (surplus > surplus_max) client->dismiss("53300", "sorry, too many clients already");
}

void Server::Impl::cancel(const CancelRequest& request) {
  if (const auto client = clients.find(request.process)) client->interrupt(request.secret);
  if (options.cancel_elsewhere) options.cancel_elsewhere(request.process, request.secret);
}

/// By one watch for all clients of a database.
Result<void> Server::Impl::listen(const LockContext& database) {
  std::erase_if(heard, [](const auto& one) { return one.second.expired(); });
  if (heard.contains(database.meta)) return {};
  if (!database.watch) return fail(Code::refused, "LISTEN is not supported here");
  const auto now = database.meta->range(notification_key, {});
  if (!now) return std::unexpected(now.error());
  const auto of = std::make_shared<const env::Meta*>(database.meta);
  if (!heard.emplace(database.meta, of).second) return {};
  database.watch(notification_key, Revision{now->revision.value + 1}, [self = weak_from_this(), of](BytesView value) {
    const auto server = self.lock();
    for (const Notification& one : server ? read_notifications(value) : std::vector<Notification>{})
      server->clients.each([&](Client& client) {
        if (client.backend().database() == *of) client.hear(one);
      });
  });
  return {};
}

Result<std::unique_ptr<Server>> Server::open(net::Loop& loop, ServerOptions options) {
  auto impl = std::make_shared<Impl>(loop, std::move(options));
  net::ListenOptions listen{.insecure = impl->options.insecure, .opening = net::Opening::asking, .refused = impl->options.refused};
  listen.shared = impl->options.shared_port;
  listen.connection = gateway::stream_with_timeout(gateway::lost_client_timeout);
  listen.connection.frame_bytes_max = 2 * portal_bytes_max;
  listen.connection.output_bytes_max = 4 * portal_bytes_max;
  auto listener = net::Listener::open(loop, impl->options.listen, listen,
                                      [server = impl.get()](net::ConnectionPtr connection) { server->accepted(std::move(connection)); });
  if (!listener) return std::unexpected(listener.error());
  impl->listener = *std::move(listener);
  return std::unique_ptr<Server>{new Server{std::move(impl)}};
}

Server::Server(std::shared_ptr<Impl> impl) : impl_{std::move(impl)} {}
Server::~Server() = default;

const net::Address& Server::address() const { return impl_->listener->address(); }

void Server::cancel(uint32_t process, uint32_t secret) {
  if (const auto client = impl_->clients.find(process)) client->interrupt(secret);
}

void Server::drain(std::function<void()> done) {
  impl_->listener.reset();
  impl_->clients.dismiss([](Impl::Client& client) { client.drain(); }, std::move(done));
}

void Server::stop(std::function<void()> done) {
  impl_->listener.reset();
  impl_->clients.dismiss([](Impl::Client& client) { client.stop(); }, std::move(done));
}

}  // namespace ddb::pg
