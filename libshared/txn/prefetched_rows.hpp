// The rows that a transaction has read and locked on a guess, until a read asks for them (PF1 to PF3 in README.md).
#pragma once

#include <map>
#include <optional>
#include <set>

#include "proto/range.hpp"

namespace ddb::txn {

/// Sends nothing itself: the coordinator shows it the requests and replies of guesses, and then those of ordinary reads.
class PrefetchedRows {
 public:
  bool empty() const { return rows_.empty(); }
  /// True if it has a row as of this timestamp.
  bool has_rows_at(Timestamp read_ts) const { return read_ts && read_ts == newest_; }
  /// True at 2048 keys or 4 MB. It keeps no further values beyond that size.
  bool is_full() const;

  /// Returns the lock with which a guess has to be sent; nullopt: the row is there at `read_ts`, or was asked for in vain.
  std::optional<env::Lock> lock_to_fetch(const env::KeyGuess& guess, Timestamp read_ts) const;
  /// A guess is sent, so its keys may be locked from now on.
  void note_sent(const proto::ReadRequest& guess);
  /// Keeps the values of a reply, which are as of `read_ts`.
  void note_reply(const proto::ReadRequest& guess, proto::ReadReply reply, Timestamp read_ts);

  /// True if everything has to be discarded before this read is sent: it locks a key whose guess has failed, or was too strong.
  bool is_in_the_way(const proto::ReadRequest& read) const;
  /// Returns what the leader would have answered; nullopt: the read has to be sent.
  std::optional<proto::ReadReply> answer(const proto::ReadRequest& read);

  /// The keys that guesses may have locked, and the number of the last request that did (K10).
  std::set<Bytes> locked_keys() const;
  uint32_t last_request() const { return last_request_; }

 private:
  struct Row {
    env::Lock lock = env::LockMode::none;
    Timestamp read_ts{};  // zero: there is no answer
    std::optional<Bytes> value{};
    Timestamp lock_floor{};  // as in its reply
    bool is_busy = false;    // so it is not locked
    bool is_used = false;    // a read has taken its lock over

    env::LockMode mode_under(env::Lock how) const { return value ? how.mode : how.absent; }
    bool is_at(Timestamp ts) const;
  };

  std::map<Bytes, Row> rows_;
  size_t bytes_ = 0;
  Timestamp newest_;
  uint32_t last_request_ = 0;
};

}  // namespace ddb::txn
