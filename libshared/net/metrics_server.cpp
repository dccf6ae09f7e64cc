#include "net/metrics_server.hpp"

#include <map>
#include <utility>
#include <vector>

#include "net/connection.hpp"
#include "net/http.hpp"
#include "net/process_metrics.hpp"

namespace ddb::net {

class MetricsServer::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(Loop& loop, MetricsOptions options, Source source)
      : loop_{loop}, options_{std::move(options)}, source_{std::move(source)} {}

  Result<void> listen(bool insecure) {
    const ListenOptions with{
        .insecure = insecure, .connection = {.framed = false}, .opening = Opening::asking, .refused = source_.refused};
    auto listener = Listener::open(loop_, options_.listen, with, [this](ConnectionPtr one) { accept(std::move(one)); });
    if (!listener) return std::unexpected(listener.error());
    listener_ = *std::move(listener);
    return {};
  }
  const Address& address() const { return listener_->address(); }

 private:
  static constexpr size_t clients_max = 64;  // more: the oldest is closed
  static constexpr Duration patience = std::chrono::seconds{10};

  struct Client {
    ConnectionPtr connection;
    Timer deadline;
    std::string received{};
    std::optional<HttpRequest> request{};
  };

  void accept(ConnectionPtr connection) {
    if (clients_.size() == clients_max) clients_.erase(clients_.begin());
    const uint64_t id = ++last_client_;
    Client& client = clients_.emplace(id, Client{std::move(connection), Timer{loop_}}).first->second;
    client.deadline.after(patience, [this, id] { clients_.erase(id); });
    client.connection->start({.frame = [this, id](BytesView bytes) { receive(id, bytes); },
                              .closed = [this, id](const Error&) { clients_.erase(id); }});
  }

  void receive(uint64_t id, BytesView bytes) {
    Client& client = clients_.at(id);
    if (client.request) return;
    client.received += bytes.substr(0, http_head_bytes_max);
    const auto request = parse_http_request(client.received);
    if (!request) return respond(id, "400 Bad Request", request.error().message + "\n");
    if (!*request) return;
    client.request = *request;
    client.connection->pause(true);  // a client that has closed its own half still gets the answer
    const auto& [method, path] = **request;
    if (method != "GET" && method != "HEAD") return respond(id, "405 Method Not Allowed", "use GET\n");
    if (path == "/healthz") return respond(id, "200 OK", "ok\n");
    if (path != "/readyz" && path != "/metrics") return respond(id, "404 Not Found", "try /metrics, /healthz or /readyz\n");
    if (std::exchange(checking_, true)) return;
    source_.check([self = weak_from_this()](const Result<void>& ready) {
      if (const auto server = self.lock()) server->checked(ready);
    });
  }

  /// Answers all clients that have a request: the others of these were answered at once.
  void checked(const Result<void>& ready) {
    checking_ = false;
    std::vector<uint64_t> waiting;
    for (const auto& [id, client] : clients_)
      if (client.request) waiting.push_back(id);
    for (const uint64_t id : waiting) {
      if (clients_.at(id).request->path == "/metrics") respond(id, "200 OK", scrape(ready.has_value()));
      else if (ready) respond(id, "200 OK", "ok\n");
      else respond(id, "503 Service Unavailable", ready.error().message + "\n");
    }
  }

  std::string scrape(bool ready) const {
    Exposition out;
    out.family(Exposition::Type::gauge, "ddb_build_info", "The program and its version.");
    out.sample({{"program", options_.program}, {"version", options_.version}}, 1);
    out.gauge("ddb_ready", "1 if /readyz succeeds.", ready ? 1 : 0);
    add_process_metrics(out);
    source_.figures(out);
    return out.text();
  }

  void respond(uint64_t id, std::string_view status, const std::string& body) {
    const Client& client = clients_.at(id);
    client.connection->send(http_response_head(status, body.size()));
    if (!client.request || client.request->method != "HEAD") client.connection->send(body);
    client.connection->finish();
    clients_.erase(id);
  }

  Loop& loop_;
  const MetricsOptions options_;
  const Source source_;
  std::map<uint64_t, Client> clients_;  // oldest first
  uint64_t last_client_ = 0;
  bool checking_ = false;
  std::unique_ptr<Listener> listener_;
};

Result<std::unique_ptr<MetricsServer>> MetricsServer::open(Loop& loop, const MetricsOptions& options, bool insecure,
                                                           Source source) {
  auto server = std::make_unique<MetricsServer>();
  server->impl_ = std::make_shared<Impl>(loop, options, std::move(source));
  if (auto listening = server->impl_->listen(insecure); !listening) return std::unexpected(listening.error());
  return server;
}

const Address& MetricsServer::address() const { return impl_->address(); }

}  // namespace ddb::net
