#include "net/http_server.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <utility>

namespace ddb::net {

namespace {

constexpr size_t response_unread_max = 1 << 20;  // bytes; more is congestion
constexpr size_t held_bodies_max = 16;           // incomplete requests of all clients take the memory of so many largest ones
constexpr Duration reader_poll = std::chrono::milliseconds{2};
constexpr Duration stalled_reader_poll = std::chrono::milliseconds{100};

class HttpClient;

}  // namespace

struct HttpReply::State {
  State(Loop& the_loop, std::weak_ptr<HttpClient> the_client) : loop{the_loop}, client{std::move(the_client)} {}

  template <class Action>
  void post(Action action) {
    loop.post([weak = client, action = std::move(action)]() mutable {
      if (const auto alive = weak.lock()) action(*alive);
    });
  }

  Loop& loop;
  const std::weak_ptr<HttpClient> client;
  std::atomic<size_t> posted_bytes = 0;  // on their way to the loop
  std::atomic<size_t> queued_bytes = 0;  // in the connection, as last seen
};

struct HttpServer::Impl {
  void accept(ConnectionPtr connection);

  Loop& loop;
  const HttpOptions options;
  const Handler handler;
  size_t held_bytes = 0;  // of all clients' readers
  uint64_t last_client = 0;
  std::map<uint64_t, std::shared_ptr<HttpClient>> clients{};
  std::unique_ptr<Listener> listener{};
};

namespace {

/// One connection, owned by its server.
///
///   reading -(a whole request)-> handling -(the response is complete)-> flushing -(the client has taken most of it)-> reading
class HttpClient : public std::enable_shared_from_this<HttpClient> {
 public:
  HttpClient(HttpServer::Impl& server, uint64_t id, ConnectionPtr connection)
      : server_{server}, id_{id}, connection_{std::move(connection)}, reader_{server.options.body_bytes_max} {}

  void start() {
    connection_->start({.frame = [this](BytesView bytes) { receive(bytes); }, .closed = [this](const Error&) { drop(); }});
    await_request();
  }

  /// Instant::max(): it has a request.
  Instant idle_since() const { return phase_ == Phase::reading ? progress_at_ : Instant::max(); }

  void send(const HttpResponse& response) {
    send_head(response, fmt::format("Content-Length: {}\r\n", response.body.size()));
    if (wants_body_ && !response.body.empty()) connection_->send(response.body);
    flush();
  }

  /// Without keep-alive, the end of the connection ends the body: HTTP/1.0 has no chunks.
  void begin(const HttpResponse& response) {
    send_head(response, keep_alive_ ? "Transfer-Encoding: chunked\r\n" : "");
    write(response.body);
  }

  void write(std::string_view piece) {
    if (piece.empty() || !wants_body_) return;
    if (keep_alive_) connection_->send(fmt::format("{:x}\r\n", piece.size()));
    connection_->send(piece);
    if (keep_alive_) connection_->send("\r\n");
    reply_->queued_bytes = connection_->output_bytes();
    if (!timer_.pending()) progress_at_ = Loop::now(), watch_reader();
  }

  void end() {
    if (keep_alive_ && wants_body_) connection_->send("0\r\n\r\n");
    flush();
  }

  void on_abandoned(const HttpReply::State& reply, std::function<void()> abandoned) {
    if (&reply != reply_.get() || phase_ != Phase::handling) return;
    abandoned_ = std::move(abandoned);
    connection_->pause(false);
  }

  /// Destroys this object, unless the caller holds it.
  void drop() {
    const auto self = shared_from_this();
    if (server_.clients.erase(id_) == 0) return;
    server_.held_bytes -= held_bytes_;
    timer_.cancel();
    if (abandoned_) abandoned_();
  }

 private:
  enum class Phase : uint8_t { reading, handling, flushing };

  void await_request() {
    phase_ = Phase::reading;
    continued_ = false;
    extend_deadline();
    connection_->pause(false);
    read();
  }

  void extend_deadline() {
    progress_at_ = Loop::now();
    timer_.after(server_.options.patience, [this] { drop(); });
  }

  void receive(BytesView bytes) {
    reader_.feed(bytes);
    phase_ == Phase::reading ? read() : connection_->pause(true);
  }

  void read() {
    auto request = reader_.next();
    server_.held_bytes -= std::exchange(held_bytes_, reader_.held_bytes());
    server_.held_bytes += held_bytes_;
    if (!request) return refuse(request.error().code == Code::too_long ? 413 : 400, request.error().message);
    if (*request) return handle(**std::move(request));
    if (!reader_.is_in_body()) return;
    if (server_.held_bytes > held_bodies_max * server_.options.body_bytes_max)
      return refuse(503, "too many large requests are arriving: try again");
    extend_deadline();
    if (reader_.expects_continue() && !std::exchange(continued_, true)) connection_->send("HTTP/1.1 100 Continue\r\n\r\n");
  }

  void refuse(int status, const std::string& reason) {
    keep_alive_ = false;
    wants_body_ = true;
    send({.status = status, .body = reason + "\n"});
  }

  void handle(HttpRequest request) {
    phase_ = Phase::handling;
    timer_.cancel();
    connection_->pause(true);
    keep_alive_ = request.keep_alive && server_.options.keep_alive;
    wants_body_ = request.method != "HEAD";
    reply_ = std::make_shared<HttpReply::State>(server_.loop, weak_from_this());
    server_.handler(std::move(request), *connection_, HttpReply{reply_});
  }

  void send_head(const HttpResponse& response, std::string_view length_field) {
    std::string head = fmt::format("HTTP/1.1 {} {}\r\nContent-Type: {}\r\n{}Cache-Control: no-store\r\n", response.status,
                                   http_reason(response.status), response.content_type, length_field);
    for (const auto& [name, value] : response.fields) head += fmt::format("{}: {}\r\n", name, value);
    connection_->send(head + (keep_alive_ ? "\r\n" : "Connection: close\r\n\r\n"));
  }

  void flush() {
    phase_ = Phase::flushing;
    abandoned_ = nullptr;
    progress_at_ = Loop::now();
    watch_reader();
  }

  /// Polls while the client has much to read, because a Connection does not report its progress.
  void watch_reader() {
    constexpr size_t finish_bytes_max = 64 << 10;  // Connection::finish() waits only for a moment
    const size_t unread = connection_->output_bytes();
    if (reply_) reply_->queued_bytes = unread;
    if (unread <= finish_bytes_max) {
      if (phase_ != Phase::flushing) return;
      if (keep_alive_) return await_request();
      connection_->finish();
      return drop();
    }
    const Duration stalled = Loop::now() - progress_at_;
    if (stalled >= server_.options.patience) return drop();
    timer_.after(std::clamp(stalled, reader_poll, stalled_reader_poll), [this, unread] {
      if (connection_->output_bytes() != unread) progress_at_ = Loop::now();
      watch_reader();
    });
  }

  HttpServer::Impl& server_;
  const uint64_t id_;
  const ConnectionPtr connection_;
  HttpReader reader_;
  size_t held_bytes_ = 0;  // its part of the server's
  Phase phase_ = Phase::reading;
  Timer timer_{server_.loop};  // the deadline of a request, or the poll of watch_reader()
  Instant progress_at_{};
  // Of the current request.
  std::shared_ptr<HttpReply::State> reply_;
  std::function<void()> abandoned_;
  bool continued_ = false;
  bool keep_alive_ = false;
  bool wants_body_ = true;
};

}  // namespace

void HttpReply::send(HttpResponse response) const {
  state_->post([response = std::move(response)](HttpClient& client) { client.send(response); });
}

void HttpReply::begin(HttpResponse response) const {
  state_->post([response = std::move(response)](HttpClient& client) { client.begin(response); });
}

void HttpReply::write(std::string piece) const {
  state_->posted_bytes += piece.size();
  state_->post([state = state_, piece = std::move(piece)](HttpClient& client) {
    client.write(piece);
    state->posted_bytes -= piece.size();
  });
}

void HttpReply::end() const {
  state_->post([](HttpClient& client) { client.end(); });
}

bool HttpReply::is_congested() const {
  return !state_->client.expired() && state_->posted_bytes + state_->queued_bytes > response_unread_max;
}

void HttpReply::on_abandoned(std::function<void()> abandoned) const {
  state_->loop.post([state = state_, abandoned = std::move(abandoned)]() mutable {
    const auto client = state->client.lock();
    client ? client->on_abandoned(*state, std::move(abandoned)) : abandoned();
  });
}

void HttpServer::Impl::accept(ConnectionPtr connection) {
  if (clients.size() >= options.connections_max) {
    const auto idlest = std::ranges::min_element(clients, {}, [](const auto& one) { return one.second->idle_since(); });
    if (idlest->second->idle_since() == Instant::max()) {
      connection->send("HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
      return connection->finish();
    }
    idlest->second->drop();
  }
  const auto client = std::make_shared<HttpClient>(*this, ++last_client, std::move(connection));
  clients.emplace(last_client, client);
  client->start();
}

Result<std::unique_ptr<HttpServer>> HttpServer::open(Loop& loop, HttpOptions options, Handler handler) {
  // The handler bounds a whole response, and is_congested() one in pieces.
  const ListenOptions listen{.insecure = options.insecure,
                             .connection = {.framed = false, .frame_bytes_max = UINT32_MAX, .output_bytes_max = SIZE_MAX},
                             .opening = Opening::asking,
                             .refused = options.refused,
                             .shared = options.shared};
  std::unique_ptr<Impl> impl{new Impl{.loop = loop, .options = std::move(options), .handler = std::move(handler)}};
  auto listener = Listener::open(loop, impl->options.listen, listen,
                                 [server = impl.get()](ConnectionPtr connection) { server->accept(std::move(connection)); });
  if (!listener) return std::unexpected(listener.error());
  impl->listener = *std::move(listener);
  return std::unique_ptr<HttpServer>{new HttpServer{std::move(impl)}};
}

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_{std::move(impl)} {}
HttpServer::~HttpServer() = default;

const Address& HttpServer::address() const { return impl_->listener->address(); }

}  // namespace ddb::net
