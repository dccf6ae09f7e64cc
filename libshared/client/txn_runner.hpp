// Runs transactions: does what txn::Coordinator decides. Asynchronous; for the synchronous face see KvClient.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "client/cluster.hpp"
#include "client/scans.hpp"
#include "client/statement_state.hpp"
#include "env/kv.hpp"
#include "txn/coordinator.hpp"

namespace ddb::client {

/// One transaction. What its calls mean, and their errors: env::KvTxn. Reads may overlap; commit is the last call.
/// Each call ends within the cluster's timeout. What is under way goes on, and calls back, without its Txn.
class Txn {
 public:
  /// `lease`, `interrupted`, `waiting`: as in env::TxnOptions. `database`: as in Readers::add().
  explicit Txn(ClusterClient& cluster, const txn::Options& options = {}, const env::Lease* lease = nullptr,
               const std::atomic<bool>* interrupted = nullptr, std::atomic<bool>* waiting = nullptr, std::optional<uint64_t> database = {});
  ~Txn();

  /// `select`: as env::KvTxn::get_columns; empty: all.
  void get(std::vector<Bytes> keys, Done<std::vector<std::optional<Bytes>>> done, Bytes select = {});
  void get_for_update(Bytes key, Done<std::optional<Bytes>> done);
  void lock(std::vector<Bytes> keys, env::Lock mode, Done<std::vector<std::optional<Bytes>>> done);
  void lock_timeout(std::optional<Duration> most);
  env::LockMark lock_mark() const;
  void unlock_since(env::LockMark mark);
  env::HeldLocks pass_locks();
  /// Before any other call.
  void take_locks(const env::HeldLocks& locks);
  void read_anew();
  void get_now(Bytes key, Done<std::optional<Bytes>> done);
  /// The same as the first call, when the router has answered its request already. A repetition has until `deadline`.
  void got_now(Bytes key, Result<proto::RangeReply> reply, Instant deadline, Done<std::optional<Bytes>> done);
  void scan(env::ScanRequest request, Done<env::ScanPage> done);
  void read_batch(env::BatchRequest request, Done<env::BatchPage> done);
  void note_read(env::KeySpan span);
  /// As txn::get_together().
  void get_together(std::vector<env::KeyGroup> groups, Done<std::vector<env::KeyGroup>> done);
  /// As env::KvTxn. It never fails. What is prefetched is discarded after a second at most (PF3).
  void prefetch(std::vector<env::KeyGuess> guesses, Done<void> done);
  bool has_prefetched() const;
  void discard_prefetched();
  /// As env::TxnOptions::counts.
  void count_in(env::ReadCounts* counts);
  /// Its requests belong to the statements of this session from now on; null: of none.
  void run_for(std::shared_ptr<StatementState> statement);
  void read_cells(env::Cells cells);
  void validate_reads(bool on);
  void next_statement(bool again);
  void choose_snapshot(env::Snapshot source);
  bool reuses_snapshot() const;
  env::ReadSet read_set();
  void add_reads(env::ReadSet reads);
  void keep(std::span<const Bytes> keys, bool alone);
  void leave(const env::KeySpan& rest);
  void trace(std::vector<env::ReadTrace>* to);
  void commit(std::vector<env::Write> writes, Done<Timestamp> done);
  /// As env::KvTxn::attach().
  void attach(std::shared_ptr<const env::SpilledWrites> more);

  Timestamp read_ts() const;
  /// As env::TxnOptions::first_ts. Before the first read.
  void offer_timestamp(Timestamp first);    // zero: nothing was read yet
  uint32_t restarts() const;    // of a commit that had read nothing

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
  const Readers::Reader reader_;  // goes first: it asks the above
};

}  // namespace ddb::client
