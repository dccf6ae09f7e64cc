#include "backup/times.hpp"

#include <algorithm>

#include "cli/text.hpp"
#include "codec/time_text.hpp"
#include "sql/read/as_of.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::backup {

Result<Duration> parse_span(const std::string& option, const std::string& text) {
  if (text == "0") return Duration{};
  if (const auto span = codec::parse_time_span(text)) return *span;
  return fail(Code::usage, option + ": \"" + text + "\" is not a duration", "write 500ms, 10s, 5m, 1h or 7d");
}

Result<Timestamp> parse_moment(const std::string& option, const std::string& text, Timestamp now) {
  // Not refused for being in the future: the clock of the cluster that a backup came from may have been ahead.
  const bool is_age = codec::parse_age(text).has_value();
  const sql::PrivateDb db;
  const auto ts = sql::resolve_as_of(db.get(), text, is_age ? now : Timestamp{UINT64_MAX});
  const bool is_number = text.find_first_not_of("0123456789") == std::string::npos;
  if (ts && (is_age || is_number)) return *ts;
  if (ts && codec::parse_date_time(text)) return Timestamp::of(ts->millis(), UINT16_MAX);
  return fail(Code::usage, option + ": \"" + text + "\" is not a time",
              "write an age such as -10m, a date and time such as '2026-11-22 10:00:00+01', or a timestamp");
}

std::string shown(Timestamp ts) { return cli::utc(ts.millis()); }

Timestamp earlier(Timestamp ts, Duration by) {
  const uint64_t units = Timestamp::of(static_cast<uint64_t>(by / std::chrono::milliseconds{1}), 0).value;
  return Timestamp{ts.value - std::min(ts.value, units)};
}

}  // namespace ddb::backup
