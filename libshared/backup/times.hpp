// Times as people write and read them.
#pragma once

#include <string>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "env/clock.hpp"

namespace ddb::backup {

/// "500ms", "10s", "5m", "1h", "7d" or "0". Errors: usage, naming `option`.
Result<Duration> parse_span(const std::string& option, const std::string& text);

/// As AS OF SYSTEM TIME reads it. A date means the end of its millisecond, so that a moment can be named as shown() shows it. `now` is
/// the oracle's, and matters for ages only. Errors: usage, naming `option`.
Result<Timestamp> parse_moment(const std::string& option, const std::string& text, Timestamp now);

/// "2026-01-31T12:00:00.123Z"
std::string shown(Timestamp ts);

/// Zero, if that is before 1970.
Timestamp earlier(Timestamp ts, Duration by);

}  // namespace ddb::backup
