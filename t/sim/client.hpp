// How simulated clients run transactions: by the real coordinator.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "real_time.hpp"
#include "regional/clock.hpp"
#include "router.hpp"
#include "txn/coordinator.hpp"
#include "txn/parallel_reads.hpp"

namespace sim {

/// One client: at most one transaction at a time.
class Client {
 public:
  Client(World& world, Network& network, Endpoint self, const Directory& directory);
  ~Client() { *alive_ = false; }

  OracleStub& oracle() { return oracle_; }
  Router& router() { return router_; }
  World& world() { return world_; }

  using Values = std::vector<std::optional<ddb::Bytes>>;
  using ReadDone = std::function<void(const ddb::Result<Values>&)>;
  using ScanDone = std::function<void(const ddb::Result<std::vector<ddb::env::KeyValue>>&)>;
  using CommitDone = std::function<void(ddb::Result<ddb::Timestamp>)>;

  /// Of the transactions that begin from now on.
  void isolate(ddb::env::Isolation level) { isolation_ = level; }
  ddb::env::Isolation isolation() const { return isolation_; }
  /// Timestamps that all who share this were given: as clients of one gateway do.
  void share(std::shared_ptr<ddb::Timestamp> given) { given_ = std::move(given); }
  void share(std::shared_ptr<ddb::txn::ReadCache> cache) { cache_ = std::move(cache); }
  /// It gets a regional clock, whose grant it renews. `real_time` checks its timestamps.
  void keep_time(ddb::regional::Source source, RealTime& real_time);
  /// False: clocks leave their bounds, so it may miss what was acknowledged a moment ago.
  bool is_in_real_time() const { return real_time_ == nullptr || real_time_->is_kept(); }
  /// Takes a timestamp, only to have it checked.
  void probe();
  /// It uses the other's regional clock, as sessions of one gateway do.
  void share_clock(const Client& other) { clock_ = other.clock_; }
  ddb::regional::Clock& clock() { return *clock_; }
  using TimestampDone = std::function<void(ddb::Result<ddb::Timestamp>)>;
  /// RC6, as client::OracleClient has it. `regional`: the regional clock may give it.
  void timestamp_above(ddb::Timestamp above, bool regional, TimestampDone done);
  /// From now on all its commits are large ones that take their time, and tell readers that they come later (J3).
  void dawdle() { dawdles_ = true; }
  /// Its locks are leased, and its commits prove them (K10, K21). Otherwise it acts as a gateway of release 0.4.0.
  void prove_locks() { proves_locks_ = true; }
  /// `watcher` sees each request of its transactions before it is sent.
  void watch_requests(std::function<void(const ddb::proto::RangeRequestBody&)> watcher) { watcher_ = std::move(watcher); }
  /// P20, after begin(). It takes no notice of regional clocks, as a gateway that has yet to hear of them.
  void read_current() {
    lone_query_ = transaction_;
    coordinator_->read_current(*given_);
  }
  /// `limit`: it is given up then. `past`: it only reads, at that.
  void begin(Duration limit = 8s, const ddb::env::Past& past = {});
  /// For what sends nothing, such as marks of locks.
  ddb::txn::Coordinator& coordinator() { return *coordinator_; }
  /// `most`: how long it waits; nullopt: as long as the transaction may take.
  void lock(const ddb::Bytes& key, ddb::env::Lock mode, std::optional<Duration> most, ReadDone done);
  void unlock_since(ddb::env::LockMark mark);
  /// The transaction commits while this goes on, or not at all. Until it is told otherwise.
  void hold(const ddb::env::Lease* lease) { lease_ = lease; }
  /// P12: what is read from now on must hold at the commit, at any level.
  void validate_reads() { coordinator_->validate_reads(true); }
  /// P13: nobody else does, from the last read to the commit.
  void keep(const std::vector<ddb::Bytes>& keys) { coordinator_->keep(keys, true); }
  void read(const std::vector<ddb::Bytes>& keys, ReadDone done);
  /// `select`: as ReadRequest's.
  void scan(ddb::env::KeySpan span, ScanDone done, ddb::Bytes select = {});
  /// `start` begins reads of txn/parallel_reads.hpp.
  void read_in_parallel(const std::function<void(const ddb::txn::ReadRunner&)>& start);
  void commit(std::vector<ddb::env::Write> writes, CommitDone done);
  /// The coordinator is gone, in the middle of whatever it did; others must finish that (V1-V4).
  void vanish();
  uint64_t transaction() const { return transaction_; }  // of them all, the number of this one
  ddb::Timestamp read_ts() const { return coordinator_->read_ts(); }

 private:
  using PieceDone = std::function<void(ddb::Result<ddb::proto::ReadReply>)>;
  struct Gather {
    Values values;
    size_t left = 0;
    bool failed = false;
    ReadDone done;
  };
  struct Scan {
    ddb::env::KeySpan rest;
    std::vector<ddb::env::KeyValue> rows;
    ScanDone done;
    ddb::Bytes select;
  };
  void read_piece(ddb::Bytes key, ddb::proto::ReadRequest request, PieceDone done);
  void read_key(const ddb::Bytes& key, bool locks, PieceDone done);
  void keep_locks_later();
  void scan_piece(std::shared_ptr<Scan> scan);
  void pump();
  void want_timestamp(ddb::Timestamp known_above);
  void ask_oracle(uint32_t count, TimestampDone done);
  void renew_grant();
  void note_seen(const ddb::Bytes& key, const ddb::Bytes& value);
  bool give_spare();
  void give_timestamp(ddb::Result<ddb::Timestamp> ts);
  void send(const ddb::txn::Send& wanted);
  void send_now(const ddb::txn::Send& wanted);
  void renew_later();
  void postpone_later();
  /// Of the transaction under way, if it still is then.
  void later(Duration delay, std::function<void()> f);

  World& world_;
  OracleStub oracle_;
  Router router_;
  std::shared_ptr<ddb::txn::ReadCache> cache_ = std::make_shared<ddb::txn::ReadCache>();
  ddb::env::Isolation isolation_ = ddb::env::Isolation::serializable;
  std::shared_ptr<ddb::Timestamp> given_ = std::make_shared<ddb::Timestamp>();  // the highest
  std::shared_ptr<ddb::regional::Clock> clock_ = std::make_shared<ddb::regional::Clock>();
  RealTime* real_time_ = nullptr;  // null: there are no regional clocks
  ddb::Timestamp spare_;       // P14, of any age; zero: none
  ddb::Timestamp must_pass_;   // what was acknowledged when the transaction began
  uint64_t transaction_ = 0;  // counts them: answers to older ones are dropped
  void next_statement();
  void note_read(const ddb::Bytes& key);
  std::unique_ptr<ddb::txn::Coordinator> coordinator_;
  std::map<ddb::Bytes, ddb::Timestamp> read_at_;  // at read committed: first (P13)
  std::map<uint64_t, PieceDone> reads_;
  std::function<void(const ddb::proto::RangeRequestBody&)> watcher_;
  CommitDone commit_;
  uint64_t lone_query_ = 0;  // the last transaction that was one
  bool dawdles_ = false;
  bool proves_locks_ = false;
  bool reads_past_ = false;
  const ddb::env::Lease* lease_ = nullptr;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace sim
