// Shows the progress of a load: one updating line on a terminal, or periodic lines elsewhere.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace ddb::shell {

/// Zeros are not known, and not told.
struct Amount {
  uint64_t rows = 0;
  uint64_t bytes = 0;
};

/// "1200000 of 5000000 rows, 310 MB, 45000 rows/s, 84 s left". The time left goes by rows, or else by bytes.
std::string describe(const Amount& done, const Amount& all, double seconds);

class Meter {
 public:
  /// `lines`: one every ten seconds, wherever the standard error goes; else only on a terminal.
  Meter(std::string label, bool lines);
  ~Meter() { clear(); }
  Meter(const Meter&) = delete;
  Meter& operator=(const Meter&) = delete;

  /// Often; it looks at the clock first.
  void update(const Amount& done, const Amount& all);
  /// Makes room for something else that is shown; the next update() brings it back.
  void clear();

 private:
  using Clock = std::chrono::steady_clock;
  const std::string label_;
  const bool lines_;
  const bool terminal_;
  const Clock::time_point start_ = Clock::now();
  Clock::time_point next_;
  bool shown_ = false;
};

}  // namespace ddb::shell
