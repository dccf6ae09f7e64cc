#include "gateway/source.hpp"

#include <utility>

#include "gateway/remote_session.hpp"

namespace ddb::gateway {

namespace {

constexpr size_t fiber_stack_bytes = 1 << 20;

class OwnGateway final : public Source {
 public:
  OwnGateway(net::Loop& loop, const client::ClusterOptions& options) : gateway_{loop, options} {
    gateway_.use_fragments();
    gateway_.list_sessions();
  }

  client::Fibers& fibers() override { return gateway_.fibers(); }
  Result<void> open(const std::string& database) override { return gateway_.open({}, database); }
  void close() override { gateway_.close(); }
  Result<std::unique_ptr<sql::Session>> session(sql::SessionOptions options) override {
    return gateway_.session(std::move(options));
  }
  Result<Timestamp> now() override { return gateway_.kv().now(); }
  bool sleep(Duration time) override { return gateway_.sleep(time); }
  std::shared_ptr<const sql::Schema> schema() override { return gateway_.schema(); }
  uint64_t requests() override { return gateway_.figures().requests; }
  Gateway* own() override { return &gateway_; }

 private:
  Gateway gateway_;
};

/// A connection for each session.
class ServedGateway final : public Source {
 public:
  ServedGateway(net::Loop& loop, RpcClient::Options options)
      : loop_{loop}, options_{std::move(options)}, fibers_{loop, fiber_stack_bytes} {
    options_.password = [ask = options_.password,
                         known = std::make_shared<std::optional<std::string>>()]() -> Result<std::string> {
      if (*known) return **known;
      auto password = ask();
      if (password) *known = *password;
      return password;
    };
  }

  client::Fibers& fibers() override { return fibers_; }
  Result<void> open(const std::string& database) override {
    options_.database = database;
    return {};
  }
  void close() override { clock_.reset(); }
  Result<std::unique_ptr<sql::Session>> session(sql::SessionOptions options) override {
    auto client = std::make_unique<RpcClient>(loop_, fibers_, options_);
    if (auto opened = client->open(); !opened) return std::unexpected(opened.error());
    auto made = std::make_unique<RemoteSession>(std::move(client));
    if (!options.foreign_keys) {
      if (const auto off = made->execute("PRAGMA foreign_keys = OFF"); !off) return std::unexpected(off.error().error);
    }
    return made;
  }
  Result<Timestamp> now() override {
    if (!clock_) {
      auto client = std::make_unique<RpcClient>(loop_, fibers_, options_);
      if (auto opened = client->open(); !opened) return std::unexpected(opened.error());
      clock_ = std::make_unique<RemoteSession>(std::move(client));
    }
    return clock_->now();
  }
  bool sleep(Duration time) override {
    const auto parking = std::make_shared<client::Scheduler::Parking>();
    net::Timer timer{loop_};
    timer.after(time, [parking] { parking->wake(); });
    return fibers_.park(parking);
  }
  std::shared_ptr<const sql::Schema> schema() override { return nullptr; }
  uint64_t requests() override { return 0; }

 private:
  net::Loop& loop_;
  RpcClient::Options options_;
  client::Fibers fibers_;
  std::unique_ptr<RemoteSession> clock_;
};

}  // namespace

Result<void> Source::run(net::Loop& loop, std::function<Result<void>()> body) {
  std::optional<Result<void>> done;
  fibers().spawn([&] { done = body(); });
  loop.run_until([&] { return done.has_value(); });
  if (!done) return fail(Code::unknown_outcome, "the program is stopping");
  return std::move(*done);
}

std::unique_ptr<Source> own_gateway(net::Loop& loop, const client::ClusterOptions& options) {
  return std::make_unique<OwnGateway>(loop, options);
}
std::unique_ptr<Source> served_gateway(net::Loop& loop, RpcClient::Options options) {
  return std::make_unique<ServedGateway>(loop, std::move(options));
}

}  // namespace ddb::gateway
