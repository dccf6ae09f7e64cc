#include "net/metrics_server.hpp"

#include <utility>
#include <vector>

#include "net/http_server.hpp"
#include "net/keys.hpp"
#include "net/process_metrics.hpp"

namespace ddb::net {

class MetricsServer::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(Loop& loop, MetricsOptions options, Source source)
      : loop_{loop}, options_{std::move(options)}, source_{std::move(source)} {}

  Result<void> listen(bool insecure) {
    auto server = HttpServer::open(
        loop_,
        {.listen = options_.listen,
         .insecure = insecure,
         .refused = source_.refused,
         .body_bytes_max = http_head_bytes_max,
         .connections_max = 64,
         .patience = std::chrono::seconds{10},
         .keep_alive = false},
        [this](const HttpRequest& request, const Connection&, const HttpReply& reply) { handle(request, reply); });
    if (!server) return std::unexpected(server.error());
    server_ = *std::move(server);
    return {};
  }
  const Address& address() const { return server_->address(); }

 private:
  static HttpResponse text(int status, std::string body) {
    return {status, "text/plain; version=0.0.4; charset=utf-8", std::move(body), {{"Allow", "GET, HEAD"}}};
  }

  void handle(const HttpRequest& request, const HttpReply& reply) {
    const std::string& path = request.path;
    if (request.method != "GET" && request.method != "HEAD") return reply.send(text(405, "use GET\n"));
    if (path == "/healthz") return reply.send(text(200, "ok\n"));
    if (path != "/readyz" && path != "/metrics") return reply.send(text(404, "try /metrics, /healthz or /readyz\n"));
    waiting_.emplace_back(path, reply);
    if (waiting_.size() > 1) return;
    source_.check([self = weak_from_this()](const Result<void>& ready) {
      // Open connections outlast a certificate, so the server's own check may not notice.
      const auto valid = Keys::in_use() ? Keys::in_use()->check_valid() : Result<void>{};
      if (const auto server = self.lock()) server->checked(valid ? ready : valid);
    });
  }

  void checked(const Result<void>& ready) {
    const std::string warnings = source_.warnings ? source_.warnings() : "";
    for (const auto& [path, reply] : std::exchange(waiting_, {})) {
      if (path == "/metrics") reply.send(text(200, scrape(ready.has_value())));
      else reply.send(ready ? text(200, "ok\n" + warnings) : text(503, ready.error().message + "\n" + warnings));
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

  Loop& loop_;
  const MetricsOptions options_;
  const Source source_;
  std::vector<std::pair<std::string, HttpReply>> waiting_;  // for the check that is under way, with their paths
  std::unique_ptr<HttpServer> server_;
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
