// Turns a condition that comes and goes into a verdict that does not flap (SK2).
#pragma once

#include "env/clock.hpp"

namespace ddb::replica {

/// A symptom is confirmed once it has shown for `onset` without a break, or for a third of the recent time, and until it has been
/// absent for some seconds. Each relapse doubles that time, because a store may be well only as long as it leads nothing.
class Symptom {
 public:
  explicit Symptom(Duration onset) : onset_{onset} {}

  void observe(bool shows, Instant now);
  /// Confirms it at once.
  void confirm(Instant now);
  bool is_confirmed() const { return is_confirmed_; }
  /// It has shown for `onset`, and still does.
  bool is_acute(Instant now) const { return shows_ && now - changed_at_ >= onset_; }
  /// It is confirmed, and has returned after a break. Its absence then says little.
  bool is_intermittent() const { return is_confirmed_ && has_returned_; }

 private:
  const Duration onset_;
  bool shows_ = false;
  bool is_confirmed_ = false;
  bool has_returned_ = false;  // when it last began to show, it had shown shortly before
  Instant changed_at_{};       // of shows_
  Instant observed_at_ = Instant::max();
  Duration shown_{};  // for how long; it decays with time
  Duration recovery_{};
  Instant relapse_until_ = Instant::min();
};

}  // namespace ddb::replica
