#include "hrana/server.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "gateway/clients.hpp"
#include "gateway/session_memory.hpp"
#include "hrana/call.hpp"
#include "hrana/stream.hpp"
#include "net/shared_port.hpp"

namespace ddb::hrana {

namespace {

constexpr size_t baton_random_bytes = 16;
constexpr size_t connections_max = 2000;  // of each thread
constexpr Duration connection_patience =
    std::chrono::seconds{120};                              // longer than the pools of clients and proxies keep idle ones
constexpr Duration state_patience = std::chrono::hours{1};  // for an idle stream that cannot give up its session
constexpr Duration congestion_pause = std::chrono::milliseconds{2};
constexpr const char* main_database = "ddb";  // its usual name

/// A call on its way to its stream.
struct Arrival {
  Call call;
  gateway::LoginAttempt who;
  net::HttpReply reply;
  Instant at;
};

net::HttpResponse no_such_stream() {
  return refusal(400, "STREAM_EXPIRED",
                 "the stream has expired, is at another gateway, or its baton was used; an open transaction is not committed");
}

net::HttpResponse is_stopping() {
  return refusal(503, "UNAVAILABLE", "the gateway is stopping, and has not run this: run it at another one, or in a moment");
}

class ServedStream;

}  // namespace

struct Server::Impl : std::enable_shared_from_this<Impl> {
  explicit Impl(ServerOptions the_options) : options{std::move(the_options)} {}

  void receive(const net::HttpRequest& request, const net::Connection& connection, const net::HttpReply& reply);
  void open_stream(Arrival arrival);
  void continue_stream(Arrival arrival);
  bool make_room();

  const ServerOptions options;
  net::Loop& loop = options.context.loop;
  size_t member = 0;  // its number in the group, with which its batons begin
  gateway::Clients<uint32_t, ServedStream> streams{loop};
  std::map<std::string, uint32_t> batons;  // the stream of each that has not been used
  bool stopping = false;
  std::unique_ptr<net::HttpServer> http;
};

/// A connection may be on any thread, but a stream stays on that of its session.
class ServerGroup {
 public:
  size_t join(Server::Impl& server) {
    const std::lock_guard lock{mutex_};
    members_.push_back(&server);
    return members_.size() - 1;
  }

  void leave(size_t member) {
    const std::lock_guard lock{mutex_};
    members_[member] = nullptr;
  }

  void forward(size_t member, Arrival arrival) {
    const std::lock_guard lock{mutex_};
    if (member >= members_.size() || members_[member] == nullptr) return arrival.reply.send(no_such_stream());
    members_[member]->loop.post([weak = members_[member]->weak_from_this(), arrival = std::move(arrival)]() mutable {
      if (const auto server = weak.lock()) server->continue_stream(std::move(arrival));
    });
  }

  const std::shared_ptr<net::SharedPort> port = std::make_shared<net::SharedPort>();

 private:
  std::mutex mutex_;
  std::vector<Server::Impl*> members_;
};

std::shared_ptr<ServerGroup> make_server_group() { return std::make_shared<ServerGroup>(); }

namespace {

/// A stream from its first request until it is closed. A fiber is at work while it has a request, and once more to close it.
class ServedStream : public std::enable_shared_from_this<ServedStream> {
 public:
  ServedStream(Server::Impl& server, uint32_t id) : server_{server}, id_{id}, connection_{server.options.context, id} {
    server_.options.sessions.add(id_, {.activity = [this] { return connection_.activity(); },
                                       .signal = [this](bool ends) { ends ? close() : connection_.interrupt(); }});
  }

  /// A cursor tells its baton first, so the next request may come before the last one has ended.
  void take(Arrival arrival) {
    expiry_.cancel();
    next_ = std::move(arrival);
    work();
  }

  /// Instant::max(): closing it would lose something.
  Instant idle_since() const { return working_ || connection_.in_transaction() ? Instant::max() : answered_at_; }

  void drain() {
    if (idle_since() != Instant::max()) close();
  }

  void close() {
    if (std::exchange(closed_, true)) return;
    expiry_.cancel();
    server_.batons.erase(baton_);
    connection_.abandon();
    work();
  }

  /// Does not wait for the idle timeout. A stream that has state of its own keeps its session.
  void release_idle_session() {
    if (idle_since() == Instant::max() || net::Loop::now() - answered_at_ >= server_.options.idle_timeout) return;
    if (connection_.is_suspended()) return;
    expiry_.cancel();
    expire();
  }

 private:
  void work() {
    if (std::exchange(working_, true)) return;
    server_.options.spawn([self = shared_from_this()] { self->answer_all(); });
  }

  void answer_all() {
    while (next_) {
      Arrival arrival = *std::exchange(next_, std::nullopt);
      try {
        answer(arrival);
      } catch (const std::exception& error) {  // such as a lack of memory: it ends this stream and no other
        close();
        is_streaming_ ? arrival.reply.end() : arrival.reply.send(refusal(500, "INTERNAL", error.what()));
      }
      is_streaming_ = false;
      ++answers_;
    }
    if (is_over()) return end();
    working_ = false;
    answered_at_ = net::Loop::now();
    expiry_.after(server_.options.idle_timeout, [this] { expire(); });
  }

  /// HR6. Closing a session may wait, so it needs a fiber.
  void expire() {
    if (connection_.in_transaction()) return close();
    working_ = true;
    server_.options.spawn([this, self = shared_from_this()] {
      const bool is_suspended = connection_.suspend();
      if (next_ || is_over()) return answer_all();
      working_ = false;
      if (!is_suspended) expiry_.after(state_patience, [this] { close(); });
    });
  }

  bool is_over() const { return closed_ || stream_.is_closed() || (server_.stopping && !connection_.in_transaction()); }

  void end() {
    close();
    connection_.close();
    server_.options.sessions.remove(id_);
    server_.streams.remove(id_);
  }

  void answer(Arrival& arrival) {
    if (closed_) return arrival.reply.send(server_.stopping ? is_stopping() : no_such_stream());
    watch_client(arrival);
    if (auto admitted = log_in(arrival); !admitted) {
      close();
      return arrival.reply.send(admitted.error());
    }
    connection_.set_timeout(arrival.call.timeout);
    arrival.call.endpoint == Endpoint::cursor ? answer_cursor(arrival) : answer_pipeline(arrival);
  }

  /// HR6. A client that closes a cursor early has its baton already, and may go on with the stream.
  void watch_client(const Arrival& arrival) {
    cursor_closed_ = false;
    arrival.reply.on_abandoned([&loop = server_.loop, weak = weak_from_this(), answers = answers_] {
      loop.post([weak, answers] {
        const auto self = weak.lock();
        if (!self || self->answers_ != answers) return;
        if (!self->is_streaming_) return self->close();
        self->cursor_closed_ = true;
        self->connection_.interrupt();
      });
    });
  }

  /// HR5.
  std::expected<void, net::HttpResponse> log_in(const Arrival& arrival) {
    gateway::LogIns* const log_ins = server_.options.context.log_ins;
    const auto role = log_ins == nullptr ? sql::everybody : log_ins->log_in(arrival.who, arrival.call.password);
    if (!role) return std::unexpected(refusal(401, "UNAUTHORIZED", to_string(role.error())));
    const std::string& name = arrival.call.database;
    if (owner_ && *owner_ != std::pair{*role, name})
      return std::unexpected(refusal(403, "FORBIDDEN", "the stream belongs to another role or database, and is closed now"));
    if (!connection_.is_suspended()) return {};
    auto database = server_.options.find_database(name);
    if (!database && database.error().code == Code::not_found)
      return std::unexpected(refusal(404, "NOT_FOUND", to_string(database.error())));
    if (!database) return std::unexpected(refusal(503, "UNAVAILABLE", to_string(database.error())));
    owner_.emplace(*role, name);
    connection_.log_in(*role, arrival.who, name.empty() ? main_database : name, *std::move(database));
    return {};
  }

  void answer_pipeline(Arrival& arrival) {
    std::string body = R"({"results":)";
    stream_.run_pipeline(std::move(arrival.call.body.requests), arrival.at, body);
    if (is_over()) connection_.close();  // its locks are free when the client hears of it
    body.append(",").append(pass_baton()) += "}\n";
    arrival.reply.send({.content_type = "application/json", .body = std::move(body)});
  }

  void answer_cursor(Arrival& arrival) {
    const net::HttpReply& reply = arrival.reply;
    is_streaming_ = true;
    reply.begin({.content_type = "text/plain; charset=utf-8", .body = "{" + pass_baton() + "}\n"});
    CursorWriter entries{[&](std::string lines) {
      reply.write(std::move(lines));
      while (reply.is_congested() && !closed_ && !cursor_closed_) server_.options.context.sleep(congestion_pause);
      return !closed_ && !cursor_closed_;
    }};
    stream_.run_cursor(std::move(arrival.call.body.batch), arrival.at, entries);
    if (closed_) reply.write(R"({"type":"error","error":)" + error_json("STREAM_EXPIRED", "the stream was ended") + "}\n");
    reply.end();
  }

  /// The members of a response that tell the client how to go on.
  std::string pass_baton() {
    if (is_over()) return R"("baton":null,"base_url":null)";
    baton_ = fmt::format("{}-{}", server_.member, to_hex(server_.options.random(baton_random_bytes)));
    server_.batons.emplace(baton_, id_);
    return fmt::format(R"("baton":"{}","base_url":null)", baton_);
  }

  Server::Impl& server_;
  const uint32_t id_;
  Connection connection_;
  Stream stream_{connection_};
  std::optional<std::pair<uint64_t, std::string>> owner_;  // its role and database
  std::string baton_;                                      // the last one
  std::optional<Arrival> next_;
  net::Timer expiry_{server_.loop};
  uint64_t answers_ = 0;
  Instant answered_at_{};
  bool working_ = false;       // a fiber is
  bool is_streaming_ = false;  // the response of a cursor has begun
  bool cursor_closed_ = false;
  bool closed_ = false;
};

}  // namespace

void Server::Impl::receive(const net::HttpRequest& request, const net::Connection& connection, const net::HttpReply& reply) {
  const Instant now = net::Loop::now();
  const gateway::LogIns* const log_ins = options.context.log_ins;
  const bool trusts = log_ins == nullptr || log_ins->method() == gateway::Method::trust;
  // No browser reaches a local socket, nor accepts our certificate under a site's name.
  auto call = read_call(request, trusts && !options.insecure && !options.listen.is_local() && !connection.encrypted());
  if (!call) return reply.send(std::move(call.error()));

  if (!gateway::reserve_session(false)) streams.each([](ServedStream& stream) { stream.release_idle_session(); });
  gateway::LoginAttempt who = gateway::login_attempt_of(connection);
  who.role = !call->role.empty() ? call->role : who.party ? who.party->name : who.local_user;
  const std::optional<std::string> baton = call->body.baton;
  Arrival arrival{*std::move(call), std::move(who), reply, now};
  if (!baton) return open_stream(std::move(arrival));
  size_t owner = member;
  std::from_chars(baton->data(), baton->data() + baton->size(), owner);
  owner == member ? continue_stream(std::move(arrival)) : options.group->forward(owner, std::move(arrival));
}

void Server::Impl::open_stream(Arrival arrival) {
  if (stopping) return arrival.reply.send(is_stopping());
  if (streams.size() >= options.streams_max && !make_room()) {
    options.context.statements.add_refusal();
    return arrival.reply.send(refusal(503, "UNAVAILABLE", "too many streams are at work, and this has not run: try again"));
  }
  const uint32_t id = options.sessions.next_number();
  const auto stream = std::make_shared<ServedStream>(*this, id);
  streams.add(id, stream);
  stream->take(std::move(arrival));
}

void Server::Impl::continue_stream(Arrival arrival) {
  const auto baton = batons.extract(arrival.call.body.baton.value_or(""));
  if (!baton) return arrival.reply.send(no_such_stream());
  streams.find(baton.mapped())->take(std::move(arrival));
}

/// Scripts often leave out the close request.
bool Server::Impl::make_room() {
  ServedStream* idlest = nullptr;
  Instant since = Instant::max();
  streams.each([&](ServedStream& stream) {
    if (stream.idle_since() < since) idlest = &stream, since = stream.idle_since();
  });
  if (idlest != nullptr) idlest->close();
  return idlest != nullptr;
}

Result<std::unique_ptr<Server>> Server::open(ServerOptions options) {
  auto impl = std::make_shared<Impl>(std::move(options));
  auto http = net::HttpServer::open(impl->loop,
                                    {.listen = impl->options.listen,
                                     .insecure = impl->options.insecure,
                                     .refused = impl->options.refused,
                                     .shared = impl->options.group->port,
                                     .body_bytes_max = request_bytes_max,
                                     .connections_max = connections_max,
                                     .patience = connection_patience},
                                    std::bind_front(&Impl::receive, impl.get()));
  if (!http) return std::unexpected(http.error());
  impl->http = *std::move(http);
  impl->member = impl->options.group->join(*impl);
  return std::unique_ptr<Server>{new Server{std::move(impl)}};
}

Server::Server(std::shared_ptr<Impl> impl) : impl_{std::move(impl)} {}
Server::~Server() { impl_->options.group->leave(impl_->member); }

const net::Address& Server::address() const { return impl_->http->address(); }

void Server::drain(std::function<void()> done) {
  impl_->stopping = true;
  impl_->streams.dismiss([](ServedStream& stream) { stream.drain(); }, std::move(done));
}

void Server::stop(std::function<void()> done) {
  impl_->stopping = true;
  impl_->streams.dismiss([](ServedStream& stream) { stream.close(); }, std::move(done));
}

}  // namespace ddb::hrana
