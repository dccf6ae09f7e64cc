#include "pg/type/json_time.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <utility>

#include "pg/type/datetime.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

SqlResult<JsonTime> JsonTime::of(std::string_view text, std::string_view pattern) {
  auto read = read_time_by_pattern(text, pattern, Matching::standard);
  if (!read) return std::unexpected(read.error());
  if (!read->has_time && read->ahead) return refuse("22007", "datetime format is zoned but not timed");
  if (!read->has_time && !read->has_date) return refuse("22007", "datetime format is not dated and not timed");
  if (!read->has_date) read->wall = clock_at(read->wall);
  return JsonTime{*read};
}

SqlResult<JsonTime> JsonTime::of(std::string_view text) {
  const size_t colon = text.find(':');
  const std::string_view date = text.find('-') > colon ? "" : text.contains('T') ? "yyyy-mm-dd\"T\"" : "yyyy-mm-dd ";
  for (const std::string_view zone : {"", "TZH", "TZH:TZM"}) {
    const std::string pattern = fmt::format("{}HH24:MI:SS{}{}", date, text.contains('.') ? ".US" : "", zone);
    if (auto time = of(text, colon == text.npos ? "yyyy-mm-dd" : pattern); time || time.error().sqlstate == "0A000") return time;
  }
  return refuse("22031", fmt::format("datetime format is not recognized: \"{}\"", text), "give datetime() a template");
}

uint32_t JsonTime::type() const {
  if (!moment.has_date) return moment.ahead ? oid::timetz : oid::time;
  return !moment.has_time ? oid::date : moment.ahead ? oid::timestamptz : oid::timestamp;
}

std::string JsonTime::text() const {
  const MomentParts parts{moment.wall};
  std::string out;
  if (moment.has_date) out = fmt::format("{:04}-{:02}-{:02}", std::abs(parts.year()), parts.date.month, parts.date.day);
  if (moment.has_time) (out += moment.has_date ? "T" : "") += time_text(parts.time);
  if (const int minutes = std::abs(moment.ahead.value_or(0)) / 60; moment.ahead)
    out += fmt::format("{}{:02}:{:02}", *moment.ahead < 0 ? '-' : '+', minutes / 60, minutes % 60);
  return parts.year() < 0 ? out + " BC" : out;
}

SqlResult<std::optional<std::strong_ordering>> JsonTime::compare(const JsonTime& other, const JsonPath::Offsets& offsets) const {
  if (moment.has_date != other.moment.has_date) return std::nullopt;
  if (!moment.ahead && !other.moment.ahead) return moment.wall <=> other.moment.wall;
  if (!offsets && !(moment.ahead && other.moment.ahead)) {
    const auto [from, to] = moment.ahead ? std::pair{other.type(), type()} : std::pair{type(), other.type()};
    return refuse("0A000",
                  fmt::format("cannot convert value from {} to {} without time zone usage", type_of(from).name, type_of(to).name),
                  "call the function whose name ends in _tz");
  }
  const auto key = [&](const ReadMoment& one) {  // times of day are equal only in the same zone
    const int64_t ahead = one.ahead ? *one.ahead : offsets(one.wall, one.has_date);
    return std::pair{one.wall - ahead * 1'000'000, one.has_date ? 0 : -ahead};
  };
  return key(moment) <=> key(other.moment);
}

}  // namespace ddb::pg
