// The timeline has the timestamps of one transaction: its id, the timestamp at which it reads, and where that one comes from.
//
// Usually read_ts is fresh from the oracle. It can also be given by the caller, chosen by the first replica that answers (X2,
// P20), or reused from the statement before (P16). What was read without a lasting read_ts holds since now_since(), and has to be
// validated before the transaction reads on (K2, P22). The timeline sends nothing and validates nothing: it is told of the
// results.
#pragma once

#include <cstdint>
#include <optional>

#include "base/ids.hpp"
#include "env/kv.hpp"
#include "proto/range.hpp"
#include "txn/current_reads.hpp"
#include "txn/options.hpp"

namespace ddb::txn {

class Timeline {
 public:
  explicit Timeline(const Options& options);

  /// Returns the transaction's id; zero: it has none yet.
  Timestamp id() const { return id_; }
  /// The timestamp becomes the id, unless there is one.
  void offer_id(Timestamp ts) {
    if (!id_) id_ = ts;
  }
  /// The transaction takes the id of the one that it repeats. Call it before the first read.
  void inherit_id(Timestamp id);

  /// Returns zero while read_ts is not known.
  Timestamp read_ts() const { return read_ts_; }
  /// Returns what C0 must exceed: the latest read of a finished statement or the commit, an inherited id, or a floor (RC6).
  Timestamp latest_read() const { return latest_read_; }
  /// Returns the timestamp since which the reads without a read_ts are known to hold; nullopt: there are none.
  std::optional<Timestamp> now_since() const { return now_since_; }
  /// Returns the timestamp at which a prefetched row is of use to the next read.
  Timestamp prefetch_ts() const { return has_read_ || snapshot_ != env::Snapshot::shared ? read_ts_ : latest_read_; }
  /// Returns the highest of all timestamps here.
  Timestamp highest() const;
  /// As Coordinator::oldest_ts().
  Timestamp oldest() const;
  /// True once the transaction has begun a read; at read committed, its statement. rest_on() sets it too.
  bool has_read() const { return has_read_; }
  /// True if the caller has given read_ts. It is not unique then, so it cannot be the transaction's id.
  bool is_given() const { return is_given_; }

  // Reads.

  /// The first read takes the timestamp that the statement borrows, or begins the choice of one (P20).
  void begin_read();
  /// Begins a read without a timestamp (R3). Returns false, and changes nothing, if the read needs one.
  bool begin_read_now();
  /// Fills in at which timestamp the request reads, and what its leader has to confirm.
  void stamp(proto::ReadRequest& request) const;
  /// A read without a timestamp was answered, and holds since `since`.
  void note_read_now(Timestamp since) { now_since_ = since; }
  /// Sets read_ts. All that was read must hold there.
  void move_to(Timestamp ts) { read_ts_ = ts; }
  /// Sets read_ts for what was read as of now, which thereby gets an ordinary timestamp.
  void settle_at(Timestamp ts);
  /// The next read takes a new timestamp, at which the earlier ones have to hold.
  void read_anew();

  // X2: the answer to one read chooses read_ts, and the other reads wait for it.

  bool is_choosing() const { return choosing_; }
  /// Returns false if the read has to wait for the one that chooses. If none does yet, this one will.
  bool takes_turn(uint64_t read);
  /// The read has ended. Returns true if it was to choose, so that another one has to.
  bool leave_choice(uint64_t read);
  /// Takes read_ts from the answer to the read that was to choose.
  void choose(const proto::ReadReply& reply);

  // P16, P20: reads without a fresh timestamp, which leaders have to confirm.

  /// As Coordinator::read_current().
  void read_current(Timestamp known);
  /// Returns what a lone query has read so far; null: it has an ordinary timestamp, or is none.
  const CurrentReads* current() const { return current_ ? &*current_ : nullptr; }
  /// Notes an answer, if the transaction is such a query.
  void note_confirmed(const proto::ReadRequest& request, const proto::ReadReply& reply) {
    if (current_) current_->note(request, reply);
  }
  /// The statement takes the timestamp of the one before, if there is one and it has not read yet.
  void borrow_snapshot(env::Snapshot source);
  bool reuses_snapshot() const { return snapshot_ == env::Snapshot::reused; }
  bool needs_confirmation() const { return reuses_snapshot() || current_; }
  /// Further reads need a fresh timestamp. Returns true if read_ts was given up for that.
  bool end_reuse();

  // Statements (P13), and the commit.

  /// The next statement borrows no timestamp, unless it says so.
  void reset_snapshot() { snapshot_ = env::Snapshot::fresh; }
  /// Gives up read_ts. Returns the timestamp at which the statement has read.
  Timestamp end_statement();
  /// Gives reads without a timestamp the one since which they hold, and counts read_ts in latest_read().
  void begin_commit();
  /// Makes `oldest` the read_ts from which the commit checks. With zero it depends on no read, and has_read() becomes false.
  void rest_on(Timestamp oldest);
  /// RC6: the next timestamp has to be above `floor`.
  void raise_latest_read(Timestamp floor);

 private:
  void forget_current();

  const env::Isolation isolation_;
  const bool is_given_;
  Timestamp id_;
  Timestamp read_ts_;
  Timestamp latest_read_;
  std::optional<Timestamp> now_since_;
  bool has_read_ = false;
  env::Snapshot snapshot_ = env::Snapshot::fresh;  // of the present statement
  std::optional<CurrentReads> current_;            // P20, until it has an ordinary timestamp
  bool choosing_;                                  // X2: read_ts is the least that will do
  uint64_t chooser_ = 0;                           // whose answer tells it, meanwhile; the others wait
};

}  // namespace ddb::txn
