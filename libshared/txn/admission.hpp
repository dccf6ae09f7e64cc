// Admission control: limits how many statements of a kind run at once, while that kind misses its deadlines (OV1 to OV3).
//
//   no lane --a miss--> watched --misses outnumber successes--> limited --no trouble for a while--> no lane
//                          ^                                       |
//                          '---- they miss even one at a time -----'
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "env/clock.hpp"

namespace ddb::txn {

/// Deterministic. Memory grows with the sessions that run or wait, and with at most 1024 lanes.
class Admission {
 public:
  struct Statement {
    uint64_t id = 0;        // unique among those that run or wait
    uint64_t kind = 0;      // statements of one kind cost about the same, and share a lane
    Instant arrived{};      // its timeout counts from here
    Duration timeout{};     // zero: none is known
    bool refusable = true;  // if it has a timeout
  };
  struct Decision {
    uint64_t id = 0;
    std::optional<Duration> retry_after{};  // nullopt: it may run
  };
  enum class Outcome : uint8_t {
    in_time,
    missed,   // it timed out, or its client gave up
    unknown,  // it failed, or waited for something other than a turn: its time says nothing about the load
  };

  /// While this is true, statements may run without arrive(), and only those that miss need end().
  bool is_idle() const { return lanes_.empty(); }

  /// Its decision comes by take(), at once or later.
  void arrive(const Statement& statement, Instant now);
  /// It has run, or stops waiting. Not for one that was refused.
  void end(const Statement& statement, Outcome outcome, Instant now);
  /// To be called every few milliseconds, unless is_idle().
  void tick(Instant now);
  std::vector<Decision> take() { return std::exchange(decisions_, {}); }

 private:
  struct Lane {
    Duration timeout{};      // that the last miss had
    int misses = 0;          // less the successes since; while limited, those in a row at a limit of one
    Instant troubled{};      // the last miss or refusal
    Instant exempt_until{};  // a limit has not helped
    double limit = 0;        // zero: it is only watched
    double growth = 0;       // of the limit, for each fast statement
    bool is_full = false;    // the limit has been too high, so the rate is known
    Duration fastest = Duration::max();
    Duration usual{};  // moving average of the running time
    Instant next_retry{};
    std::map<uint64_t, Instant> running{};  // since when
    std::deque<Statement> waiting{};        // in order of arrival
    std::deque<Statement> overdue{};        // too late for the lane's timeout, but not to be refused

    bool has_room() const { return static_cast<double>(running.size() + 1) <= limit; }
    /// Between two admissions.
    Duration interval() const { return Duration{static_cast<Duration::rep>(static_cast<double>(usual.count()) / limit)}; }
    Instant latest_start(const Statement& statement) const;
    void watch(bool missed, Instant now);
    void adjust(Duration ran, bool missed, Instant now);
  };

  void advance(Lane& lane, Instant now);
  void admit_first(Lane& lane, std::deque<Statement>& queue, Instant now);
  void turn_down(Lane& lane, const Statement& statement, Instant now);

  std::map<uint64_t, Lane> lanes_;  // by kind
  std::vector<Decision> decisions_;
};

}  // namespace ddb::txn
