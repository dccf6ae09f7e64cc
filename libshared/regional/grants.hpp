// The oracle's side of regional clocks, in its leader's memory: whether they may give timestamps, in which slots, and how far.
//
//   idle ---- wanted, noted in the log, and no obstacle ----> running: announces `from`, and grants once its time is there
//    ^                                                           |
//    '---- all grants have expired ---- ending <---- an obstacle -'       a new leader that finds the note begins here
//
// Kept here: RC1, RC7, and the oracle's halves of RC3 and RC8.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "proto/clocks.hpp"
#include "regional/reading.hpp"

namespace ddb::regional {

struct GrantOptions {
  Source source{};
  /// RC7: above the nodes' timestamp_slack, so that none accepts `from` before it has heard of it.
  Duration notice = timestamp_slack + std::chrono::milliseconds{100};
};

class Grants {
 public:
  /// What the metadata say.
  struct Settings {
    bool is_wanted = false;
    bool is_noted = false;  // proto::regional_clocks_key is there, and is not about to be removed
    std::string refusal{};  // why this cluster cannot have regional clocks; empty: it can
  };

  explicit Grants(GrantOptions options) : options_{std::move(options)} {}

  /// This member begins to lead. `mark` is above all timestamps and ceilings of earlier leaders.
  void begin(bool is_noted, Timestamp mark, Instant now);
  void configure(Settings settings) { settings_ = std::move(settings); }

  /// Replies need answer(), and advance() must be called before each, and at each tick.
  bool is_active() const { return settings_.is_wanted || phase_ != Phase::idle; }
  /// Regional clocks may have timestamps that the oracle has yet to pass: it must keep to its own counters (RC1).
  bool shares_counters() const { return phase_ != Phase::idle; }
  bool wants_note() const { return shares_counters() || (settings_.is_wanted && settings_.refusal.empty()); }

  /// `time`: the oracle's next timestamp. Returns the timestamp that its time has to skip to, if that is higher (RC3, RC7).
  Timestamp advance(Timestamp time, Instant now);
  /// Goes with timestamps up to `last`. `asker`: as given to hear(); zero: it has sent no report.
  proto::RegionalTime answer(uint64_t asker, Timestamp last, Timestamp mark, Instant now);
  /// `address` is only called for a new clock.
  void hear(const proto::ClockReport& report, const std::function<std::string()>& address, Instant now);
  void forget_silent(Instant now);

  std::optional<uint64_t> error_us() const { return read_wall(options_.source).error_us(); }
  proto::ClocksState state() const;
  std::string reason() const;  // for fallen_back, else empty
  proto::ClocksStatus status(Instant now) const;

 private:
  enum class Phase { idle, running, ending };

  struct Known {
    proto::ClockReport report;
    std::string address;
    Instant first_heard{};
    Instant heard{};
    std::optional<uint32_t> slot{};
    Instant granted_until{};
  };

  std::string find_obstacle(const Reading& reading, Timestamp time, Instant now) const;
  std::optional<uint32_t> take_slot();

  const GrantOptions options_;
  Settings settings_;
  Phase phase_ = Phase::idle;
  std::string obstacle_;            // as of the last advance(), or what has ended the period
  std::optional<Interval> bounds_;  // as of the last advance()
  Timestamp time_;                  // the same
  Timestamp from_;
  Timestamp ceiling_;
  Instant grants_end_{};
  std::string contradicted_;  // the name of the last clock that has said so
  Instant contradicted_until_{};
  std::map<uint64_t, Known> clocks_;  // by id
  std::set<uint32_t> taken_slots_;
};

/// "node 3", or "the gateway at 10.0.0.7:41234".
std::string name_of(const proto::ClockReport& report, const std::string& address);
/// As tools and logs print it.
const char* name_of(proto::ClocksState state);

}  // namespace ddb::regional
