#include "sim-sql/fiber_kv.hpp"

#include <algorithm>
#include <map>

#include "batch/scan_program.hpp"
#include "batch/selector.hpp"
#include "codec/grouped_txn.hpp"

namespace sim {

namespace {

ddb::Error the_program_ends() { return {ddb::Code::unavailable, "the program ends", {}, {}}; }

}  // namespace

class FiberKv::Txn : public ddb::env::KvTxn {
 public:
  Txn(FiberKv& kv, const ddb::env::TxnOptions& options) : kv_{kv}, client_{kv.take()} {
    client_->share_clock(*kv.own_);
    client_->isolate(options.isolation);
    client_->begin(20s, {options.read_ts, options.newest});
    client_->hold(options.lease);
    if (options.locks.id) client_->coordinator().take_locks(options.locks);
  }
  ~Txn() override {
    client_->hold(nullptr);
    client_->vanish();
    kv_.give_back(std::move(client_));
  }

  ddb::Timestamp read_ts() const override { return client_->read_ts(); }
  void read_cells(ddb::env::Cells cells) override { client_->coordinator().read_cells(cells); }
  void validate_reads(bool on) override {
    if (on) client_->validate_reads();  // more than is asked for is validated after that
  }

  ddb::Result<std::vector<std::optional<ddb::Bytes>>> get(std::span<const ddb::Bytes> keys) override {
    using Answer = ddb::Result<Client::Values>;
    auto values = kv_.fibers_.await<Answer>(
        [&](const std::function<void(Answer)>& done) { client_->read({keys.begin(), keys.end()}, done); });
    return values ? std::move(*values) : std::unexpected(the_program_ends());
  }

  ddb::Result<std::vector<std::optional<ddb::Bytes>>> lock(std::span<const ddb::Bytes> keys, ddb::env::Lock mode) override {
    using Answer = ddb::Result<Client::Values>;
    Client::Values values;
    for (const ddb::Bytes& key : keys) {
      auto one =
          kv_.fibers_.await<Answer>([&](const std::function<void(Answer)>& done) { client_->lock(key, mode, most_, done); });
      if (!one || !*one) return one ? std::move(*one) : std::unexpected(the_program_ends());
      values.push_back(std::move((*one)->front()));
    }
    return values;
  }
  ddb::Result<std::optional<ddb::Bytes>> get_for_update(const ddb::Bytes& key) override {
    auto values = lock({&key, 1}, ddb::env::LockMode::no_key_update);
    if (!values) return std::unexpected(values.error());
    return std::move(values->front());
  }
  void lock_timeout(std::optional<Duration> most) override { most_ = most; }
  ddb::env::LockMark lock_mark() const override { return client_->coordinator().lock_mark(); }
  void unlock_since(ddb::env::LockMark mark) override { client_->unlock_since(mark); }
  ddb::env::HeldLocks pass_locks() override { return client_->coordinator().pass_locks(); }
  void choose_snapshot(ddb::env::Snapshot source) override {
    if (source == ddb::env::Snapshot::current) client_->read_current();
    if (source == ddb::env::Snapshot::fresh) client_->coordinator().choose_snapshot(source);
  }
  void read_anew() override {
    if (!kv_.fibers_.stopping()) client_->coordinator().read_anew();
  }

  ddb::Result<ddb::env::BatchPage> read_batch(const ddb::env::BatchRequest& request) override {
    auto page = kv_.fibers_.await<ddb::Result<ddb::env::BatchPage>>([&](const auto& done) {
      client_->read_in_parallel([&](const auto& runner) { ddb::txn::read_batch(runner, request, done); });
    });
    return page ? std::move(*page) : std::unexpected(the_program_ends());
  }
  void note_read(ddb::env::KeySpan span) override { client_->coordinator().note_read(std::move(span)); }

  ddb::Result<bool> get_together(std::span<ddb::env::KeyGroup> groups) override {
    auto read = kv_.fibers_.await<ddb::Result<std::vector<ddb::env::KeyGroup>>>([&](const auto& done) {
      client_->read_in_parallel(
          [&](const auto& runner) { ddb::txn::get_together(runner, {groups.begin(), groups.end()}, done); });
    });
    if (!read || !*read) return std::unexpected(read ? read->error() : the_program_ends());
    std::ranges::move(**read, groups.begin());
    return !(*read)->empty();
  }

  /// A whole span at once: tables are small here.
  ddb::Result<ddb::env::ScanPage> scan(const ddb::env::ScanRequest& request) override {
    using Answer = ddb::Result<std::vector<ddb::env::KeyValue>>;
    const ddb::Bytes program = ddb::batch::is_scan_program(request.select) ? request.select : ddb::Bytes{};
    auto rows =
        kv_.fibers_.await<Answer>([&](const std::function<void(Answer)>& done) { client_->scan(request.span, done, program); });
    if (!rows) return std::unexpected(the_program_ends());
    if (!*rows) return std::unexpected(rows->error());
    ddb::env::ScanPage page;
    page.rows = std::move(**rows);
    if (request.reverse) std::ranges::reverse(page.rows);
    if (request.select.empty() || !program.empty()) return page;
    auto selector = ddb::batch::Selector::open(request.select);
    if (!selector) return std::unexpected(selector.error());
    std::vector<ddb::env::KeyValue> wanted;
    for (const auto& row : page.rows) {
      const auto given = selector->take(row.key, row.value);
      if (!given) return std::unexpected(given.error());
      if (*given) wanted.push_back({row.key, ddb::Bytes{**given}});
    }
    page.rows = selector->gathers() ? selector->take_gathered() : std::move(wanted);
    return page;
  }

  ddb::Result<ddb::Timestamp> commit(std::vector<ddb::env::Write> writes) override {
    using Answer = ddb::Result<ddb::Timestamp>;
    if (writes.empty()) return client_->read_ts();
    auto done =
        kv_.fibers_.await<Answer>([&](const std::function<void(Answer)>& then) { client_->commit(std::move(writes), then); });
    return done ? std::move(*done) : std::unexpected(ddb::Error{ddb::Code::unknown_outcome, "the program ends", {}, {}});
  }

 private:
  FiberKv& kv_;
  std::unique_ptr<Client> client_;
  std::optional<Duration> most_;
};

std::unique_ptr<Client> FiberKv::take() {
  if (idle_.empty()) return make_client_();
  auto client = std::move(idle_.back());
  idle_.pop_back();
  return client;
}

void FiberKv::give_back(std::unique_ptr<Client> client) { idle_.push_back(std::move(client)); }

ddb::Result<std::unique_ptr<ddb::env::KvTxn>> FiberKv::begin(const ddb::env::TxnOptions& options) {
  if (fibers_.stopping()) return std::unexpected(the_program_ends());
  return std::make_unique<ddb::codec::GroupedTxn<Txn>>(*this, options);
}

/// Each call is a transaction.
std::unique_ptr<ddb::env::KvLoad> FiberKv::load() {
  class Load final : public ddb::env::KvLoad {
   public:
    explicit Load(FiberKv& kv) : kv_{kv} {}
    ddb::Result<void> write(std::vector<ddb::env::Write> writes) override {
      auto txn = kv_.begin({});
      if (!txn) return std::unexpected(txn.error());
      const auto done = (*txn)->commit(std::move(writes));
      return done ? ddb::Result<void>{} : std::unexpected(done.error());
    }
    ddb::Result<void> finish() override { return {}; }

   private:
    FiberKv& kv_;
  };
  return std::make_unique<Load>(*this);
}

template <class Reply>
ddb::Result<Reply> FiberKv::call(ddb::proto::OracleRequest request) {
  using Answer = ddb::Result<ddb::proto::OracleReply>;
  auto answer =
      fibers_.await<Answer>([&](const std::function<void(Answer)>& done) { own_->oracle().call(std::move(request), 3s, done); });
  if (!answer) return std::unexpected(the_program_ends());
  if (!*answer) return std::unexpected(ddb::Error{ddb::Code::unknown_outcome, answer->error().message, {}, {}});
  if (auto* error = std::get_if<ddb::Error>(&**answer)) return std::unexpected(*error);
  return std::get<Reply>(std::move(**answer));
}

ddb::Result<ddb::Timestamp> FiberKv::now() {
  if (own_->clock().is_watched()) {
    using Answer = ddb::Result<ddb::Timestamp>;
    const auto answer = fibers_.await<Answer>(
        [&](const std::function<void(Answer)>& done) { own_->timestamp_above(own_->clock().highest(), false, done); });
    return answer.value_or(std::unexpected(the_program_ends()));
  }
  const auto given = call<ddb::proto::TimestampReply>(ddb::proto::TimestampRequest{1});
  return given ? ddb::Result<ddb::Timestamp>{given->first} : std::unexpected(given.error());
}

// RC9, as client::MetaClient has it.
ddb::Result<void> FiberKv::let_oracle_pass() {
  const auto passed = own_->clock().is_ahead_of_oracle() ? now() : ddb::Timestamp{};
  return passed ? ddb::Result<void>{} : std::unexpected(passed.error());
}
void FiberKv::follow(ddb::Revision revision) {
  if (own_->clock().is_behind(revision) && !now()) own_->clock().await(revision);
}

ddb::Result<ddb::env::MetaRange> FiberKv::range(ddb::BytesView key, ddb::BytesView end) {
  auto read = call<ddb::env::MetaRange>(ddb::proto::MetaRangeRequest{ddb::Bytes{key}, ddb::Bytes{end}});
  if (read) follow(read->revision);
  return read;
}
ddb::Result<ddb::env::MetaTxnResult> FiberKv::txn(std::vector<ddb::env::MetaCompare> compares,
                                                  std::vector<ddb::env::MetaOp> ops) {
  if (auto passed = let_oracle_pass(); !passed) return std::unexpected(passed.error());
  auto done = call<ddb::env::MetaTxnResult>(ddb::proto::MetaTxnRequest{std::move(compares), std::move(ops), 0});
  if (done) follow(done->revision);
  return done;
}
ddb::Result<ddb::LeaseId> FiberKv::grant(uint64_t ttl_ms) {
  const auto granted = call<ddb::proto::LeaseReply>(ddb::proto::LeaseGrantRequest{ttl_ms});
  return granted ? ddb::Result<ddb::LeaseId>{granted->lease} : std::unexpected(granted.error());
}
ddb::Result<void> FiberKv::keep_alive(ddb::LeaseId lease) {
  const auto kept = call<ddb::proto::LeaseReply>(ddb::proto::LeaseKeepAliveRequest{lease});
  return kept ? ddb::Result<void>{} : std::unexpected(kept.error());
}
ddb::Result<void> FiberKv::revoke(ddb::LeaseId lease) {
  if (auto passed = let_oracle_pass(); !passed) return passed;
  const auto gone = call<ddb::proto::DoneReply>(ddb::proto::LeaseRevokeRequest{lease});
  return gone ? ddb::Result<void>{} : std::unexpected(gone.error());
}

}  // namespace sim
