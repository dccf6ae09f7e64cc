#include "pg/type/zone.hpp"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "pg/type/datetime.hpp"
#include "pg/type/interval.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

constexpr int64_t year_2000 = 946'684'800;  // in seconds since 1970
constexpr int64_t second = 1'000'000;

int64_t floor_seconds(int64_t microseconds) { return microseconds / second - (microseconds % second < 0 ? 1 : 0); }

/// Seconds east of UTC in "+3", "UTC+3", "<-08>+08" or "GMT-02:30", whose signs POSIX has the other way round.
std::optional<int> posix_offset(std::string_view text) {
  const size_t named = text.starts_with('<') ? text.find('>') + 1 : text.find_first_of("+-");
  if (named == text.npos || named >= text.size() || named > 6) return std::nullopt;
  const bool west = text[named] == '+';
  std::string digits{text.substr(named + 1)};
  if ((!west && text[named] != '-') || digits.empty()) return std::nullopt;
  if (digits.size() == 1 || digits.find(':') == 1) digits.insert(0, "0");
  if (digits.size() == 2) digits += ":00";
  const auto time = time_number(digits);
  if (!time) return std::nullopt;
  return static_cast<int>(*time / second) * (west ? -1 : 1);
}

/// "Europe/Berlin" of "europe/berlin"; empty: there is none.
std::string proper_name(std::string_view name) {
  const char* const given = std::getenv("TZDIR");
  std::filesystem::path folder = given == nullptr ? "/usr/share/zoneinfo" : given;
  std::string out;
  for (size_t at = 0; at <= name.size();) {
    const size_t end = std::min(name.find('/', at), name.size());
    std::error_code failed;
    std::string found;
    for (const auto& entry : std::filesystem::directory_iterator{folder, failed})
      if (sql::equal_nocase(entry.path().filename().string(), name.substr(at, end - at))) found = entry.path().filename().string();
    if (found.empty()) return {};
    out += (out.empty() ? "" : "/") + found;
    folder /= found;
    at = end + 1;
  }
  return out;
}

}  // namespace

std::optional<Zone> Zone::find(std::string_view name) {
  const std::string lower = sql::to_lower(name);
  if (lower == "utc" || lower == "gmt" || lower == "z") return Zone{};
  if (name.starts_with("interval ")) {
    const auto interval = interval_of(name.substr(9));
    if (!interval || interval->months != 0 || interval->days != 0) return std::nullopt;
    return Zone{absl::FixedTimeZone(static_cast<int>(interval->microseconds / second))};
  }
  // Nothing but names below the database's folder.
  const bool sound = !name.empty() && std::ranges::all_of(name, [](char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '/' || c == '_' || c == '-' || c == '+'; });
  absl::TimeZone found;
  if (sound && absl::ascii_isalpha(static_cast<unsigned char>(name.front())) && lower != "localtime" && absl::LoadTimeZone({name.data(), name.size()}, &found)) return Zone{found};
  if (sound && absl::ascii_isalpha(static_cast<unsigned char>(name.front())) && lower != "localtime") {
    if (const std::string proper = proper_name(name); !proper.empty() && proper != name) return find(proper);
  }
  if (const auto offset = posix_offset(name)) return Zone{absl::FixedTimeZone(*offset)};
  return std::nullopt;
}

absl::TimeZone::CivilInfo Zone::at(int64_t moment) const { return zone_.At(absl::FromUnixSeconds(floor_seconds(moment) + year_2000)); }

int64_t Zone::to_wall(int64_t moment) const { return moment + at(moment).offset * second; }

int64_t Zone::to_moment(int64_t wall) const {
  const int64_t seconds = floor_seconds(wall);
  const auto when = zone_.At(absl::CivilSecond{2000, 1, 1} + seconds);
  const absl::Time found = when.kind == absl::TimeZone::TimeInfo::REPEATED ? when.post : when.pre;
  return wall + (absl::ToUnixSeconds(found) - year_2000 - seconds) * second;
}

std::optional<int64_t> Zone::next_change(int64_t moment) const {
  absl::TimeZone::CivilTransition change;
  if (!zone_.NextTransition(absl::FromUnixSeconds(floor_seconds(moment) + year_2000), &change)) return std::nullopt;
  return (absl::ToUnixSeconds(zone_.At(change.to).trans) - year_2000) * second;
}

std::string Zone::offset(int64_t moment) const { return offset_text(at(moment).offset); }

std::string Zone::time_with_offset(int64_t moment) const { return time_text(clock_at(to_wall(moment))) + offset(moment); }

std::string offset_text(int32_t offset) {
  const int size = std::abs(offset);
  std::string out = fmt::format("{}{:02}", offset < 0 ? '-' : '+', size / 3600);
  if (size % 3600 != 0) out += fmt::format(":{:02}", size / 60 % 60);
  return size % 60 == 0 ? out : out + fmt::format(":{:02}", size % 60);
}

int32_t Zone::offset_of(std::string_view abbreviation, int64_t moment) const {
  const absl::Time start = absl::FromUnixSeconds(floor_seconds(moment) + year_2000);
  const auto search = [&](auto change) -> std::optional<int32_t> {
    constexpr int changes_max = 500;
    absl::Time time = start;
    for (int i = 0; i < changes_max; ++i) {
      if (const auto there = zone_.At(time); abbreviation == there.zone_abbr) return there.offset;
      if (!change(time)) break;
    }
    return std::nullopt;
  };
  absl::TimeZone::CivilTransition found;
  const auto before = search([&](absl::Time& time) {
    if (!zone_.PrevTransition(time, &found)) return false;
    time = absl::FromCivil(found.from, zone_) - absl::Seconds(1);
    return true;
  });
  if (before) return *before;
  const auto after = search([&](absl::Time& time) {
    if (!zone_.NextTransition(time, &found)) return false;
    time = absl::FromCivil(found.to, zone_);
    return true;
  });
  return after.value_or(at(moment).offset);
}

std::string Zone::abbreviation(int64_t moment) const { return at(moment).zone_abbr; }

}  // namespace ddb::pg
