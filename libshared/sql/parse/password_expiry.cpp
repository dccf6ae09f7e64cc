#include "sql/parse/password_expiry.hpp"

#include <fmt/chrono.h>

#include <algorithm>

#include "codec/time_text.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

namespace {

// Stored: never change. Both lie before the year 1, so that earlier releases take them for expired too.
constexpr int64_t year_one_seconds = -62'135'596'800;
constexpr int64_t expired_at_epoch = year_one_seconds - 1;
constexpr int64_t expired_always = year_one_seconds - 2;

}  // namespace

std::optional<int64_t> parse_password_expiry(std::string_view text) {
  if (same_name(text, "infinity")) return 0;
  if (same_name(text, "-infinity")) return expired_always;
  if (same_name(text, "epoch")) return expired_at_epoch;
  const auto time = codec::parse_date_time(text);
  if (!time) return std::nullopt;
  const int64_t seconds = std::chrono::floor<std::chrono::seconds>(*time).count();
  return seconds == 0 ? expired_at_epoch : std::max(seconds, year_one_seconds);
}

std::optional<std::string> password_expiry_text(int64_t valid_until) {
  if (valid_until == 0) return std::nullopt;
  if (valid_until == expired_always) return "-infinity";
  return fmt::format("{:%Y-%m-%d %H:%M:%S}+00", fmt::gmtime(valid_until == expired_at_epoch ? std::time_t{0} : valid_until));
}

}  // namespace ddb::sql
