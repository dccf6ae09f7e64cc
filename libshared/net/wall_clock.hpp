// This machine's wall clock with a bound on its error (RC5), as DDB_CLOCK says; see ddb-regions(7).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/result.hpp"
#include "net/loop.hpp"
#include "regional/reading.hpp"

namespace ddb::net {

/// Where the error comes from. Neither: it is unknown.
struct ClockSetting {
  std::optional<Duration> stated{};
  std::optional<uint16_t> chrony_port{};  // on 127.0.0.1: a chronyd elsewhere would tell another machine's error

  /// "", "2ms", "500us", "chrony" or "chrony:PORT". usage: it is something else.
  static Result<ClockSetting> parse(std::string_view text);
  /// DDB_CLOCK, as it was at the first call.
  static const Result<ClockSetting>& of_process();
};

/// Empty if the error is unknown. Asks chronyd every second from the first reading on, and never waits for it: until it has answered, the
/// error is unknown. Use and destroy it on the loop's thread.
regional::Source open_wall_clock(Loop& loop, const ClockSetting& setting = ClockSetting::of_process().value_or(ClockSetting{}));

}  // namespace ddb::net
