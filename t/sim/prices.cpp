#include "prices.hpp"

namespace sim {

namespace {

class PriceClient final : public Loop {
 public:
  PriceClient(std::unique_ptr<Client> client, Prices& prices, bool raises)
      : Loop{std::move(client), {.pause_max = raises ? 2000ms : 40ms}}, prices_{prices}, raises_{raises} {}

 private:
  void operate() override {
    client().begin();
    ddb::proto::ReadRequest request;
    request.keys = {Prices::key};
    client().read_in_parallel([&](const ddb::txn::ReadRunner& runner) {
      runner.await(runner.coordinator.read(Prices::key, request), Prices::key, [this](ddb::Result<ddb::proto::ReadReply> reply) {
        if (!reply) return done(false);
        const int64_t price = std::stoll(reply->values.at(0).value_or("0"));
        world().after(world().between(0ms, world().chance(0.2) ? 600ms : 5ms),
                      [this, price] { finish(price + (raises_ ? 1 : 0)); });
      });
    });
  }

  /// Orders share keys, so that leaders move their commits to later timestamps. Some are in two ranges.
  void finish(int64_t price) {
    std::vector<ddb::env::Write> writes;
    const auto put = [&](ddb::Bytes key) { writes.push_back({ddb::env::WriteKind::put, std::move(key), std::to_string(price)}); };
    if (raises_) put(Prices::key);
    else if (world().chance(0.8)) put("x" + std::to_string(world().random().below(4)));
    if (world().chance(0.2)) put("j");
    commit(std::move(writes), [this, price](const ddb::Result<ddb::Timestamp>& at) {
      if (at) prices_.add(*at, price);
      done(at.has_value());
    });
  }

  Prices& prices_;
  const bool raises_;
};

}  // namespace

void Prices::add(ddb::Timestamp commit, int64_t price) {
  const auto before = by_commit.lower_bound(commit), after = by_commit.upper_bound(commit);
  require(
      (before == by_commit.begin() || std::prev(before)->second <= price) && (after == by_commit.end() || price <= after->second),
      "a transaction has committed with an outdated price");
  by_commit.emplace(commit, price);
}

std::unique_ptr<Workload> make_price_client(std::unique_ptr<Client> client, Prices& prices, bool raises) {
  client->isolate(ddb::env::Isolation::serializable);
  return std::make_unique<PriceClient>(std::move(client), prices, raises);
}

}  // namespace sim
