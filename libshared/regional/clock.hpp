// The regional clock of one node or gateway: gives timestamps under the oracle's grant, and knows which timestamps are past.
//
// Kept here: RC1, RC3, RC6, RC8, and the client's half of RC9. Its owner sends all requests for the oracle's timestamps through ask() and
// hear(). While regional clocks are off, is_watched() is false, and nothing else has to be called.
#pragma once

#include <optional>
#include <string>

#include "proto/oracle.hpp"
#include "regional/reading.hpp"

namespace ddb::regional {

class Clock {
 public:
  /// A request to the oracle, and what was known when it left.
  struct Question {
    proto::TimestampRequest request;
    Instant asked{};
    std::optional<Interval> bounds{};
  };

  /// Where the next timestamp comes from. Both fields zero: from the oracle.
  struct Next {
    Timestamp ts{};
    Duration wait{};  // call again after this long
  };

  struct Counts {
    uint64_t given = 0;           // timestamps
    uint64_t contradictions = 0;  // RC8
  };

  Clock() = default;
  /// `id` must differ from that of any other clock, and from zero. `node` is zero for a gateway.
  Clock(Source source, uint64_t id, NodeId node = {}) : source_{std::move(source)}, id_{id}, node_{node} {}

  /// Regional clocks are turned on, or have yet to end: the oracle wants reports.
  bool is_watched() const { return is_watched_; }
  /// Regional clocks may be giving timestamps, or may soon.
  bool is_on() const { return from_.has_value(); }

  // The oracle.

  Question ask(uint32_t count, Instant now);
  void hear(const Question& question, const proto::TimestampReply& reply, Instant now) {
    if (reply.regional || is_watched_) learn(question, reply, now);
  }
  /// When to ask even if nobody wants a timestamp, so that the grant goes on.
  Instant renewal_due() const;
  proto::ClockReport report(Instant now) const;
  void note_round_trip(Duration took) { round_trip_ = took; }

  // Timestamps.

  /// RC3, RC6: gives a timestamp above `above`, and above all that it has given.
  Next next(Timestamp above, Instant now);
  /// RC6: how long to wait before the oracle is asked for a timestamp above `above`.
  Duration oracle_delay(Timestamp above, Instant now) const;
  /// RC6: whether `ts`, which the oracle has just given, may be used. If `above` is beyond the ceiling, nobody has given it, and nothing waits for it.
  bool will_do(Timestamp ts, Timestamp above) const;
  /// The highest timestamp that was given here, or that a transaction of this process has committed at.
  Timestamp highest() const { return highest_; }
  /// RC2: at or above every timestamp that anybody had given when the oracle last answered. Zero while regional clocks are off.
  Timestamp ceiling() const { return is_on() ? ceiling_ : Timestamp{}; }

  // Commit wait (RC4).

  /// Answers may tell of versions up to this timestamp.
  Timestamp past(Instant now) const;
  /// How long it takes until `ts` is past; nullopt: only the oracle can tell.
  std::optional<Duration> time_until_past(Timestamp ts, Instant now) const;
  /// A node has acknowledged a commit at `ts`, so that is past by its clock (RC8).
  void committed(Timestamp ts, Instant now);

  // Metadata and leases (RC9).

  /// The oracle is not known to have passed highest(): wait for that before writing metadata.
  bool is_ahead_of_oracle() const;
  /// No timestamp has come from the oracle since the metadata had this revision: get one before acting on what was read or written.
  bool is_behind(Revision revision) const;
  /// Gives nothing while is_behind(revision).
  void await(Revision revision) { awaited_ = std::max(awaited_, revision); }
  /// SC5: how much of a lease counts for a timestamp that may be ahead of the oracle.
  Duration usable(Duration lease_left) const { return is_on() ? lease_left - lease_margin() : lease_left; }

  // For people.

  /// Why timestamps come from the oracle although regional clocks are turned on; empty: they do not, or regional clocks are off.
  std::string obstacle(Instant now) const;
  bool has_grant(Instant now) const { return slot_ && now < grant_ends_; }
  const Counts& counts() const { return counts_; }

 private:
  void learn(const Question& question, const proto::TimestampReply& reply, Instant now);
  void contradict(Instant now);
  static Duration lease_margin();
  std::optional<Interval> trusted_bounds(Instant now) const;
  std::optional<Duration> earliest(Instant now) const;

  Source source_;
  uint64_t id_ = 0;
  NodeId node_;

  // As the oracle has last said.
  bool is_watched_ = false;
  std::optional<Timestamp> from_;
  Timestamp heard_;  // the last of its timestamps
  Instant heard_at_{};
  Timestamp ceiling_;
  std::optional<uint32_t> slot_;
  Instant grant_ends_{};
  Revision revision_;
  std::optional<Duration> oracle_earliest_;
  Instant oracle_earliest_at_{};

  Timestamp highest_;
  Revision awaited_;
  Instant asked_{};
  Instant contradicted_until_{};
  Duration round_trip_{};
  Counts counts_;
};

}  // namespace ddb::regional
