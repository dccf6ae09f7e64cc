#include "client/kv_client.hpp"

#include <algorithm>
#include <utility>

#include "client/cluster_level.hpp"
#include "client/load.hpp"
#include "client/meta_pages.hpp"
#include "codec/grouped_txn.hpp"
#include "env/span.hpp"

namespace ddb::client {

namespace {

/// Most transactions read one key as it is now, and end. So the coordinator is only made for a second call, or for an answer that is not
/// the value, and is then told of the first.
class FiberTxn : public env::KvTxn {
 public:
  FiberTxn(ClusterClient& cluster, Scheduler& scheduler, WriteGate* gate, const env::TxnOptions& options, std::optional<uint64_t> database)
      : cluster_{cluster}, scheduler_{scheduler}, gate_{gate}, options_{options}, database_{database} {
    if (options.read_ts || options.locks.id) txn();
  }

  Timestamp read_ts() const override { return txn_ ? txn_->read_ts() : committed_; }

  Result<std::vector<std::optional<Bytes>>> get(std::span<const Bytes> keys) override { return get_columns(keys, {}); }

  Result<std::vector<std::optional<Bytes>>> get_columns(std::span<const Bytes> keys, const Bytes& select) override {
    using Values = std::vector<std::optional<Bytes>>;
    return await<Values>(scheduler_, [&](Done<Values> done) { txn().get({keys.begin(), keys.end()}, std::move(done), select); });
  }

  Result<std::optional<Bytes>> get_for_update(const Bytes& key) override {
    return await<std::optional<Bytes>>(scheduler_, [&](Done<std::optional<Bytes>> done) { txn().get_for_update(key, std::move(done)); });
  }

  Result<std::vector<std::optional<Bytes>>> lock(std::span<const Bytes> keys, env::Lock mode) override {
    using Values = std::vector<std::optional<Bytes>>;
    return await<Values>(scheduler_, [&](Done<Values> done) { txn().lock({keys.begin(), keys.end()}, mode, std::move(done)); });
  }

  Result<std::optional<Bytes>> get_now(const Bytes& key) override {
    using Value = std::optional<Bytes>;
    if (txn_ || first_ || cluster_.ranges().map().reads_near(key) || cluster_.read_cache().knows(key))
      return await<Value>(scheduler_, [&](Done<Value> done) { txn().get_now(key, std::move(done)); });
    const Instant deadline = deadline_from_now();
    auto reply = await<proto::RangeReply>(scheduler_, [&](Done<proto::RangeReply> done) {
      auto request = std::make_shared<proto::RangeRequestBody>(std::in_place_type<proto::ReadRequest>);
      std::get<proto::ReadRequest>(*request).keys.push_back(key);
      const Instant expires = scheduler_.statement ? scheduler_.statement->deadline : Instant::max();
      cluster_.router().send(key, std::move(request), 0, deadline, std::move(done), proto::Errand::begins, expires);
    });
    auto* const read = reply ? std::get_if<proto::ReadReply>(&*reply) : nullptr;
    if (read == nullptr || read->values.size() != 1 || !read->busy.empty() || read->lease)
      return await<Value>(scheduler_, [&](Done<Value> done) { txn().got_now(key, std::move(reply), deadline, std::move(done)); });
    first_ = {key, read->read_ts};
    if (env::ReadCounts* const counts = options_.counts) {
      ++counts->requests;
      ++counts->round_trips;
      counts->rows_examined += read->values.front() ? 1 : 0;
    }
    return std::move(read->values.front());
  }

  Result<env::ScanPage> scan(const env::ScanRequest& request) override {
    auto page = await<env::ScanPage>(scheduler_, [&](Done<env::ScanPage> done) { txn().scan(request, std::move(done)); });
    if (page && page->rest && request.ahead > 0) let_requests_leave();
    return page;
  }

  Result<env::BatchPage> read_batch(const env::BatchRequest& request) override {
    return await<env::BatchPage>(scheduler_, [&](Done<env::BatchPage> done) { txn().read_batch(request, std::move(done)); });
  }
  void note_read(env::KeySpan span) override { txn().note_read(std::move(span)); }

  Result<bool> get_together(std::span<env::KeyGroup> groups) override {
    using Groups = std::vector<env::KeyGroup>;
    auto read = await<Groups>(scheduler_, [&](Done<Groups> done) { txn().get_together({groups.begin(), groups.end()}, std::move(done)); });
    if (!read) return std::unexpected(std::move(read.error()));
    std::ranges::move(*read, groups.begin());
    return !read->empty();
  }

  void read_cells(env::Cells cells) override { txn().read_cells(cells); }
  void prefetch(const std::vector<env::KeyGuess>& guesses) override {
    (void)await<void>(scheduler_, [&](Done<void> done) { txn().prefetch(guesses, std::move(done)); });
  }
  bool has_prefetched() const override { return txn_ && txn_->has_prefetched(); }
  void discard_prefetched() override {
    if (txn_) txn_->discard_prefetched();
  }

  void validate_reads(bool on) override { txn().validate_reads(on); }
  void next_statement(bool again) override { txn().next_statement(again); }
  void choose_snapshot(env::Snapshot source) override {
    is_lone_ = source == env::Snapshot::current;
    if (txn_ || !is_lone_) txn().choose_snapshot(source);
  }
  bool reuses_snapshot() const override { return txn_ && txn_->reuses_snapshot(); }
  env::ReadSet read_set() override { return txn().read_set(); }
  void add_reads(env::ReadSet reads) override { txn().add_reads(std::move(reads)); }
  void lock_timeout(std::optional<Duration> most) override {
    lock_timeout_ = most;
    if (txn_) txn_->lock_timeout(most);
  }
  env::LockMark lock_mark() const override { return txn_ ? txn_->lock_mark() : env::LockMark{}; }
  void unlock_since(env::LockMark mark) override { txn().unlock_since(mark); }
  env::HeldLocks pass_locks() override { return txn().pass_locks(); }
  void read_anew() override { txn().read_anew(); }
  void keep(std::span<const Bytes> keys, bool alone) override { txn().keep(keys, alone); }
  void leave(const env::KeySpan& rest) override { txn().leave(rest); }
  void trace(std::vector<env::ReadTrace>* to) override {
    if (txn_ || to != nullptr) txn().trace(to);
  }

  bool attach(std::shared_ptr<const env::SpilledWrites> more) override {
    spilled_ = more;
    txn().attach(std::move(more));
    return true;
  }

  Result<Timestamp> commit(std::vector<env::Write> writes) override {
    if (!txn_ && first_ && writes.empty()) return committed_ = first_->since;  // P1
    const auto ticket = admit(writes);
    if (!ticket) return std::unexpected(ticket.error());
    return await<Timestamp>(scheduler_, [&](Done<Timestamp> done) { txn().commit(std::move(writes), std::move(done)); });
  }

  std::function<Result<Timestamp>()> start_commit(std::vector<env::Write> writes) override {
    auto ticket = admit(writes);
    if (!ticket) return [error = ticket.error()]() -> Result<Timestamp> { return std::unexpected(error); };
    return begin_wait<Timestamp>(scheduler_, [&](Done<Timestamp> done) {
      txn().commit(std::move(writes), [held = *std::move(ticket), done = std::move(done)](Result<Timestamp> ended) mutable {
        held.reset();
        done(std::move(ended));
      });
    });
  }

 private:
  struct FirstRead {
    Bytes key;
    Timestamp since;  // as its reply said
  };

  Result<WriteGate::Ticket> admit(std::span<const env::Write> writes) {
    return gate_ == nullptr || writes.empty() ? nullptr : gate_->admit(writes, spilled_.get());
  }

  Instant deadline_from_now() const { return net::Loop::now() + cluster_.options().timeout; }

  /// The loop sends them, and would not get to it before the caller has worked through its page.
  void let_requests_leave() {
    const auto parking = std::make_shared<Scheduler::Parking>();
    cluster_.loop().post([parking] { parking->wake(); });
    (void)scheduler_.park(parking);
  }

  Txn& txn() {
    if (txn_) return *txn_;
    txn_.emplace(cluster_, txn::Options{.read_ts = options_.read_ts, .newest = options_.newest, .isolation = options_.isolation, .session = options_.session},
                 options_.lease, options_.interrupted, options_.waiting, database_);
    txn_->lock_timeout(lock_timeout_);
    txn_->run_for(scheduler_.statement);
    if (options_.locks.id) txn_->take_locks(options_.locks);
    else if (options_.first_ts && !first_) txn_->offer_timestamp(options_.first_ts);
    if (first_) {
      proto::ReadReply reply;  // without the value, which the coordinator does not keep
      reply.values.resize(1);
      reply.read_ts = first_->since;
      txn_->got_now(first_->key, std::move(reply), deadline_from_now(), [](const Result<std::optional<Bytes>>&) {});
    }
    if (is_lone_) txn_->choose_snapshot(env::Snapshot::current);
    txn_->count_in(options_.counts);
    return *txn_;
  }

  ClusterClient& cluster_;
  Scheduler& scheduler_;
  WriteGate* const gate_;
  const env::TxnOptions options_;
  const std::optional<uint64_t> database_;
  std::shared_ptr<const env::SpilledWrites> spilled_;
  std::optional<Duration> lock_timeout_;
  std::optional<FirstRead> first_;  // made without txn_
  Timestamp committed_;             // the same
  bool is_lone_ = false;            // P20
  std::optional<Txn> txn_;
};

/// From the oracle, and above all that this client has used (RC9).
Result<Timestamp> oracle_time(OracleClient& oracle, Scheduler& scheduler) {
  return await<Timestamp>(scheduler, [&](Done<Timestamp> done) {
    oracle.clock().is_on() ? oracle.timestamp_above({}, OracleClient::From::oracle, std::move(done)) : oracle.timestamp(std::move(done));
  });
}

/// RC9, before a change of the metadata.
Result<void> let_oracle_pass(OracleClient& oracle, Scheduler& scheduler) {
  const auto passed = oracle.clock().is_ahead_of_oracle() ? oracle_time(oracle, scheduler) : Timestamp{};
  return passed ? Result<void>{} : std::unexpected(passed.error());
}

/// RC9, after the metadata were read or changed. Suspending the clock alone would do, but all other sessions would wait too.
void follow_revision(OracleClient& oracle, Scheduler& scheduler, Revision revision) {
  if (!oracle.clock().is_behind(revision)) return;
  (void)await<Timestamp>(scheduler, [&](Done<Timestamp> done) { oracle.timestamp(std::move(done)); });
  oracle.clock().await(revision);
}

}  // namespace

Result<std::unique_ptr<env::KvTxn>> KvClient::begin(const env::TxnOptions& options) {
  return std::make_unique<codec::GroupedTxn<FiberTxn>>(cluster_, scheduler_, gate_, options, database_);
}

std::unique_ptr<env::KvLoad> KvClient::load() { return std::make_unique<Load>(cluster_, scheduler_, gate_); }

Result<Timestamp> KvClient::now() { return oracle_time(cluster_.oracle(), scheduler_); }

Result<std::vector<env::RangePlace>> KvClient::places(const env::KeySpan& logical) {
  const env::KeySpan span = codec::stored_span(logical);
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
      const std::string* address = map.address(replica.node);
      if (replica.id != route.leader && address != nullptr) place.followers.push_back(*address);
      if (replica.id != route.leader) continue;
      place.node = replica.node;
      place.address = address != nullptr ? *address : std::string{};
    }
  }
  return places;
}

Result<env::MetaRange> MetaClient::range(BytesView key, BytesView end) {
  auto read = await<env::MetaRange>(scheduler_, [&](Done<env::MetaRange> done) { oracle_.range(Bytes{key}, Bytes{end}, std::move(done)); });
  if (read) follow_revision(oracle_, scheduler_, read->revision);
  return read;
}

Result<env::MetaTxnResult> MetaClient::txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) {
  if (auto passed = let_oracle_pass(oracle_, scheduler_); !passed) return std::unexpected(passed.error());
  auto result = await<env::MetaTxnResult>(scheduler_, [&](Done<env::MetaTxnResult> done) {
    oracle_.txn(std::move(compares), std::move(ops), std::move(done));
  });
  if (result) follow_revision(oracle_, scheduler_, result->revision);
  return result;
}

Result<env::MetaChanges> MetaClient::changes(env::MetaChangesQuery query) {
  auto read = await<env::MetaChanges>(scheduler_, [&](Done<env::MetaChanges> done) { oracle_.changes(std::move(query), std::move(done)); });
  if (read) follow_revision(oracle_, scheduler_, read->revision);
  return read;
}

Result<env::MetaStamp> MetaClient::stamp() {
  if (auto passed = let_oracle_pass(oracle_, scheduler_); !passed) return std::unexpected(passed.error());
  const auto given = await<proto::TimestampReply>(scheduler_, [&](Done<proto::TimestampReply> done) { oracle_.stamp(std::move(done)); });
  if (!given) return std::unexpected(given.error());
  return env::MetaStamp{given->first, given->revision, given->leadership};
}

Result<env::MetaTxnResult> MetaClient::large_txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) {
  constexpr uint64_t staging_ttl_ms = 60'000;  // how long the pages outlast a client that was killed
  if (env::fits_one_txn(compares, ops)) return txn(std::move(compares), std::move(ops));
  const auto lease = grant(staging_ttl_ms);
  if (!lease) return std::unexpected(lease.error());
  auto result = ask_cluster_level(oracle_, scheduler_) >= proto::level_of_staged_txns
                    ? commit_pages(*lease, cut_into_pages(std::move(compares), std::move(ops)))
                    : fail(Code::too_long, "the definitions exceed one transaction of the oracle, and the cluster is not upgraded",
                           "once all machines have this release, run ddb-oracle upgrade");
  (void)revoke(*lease);  // otherwise it runs out
  if (!result && result.error().code == Code::not_found)
    return fail(Code::try_again, "the oracle has discarded a large transaction that paused for too long", "try again");
  return result;
}

Result<env::MetaTxnResult> MetaClient::commit_pages(LeaseId lease, std::vector<proto::MetaTxnRequest> pages) {
  const auto send = [&](proto::MetaStageRequest request) {
    return await<env::MetaTxnResult>(scheduler_, [&](Done<env::MetaTxnResult> done) { oracle_.stage(std::move(request), std::move(done)); });
  };
  for (size_t page = 0; page < pages.size(); ++page) {
    if (auto staged = send({lease, page, std::move(pages[page])}); !staged) return staged;
    if (auto kept = keep_alive(lease); !kept) return std::unexpected(kept.error());
  }
  if (auto passed = let_oracle_pass(oracle_, scheduler_); !passed) return std::unexpected(passed.error());
  return send({.lease = lease, .page = pages.size(), .commits = true});
}

/// The caller of grant() counts its lease from that call (SC3), so one that is asked for earlier lasts longer by so much.
static constexpr std::chrono::milliseconds lease_lead_max{250};

void MetaClient::grant_ahead(uint64_t ttl_ms) {
  const Instant asked = net::Loop::now();
  const auto ask = [&](Done<proto::LeaseReply> done) { oracle_.grant(ttl_ms + lease_lead_max.count(), std::move(done)); };
  ahead_ = {ttl_ms, asked, begin_wait<proto::LeaseReply>(scheduler_, ask)};
}

Result<LeaseId> MetaClient::grant(uint64_t ttl_ms) {
  const auto ahead = std::exchange(ahead_, std::nullopt);
  const bool fits = ahead && ahead->ttl_ms == ttl_ms && net::Loop::now() - ahead->asked <= lease_lead_max;
  const auto reply = fits ? ahead->reply() : await<proto::LeaseReply>(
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
  if (auto passed = let_oracle_pass(oracle_, scheduler_); !passed) return passed;
  const auto reply = await<proto::DoneReply>(
      scheduler_, [&](Done<proto::DoneReply> done) { oracle_.revoke(lease, std::move(done)); });
  if (!reply && reply.error().code != Code::not_found) return std::unexpected(reply.error());  // a repeated revoke finds nothing
  return {};
}

}  // namespace ddb::client
