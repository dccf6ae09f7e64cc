// The key space as one connection's session uses it. It notes which reads no row lock protects, and when the session commits.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "env/kv.hpp"
#include "sqlite/prefetch.hpp"

namespace ddb::sqlite {

/// Needs the loop lock, and outlives its transactions.
class SessionKv final : public env::Kv {
 public:
  explicit SessionKv(env::Kv& kv) : kv_{kv} {}

  /// How far another writer could change what the program has been told.
  enum class Exposure : uint8_t {
    none,    // its row locks protect all of that
    counts,  // changes have searched for their rows, so they might find more
    rows,    // it has been given rows that are not locked
  };
  /// After each statement of a transaction. `has_rows`: it is a query, or has RETURNING.
  void end_statement(bool has_rows);
  Exposure exposure() const;
  /// The program's transaction is over. A repetition after a conflict is the same one.
  void forget_reads();

  /// The timestamp at which the open transaction reads; zero: it has none yet.
  Timestamp snapshot() const;
  /// Moves that to the present. Errors: conflict if something that it has read has changed; those of a read.
  Result<void> move_to_present();

  /// Asks for the timestamp of the running change now, if its transaction has none, so that other requests share the round trip.
  void take_timestamp();
  /// Call it after each run of a statement.
  void forget_timestamp() { first_ts_ = {}; }
  /// While it is on, a transaction that has met a conflict leaves its row locks to the next one, which replays it (K13).
  void keep_locks(bool on);

  /// While a query runs, its reads go through this.
  std::optional<Prefetch> prefetch;
  /// Called when the transaction of a statement is about to commit.
  std::function<void()> before_commit;
  /// Called with the timestamp of each commit that writes.
  std::function<void(Timestamp)> on_commit;

  Result<std::unique_ptr<env::KvTxn>> begin(const env::TxnOptions& options) override;
  std::unique_ptr<env::KvLoad> load() override { return kv_.load(); }
  Result<Timestamp> now() override { return kv_.now(); }
  Lately lately() const override { return kv_.lately(); }
  Result<std::vector<env::RangePlace>> places(const env::KeySpan& span) override { return kv_.places(span); }

 private:
  class Txn;
  /// More unlocked keys than this count as a search.
  static constexpr size_t keys_max = 256;
  void note_key(const Bytes& key, bool is_present, env::Lock lock);

  env::Kv& kv_;
  Txn* open_ = nullptr;    // the session's transaction; it has others for its upkeep
  bool searched_ = false;  // the running statement has read a span, or a key without a row
  std::set<Bytes> found_;  // unlocked keys with a row that it has read
  std::set<Bytes> shown_;  // the same of earlier statements with rows, until they are locked
  Exposure exposure_ = Exposure::none;
  Timestamp first_ts_{};
  bool keeps_locks_ = false;
  std::unique_ptr<env::KvTxn> kept_;  // has those locks in between
};

}  // namespace ddb::sqlite
