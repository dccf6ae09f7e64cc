#include "console/server.hpp"

#include <fmt/format.h>
#include <sys/random.h>

#include <algorithm>
#include <ctime>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/assert.hpp"
#include "cli/daemon.hpp"
#include "client/fiber.hpp"
#include "console/access.hpp"
#include "gateway/log_ins.hpp"
#include "net/log_pairs.hpp"
#include "server/worker.hpp"

namespace ddb::console {

namespace {

constexpr Duration unwatched_interval = std::chrono::minutes{1};
constexpr Duration visitor_patience = std::chrono::seconds{30};
constexpr size_t visitors_max = 256;

bool has_keys() { return net::Keys::in_use() && net::Keys::in_use()->can_serve(); }

Bytes drawn_bytes(size_t count) {
  Bytes drawn(count, '\0');
  DDB_ASSERT(getrandom(drawn.data(), count, 0) == static_cast<ssize_t>(count));
  return drawn;
}

/// The observer blocks, so it has a thread. All else is on the loop's.
class ConsoleServer {
 public:
  ConsoleServer(const ServerOptions& options, cli::Log& log) : options_{options}, log_{log}, observer_{options.observed} {}

  Result<void> run() {
    cli::ignore_hangups();
    if (auto fit = cli::prepare_keys(log_, false); !fit) return fit;
    if (!has_keys() && !net::is_loopback(options_.listen))
      return fail(Code::refused, "will not listen on " + net::to_string(options_.listen) + " without TLS",
                  "give --certs, or listen on 127.0.0.1");
    const auto stop = [this] { stopping_ = true; };
    cli::obey_signals(loop_, log_, keys_, "stopping", stop, stop);
    auto http = net::HttpServer::open(loop_,
                                      {.listen = options_.listen,
                                       .refused = [this](const std::string& line) { log_.warning(line); },
                                       .connections_max = visitors_max,
                                       .patience = visitor_patience},
                                      std::bind_front(&ConsoleServer::receive, this));
    if (!http) return std::unexpected(http.error());
    log_.info(fmt::format("event=serving url={}://{}/", has_keys() ? "https" : "http", net::to_string((*http)->address())));
    cli::tell_started(log_);
    cli::tell_ready();
    observe();
    loop_.run_until([this] { return stopping_; });
    http->reset();
    waiting_.clear();
    fibers_.stop();
    loop_.run_until([this] { return fibers_.count() == 0; });
    log_.info("event=stopped");
    return {};
  }

 private:
  struct Visitor {
    Visit visit;
    net::HttpReply reply;
  };

  void receive(const net::HttpRequest& request, const net::Connection& connection, const net::HttpReply& reply) {
    auto visit = read_visit(request, gateway::login_attempt_of(connection), has_keys(), connection.encrypted());
    if (!visit) return reply.send(std::move(visit.error()));
    const Instant now = net::Loop::now();
    if (snapshot_ && (now < watched_until_ || now < taken_at_ + options_.every)) return answer({*std::move(visit), reply});
    if (waiting_.size() == visitors_max) return reply.send({.status = 503, .body = "too many requests wait: try again\n"});
    waiting_.push_back({*std::move(visit), reply});
    observe();
  }

  void answer(Visitor visitor) {
    fibers_.spawn([this, visitor = std::move(visitor)] {
      const auto& [view, who, password] = visitor.visit;
      if (has_keys()) {
        const auto role = log_ins_.log_in(who, password);
        if (auto refusal = refuse_role(role, who, snapshot_->access.get())) return visitor.reply.send(*std::move(refusal));
      }
      watched_until_ = net::Loop::now() + 3 * options_.every;
      rest();
      visitor.reply.send(page_response(render_page(*snapshot_, view, options_.every)));
    });
  }

  void observe() {
    if (stopping_ || std::exchange(observing_, true)) return;
    worker_.start([this] { loop_.post([this, snapshot = observer_.take()]() mutable { observed(std::move(snapshot)); }); });
  }

  void observed(Snapshot snapshot) {
    observing_ = false;
    snapshot_ = std::make_unique<const Snapshot>(std::move(snapshot));
    taken_at_ = net::Loop::now();
    for (Visitor& visitor : std::exchange(waiting_, {})) answer(std::move(visitor));
    rest();
  }

  void rest() {
    const Instant now = net::Loop::now();
    const Duration interval = now < watched_until_ ? options_.every : std::max(options_.every, unwatched_interval);
    timer_.after(std::max(taken_at_ + interval - now, Duration{}), [this] { observe(); });
  }

  gateway::LogIns::Room log_in_room() {
    return {.door = {.method = gateway::Method::password,
                     .access = [this] { return snapshot_->access; },
                     .random = drawn_bytes,
                     .unix_seconds = [] { return int64_t{std::time(nullptr)}; }},
            .now = net::Loop::now,
            .sleep =
                [this](Duration time) {
                  net::Timer timer{loop_};
                  (void)client::await<void>(fibers_, [&](client::Done<void> done) {
                    timer.after(time, [done = std::move(done)]() mutable { done({}); });
                  });
                },
            .told =
                [this](bool in, const gateway::LoginAttempt& who, const std::string& how) {
                  if (!in)
                    log_.warning(fmt::format("event=log_in_refused role={} address={} reason={}", net::log_value(who.role),
                                             net::log_value(who.address), net::log_value(how)));
                }};
  }

  const ServerOptions& options_;
  cli::Log& log_;
  net::Loop loop_;
  net::Timer timer_{loop_};
  cli::KeyWatch keys_{loop_, log_};
  client::Fibers fibers_{loop_};
  gateway::LogIns log_ins_{log_in_room()};
  std::unique_ptr<const Snapshot> snapshot_;  // null: none yet
  Instant taken_at_{};
  Instant watched_until_{};
  std::vector<Visitor> waiting_;  // for a new snapshot
  bool observing_ = false;
  bool stopping_ = false;
  Observer observer_;
  server::Worker worker_;  // last: its thread uses the members above
};

}  // namespace

Result<void> serve(const ServerOptions& options, cli::Log& log) { return ConsoleServer{options, log}.run(); }

}  // namespace ddb::console
