#include "client/kv_client.hpp"

#include <utility>

#include "client/load.hpp"
#include "env/span.hpp"

namespace ddb::client {

namespace {

class FiberTxn : public env::KvTxn {
 public:
  FiberTxn(ClusterClient& cluster, Scheduler& scheduler, const env::TxnOptions& options)
      : scheduler_{scheduler}, txn_{cluster, {.read_ts = options.read_ts, .newest = options.newest, .isolation = options.isolation, .session = options.session}, options.lease, options.interrupted, options.waiting} {
    if (options.locks.id) txn_.take_locks(options.locks);
  }

  Timestamp read_ts() const override { return txn_.read_ts(); }

  Result<std::vector<std::optional<Bytes>>> get(std::span<const Bytes> keys) override { return get_columns(keys, {}); }

  Result<std::vector<std::optional<Bytes>>> get_columns(std::span<const Bytes> keys, const Bytes& select) override {
    using Values = std::vector<std::optional<Bytes>>;
    return await<Values>(scheduler_, [&](Done<Values> done) { txn_.get({keys.begin(), keys.end()}, std::move(done), select); });
  }

  Result<std::optional<Bytes>> get_for_update(const Bytes& key) override {
    return await<std::optional<Bytes>>(scheduler_, [&](Done<std::optional<Bytes>> done) { txn_.get_for_update(key, std::move(done)); });
  }

  Result<std::vector<std::optional<Bytes>>> lock(std::span<const Bytes> keys, env::Lock mode) override {
    using Values = std::vector<std::optional<Bytes>>;
    return await<Values>(scheduler_, [&](Done<Values> done) { txn_.lock({keys.begin(), keys.end()}, mode, std::move(done)); });
  }

  Result<std::optional<Bytes>> get_now(const Bytes& key) override {
    return await<std::optional<Bytes>>(scheduler_, [&](Done<std::optional<Bytes>> done) { txn_.get_now(key, std::move(done)); });
  }

  Result<env::ScanPage> scan(const env::ScanRequest& request) override {
    return await<env::ScanPage>(scheduler_, [&](Done<env::ScanPage> done) { txn_.scan(request, std::move(done)); });
  }

  void validate_reads(bool on) override { txn_.validate_reads(on); }
  void next_statement(bool again) override { txn_.next_statement(again); }
  void lock_timeout(std::optional<Duration> most) override { txn_.lock_timeout(most); }
  env::LockMark lock_mark() const override { return txn_.lock_mark(); }
  void unlock_since(env::LockMark mark) override { txn_.unlock_since(mark); }
  env::HeldLocks pass_locks() override { return txn_.pass_locks(); }
  void read_anew() override { txn_.read_anew(); }
  void keep(std::span<const Bytes> keys, bool alone) override { txn_.keep(keys, alone); }
  void leave(const env::KeySpan& rest) override { txn_.leave(rest); }
  void trace(std::vector<env::ReadTrace>* to) override { txn_.trace(to); }

  Result<Timestamp> commit(std::vector<env::Write> writes) override {
    return await<Timestamp>(scheduler_, [&](Done<Timestamp> done) { txn_.commit(std::move(writes), std::move(done)); });
  }

  std::function<Result<Timestamp>()> start_commit(std::vector<env::Write> writes) override {
    return begin_wait<Timestamp>(scheduler_, [&](Done<Timestamp> done) { txn_.commit(std::move(writes), std::move(done)); });
  }

 private:
  Scheduler& scheduler_;
  Txn txn_;
};

}  // namespace

Result<std::unique_ptr<env::KvTxn>> KvClient::begin(const env::TxnOptions& options) {
  return std::make_unique<FiberTxn>(cluster_, scheduler_, options);
}

std::unique_ptr<env::KvLoad> KvClient::load() { return std::make_unique<Load>(cluster_, scheduler_); }

Result<Timestamp> KvClient::now() {
  return await<Timestamp>(scheduler_, [&](Done<Timestamp> done) { cluster_.oracle().timestamp(std::move(done)); });
}

Result<std::vector<env::RangePlace>> KvClient::places(const env::KeySpan& span) {
  if (!cluster_.ranges().loaded()) {
    auto loaded = await<void>(scheduler_, [&](Done<void> done) { cluster_.ranges().load(std::move(done)); });
    if (!loaded) return std::unexpected(loaded.error());
  }
  const txn::RangeMap& map = cluster_.ranges().map();
  std::vector<env::RangePlace> places;
  for (const auto& route : map.routes()) {
    const auto& descriptor = route.descriptor;
    if (!overlap(descriptor.span, span)) continue;
    env::RangePlace& place = places.emplace_back(descriptor.id, descriptor.span);
    for (const auto& replica : descriptor.replicas) {
      if (replica.id != route.leader) continue;
      const std::string* address = map.address(replica.node);
      place.node = replica.node;
      place.address = address != nullptr ? *address : std::string{};
    }
  }
  return places;
}

Result<env::MetaRange> MetaClient::range(BytesView key, BytesView end) {
  return await<env::MetaRange>(scheduler_, [&](Done<env::MetaRange> done) { oracle_.range(Bytes{key}, Bytes{end}, std::move(done)); });
}

Result<env::MetaTxnResult> MetaClient::txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) {
  return await<env::MetaTxnResult>(scheduler_, [&](Done<env::MetaTxnResult> done) {
    oracle_.txn(std::move(compares), std::move(ops), std::move(done));
  });
}

Result<LeaseId> MetaClient::grant(uint64_t ttl_ms) {
  const auto reply = await<proto::LeaseReply>(
      scheduler_, [&](Done<proto::LeaseReply> done) { oracle_.grant(ttl_ms, std::move(done)); });
  if (!reply) return std::unexpected(reply.error());
  return reply->lease;
}

Result<void> MetaClient::keep_alive(LeaseId lease) {
  const auto reply = await<proto::LeaseReply>(
      scheduler_, [&](Done<proto::LeaseReply> done) { oracle_.keep_alive(lease, std::move(done)); });
  if (!reply) return std::unexpected(reply.error());
  return {};
}

Result<void> MetaClient::revoke(LeaseId lease) {
  const auto reply = await<proto::DoneReply>(
      scheduler_, [&](Done<proto::DoneReply> done) { oracle_.revoke(lease, std::move(done)); });
  if (!reply && reply.error().code != Code::not_found) return std::unexpected(reply.error());  // a repeated revoke finds nothing
  return {};
}

}  // namespace ddb::client
