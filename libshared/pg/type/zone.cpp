#include "pg/type/zone.hpp"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <system_error>

#include "pg/type/datetime.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/scan.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

/// Offsets are seconds east of UTC.
struct ZoneRule {
  struct Change {
    int64_t month = 1;
    int64_t week = 0;     // 5 is the last; 0: `day` counts from the month's first
    int64_t day = 0;      // of that week, from Sunday
    int32_t time = 7200;  // in seconds, by the clocks before the change
  };
  std::string text = {};
  std::string name = {};
  int32_t offset = 0;
  bool follows_zone = false;     // the offset is the one that the zone had under `name`
  std::string summer_name = {};  // empty: there is no summer time
  int32_t summer_offset = 0;
  std::array<Change, 2> changes = {};
};

namespace {

constexpr int64_t year_2000 = 946'684'800;  // in seconds since 1970
constexpr int64_t second = 1'000'000;

int64_t floor_seconds(int64_t microseconds) { return microseconds / second - (microseconds % second < 0 ? 1 : 0); }

// Abbreviations of zones that PostgreSQL knows by default (timezonesets/Default): those with one offset, in minutes east of UTC...
struct Abbreviation {
  std::string_view name;
  int16_t minutes;
};
constexpr std::array abbreviations{
    Abbreviation{"acdt", 630},   Abbreviation{"acsst", 630},  Abbreviation{"acst", 570},  Abbreviation{"act", -300},
    Abbreviation{"acwst", 525},  Abbreviation{"adt", -180},   Abbreviation{"aedt", 660},  Abbreviation{"aesst", 660},
    Abbreviation{"aest", 600},   Abbreviation{"aft", 270},    Abbreviation{"akdt", -480}, Abbreviation{"akst", -540},
    Abbreviation{"almst", 420},  Abbreviation{"almt", 360},   Abbreviation{"amt", -240},  Abbreviation{"ast", -240},
    Abbreviation{"awsst", 540},  Abbreviation{"awst", 480},   Abbreviation{"azost", 0},   Abbreviation{"azot", -60},
    Abbreviation{"bdst", 120},   Abbreviation{"bdt", 360},    Abbreviation{"bnt", 480},   Abbreviation{"bort", 480},
    Abbreviation{"bot", -240},   Abbreviation{"bra", -180},   Abbreviation{"brst", -120}, Abbreviation{"brt", -180},
    Abbreviation{"bst", 60},     Abbreviation{"btt", 360},    Abbreviation{"cadt", 630},  Abbreviation{"cast", 570},
    Abbreviation{"cct", 480},    Abbreviation{"cdt", -300},   Abbreviation{"cest", 120},  Abbreviation{"cet", 60},
    Abbreviation{"cetdst", 120}, Abbreviation{"chadt", 825},  Abbreviation{"chast", 765}, Abbreviation{"chut", 600},
    Abbreviation{"clst", -180},  Abbreviation{"cot", -300},   Abbreviation{"cst", -360},  Abbreviation{"cxt", 420},
    Abbreviation{"ddut", 600},   Abbreviation{"eat", 180},    Abbreviation{"edt", -240},  Abbreviation{"eest", 180},
    Abbreviation{"eet", 120},    Abbreviation{"eetdst", 180}, Abbreviation{"egst", 0},    Abbreviation{"egt", -60},
    Abbreviation{"est", -300},   Abbreviation{"fet", 180},    Abbreviation{"fjst", 780},  Abbreviation{"fjt", 720},
    Abbreviation{"fnst", -60},   Abbreviation{"fnt", -120},   Abbreviation{"galt", -360}, Abbreviation{"gamt", -540},
    Abbreviation{"gft", -180},   Abbreviation{"gilt", 720},   Abbreviation{"gmt", 0},     Abbreviation{"hkt", 480},
    Abbreviation{"hst", -600},   Abbreviation{"ict", 420},    Abbreviation{"idt", 180},   Abbreviation{"irt", 210},
    Abbreviation{"ist", 120},    Abbreviation{"jayt", 540},   Abbreviation{"jst", 540},   Abbreviation{"kdt", 600},
    Abbreviation{"kgst", 360},   Abbreviation{"kst", 540},    Abbreviation{"lhst", 630},  Abbreviation{"ligt", 600},
    Abbreviation{"mart", -570},  Abbreviation{"mdt", -360},   Abbreviation{"mest", 120},  Abbreviation{"mesz", 120},
    Abbreviation{"met", 60},     Abbreviation{"metdst", 120}, Abbreviation{"mez", 60},    Abbreviation{"mht", 720},
    Abbreviation{"mmt", 390},    Abbreviation{"mpt", 600},    Abbreviation{"msd", 240},   Abbreviation{"mst", -420},
    Abbreviation{"must", 300},   Abbreviation{"mut", 240},    Abbreviation{"mvt", 300},   Abbreviation{"myt", 480},
    Abbreviation{"ndt", -150},   Abbreviation{"nft", -210},   Abbreviation{"npt", 345},   Abbreviation{"nst", -210},
    Abbreviation{"nzdt", 780},   Abbreviation{"nzst", 720},   Abbreviation{"nzt", 720},   Abbreviation{"pdt", -420},
    Abbreviation{"pet", -300},   Abbreviation{"pgt", 600},    Abbreviation{"pht", 480},   Abbreviation{"pkst", 360},
    Abbreviation{"pkt", 300},    Abbreviation{"pmdt", -120},  Abbreviation{"pmst", -180}, Abbreviation{"pont", 660},
    Abbreviation{"pst", -480},   Abbreviation{"pwt", 540},    Abbreviation{"pyst", -180}, Abbreviation{"ret", 240},
    Abbreviation{"sadt", 630},   Abbreviation{"sast", 120},   Abbreviation{"sct", 240},   Abbreviation{"taht", -600},
    Abbreviation{"tft", 300},    Abbreviation{"tjt", 300},    Abbreviation{"tot", 780},   Abbreviation{"trut", 600},
    Abbreviation{"tvt", 720},    Abbreviation{"uct", 0},      Abbreviation{"ulast", 540}, Abbreviation{"ut", 0},
    Abbreviation{"utc", 0},      Abbreviation{"uyst", -120},  Abbreviation{"uyt", -180},  Abbreviation{"uzst", 360},
    Abbreviation{"uzt", 300},    Abbreviation{"vut", 660},    Abbreviation{"wadt", 480},  Abbreviation{"wakt", 720},
    Abbreviation{"wast", 420},   Abbreviation{"wat", 60},     Abbreviation{"wdt", 540},   Abbreviation{"wet", 0},
    Abbreviation{"wetdst", 60},  Abbreviation{"wft", 720},    Abbreviation{"wgst", -120}, Abbreviation{"wgt", -180},
    Abbreviation{"xjt", 360},    Abbreviation{"yapt", 600},   Abbreviation{"yekst", 360}, Abbreviation{"z", 0},
    Abbreviation{"zulu", 0},
};
// ...and those whose zone has had several.
struct ZoneAlias {
  std::string_view zone;
  std::array<std::string_view, 2> names;
};
constexpr std::array zone_aliases{
    ZoneAlias{"America/Argentina/Buenos_Aires", {"arst", "art"}},
    ZoneAlias{"America/Asuncion", {"pyt"}},
    ZoneAlias{"America/Caracas", {"vet"}},
    ZoneAlias{"America/Guyana", {"gyt"}},
    ZoneAlias{"America/Santiago", {"clt"}},
    ZoneAlias{"Antarctica/Davis", {"davt"}},
    ZoneAlias{"Antarctica/Mawson", {"mawt"}},
    ZoneAlias{"Asia/Anadyr", {"anast", "anat"}},
    ZoneAlias{"Asia/Ashgabat", {"tmt"}},
    ZoneAlias{"Asia/Baku", {"azst", "azt"}},
    ZoneAlias{"Asia/Bishkek", {"kgt"}},
    ZoneAlias{"Asia/Colombo", {"lkt"}},
    ZoneAlias{"Asia/Irkutsk", {"irkst", "irkt"}},
    ZoneAlias{"Asia/Kamchatka", {"petst", "pett"}},
    ZoneAlias{"Asia/Krasnoyarsk", {"krast", "krat"}},
    ZoneAlias{"Asia/Magadan", {"magst", "magt"}},
    ZoneAlias{"Asia/Novosibirsk", {"novst", "novt"}},
    ZoneAlias{"Asia/Omsk", {"omsst", "omst"}},
    ZoneAlias{"Asia/Singapore", {"sgt"}},
    ZoneAlias{"Asia/Tbilisi", {"gest", "get"}},
    ZoneAlias{"Asia/Ulaanbaatar", {"ulat"}},
    ZoneAlias{"Asia/Vladivostok", {"vlast", "vlat"}},
    ZoneAlias{"Asia/Yakutsk", {"yakst", "yakt"}},
    ZoneAlias{"Asia/Yekaterinburg", {"yekt"}},
    ZoneAlias{"Asia/Yerevan", {"amst"}},
    ZoneAlias{"Atlantic/Stanley", {"fkst", "fkt"}},
    ZoneAlias{"Australia/Lord_Howe", {"lhdt"}},
    ZoneAlias{"Europe/Moscow", {"msk"}},
    ZoneAlias{"Europe/Volgograd", {"volt"}},
    ZoneAlias{"Indian/Chagos", {"iot"}},
    ZoneAlias{"Pacific/Easter", {"easst", "east"}},
    ZoneAlias{"Pacific/Fakaofo", {"tkt"}},
    ZoneAlias{"Pacific/Kiritimati", {"lint"}},
    ZoneAlias{"Pacific/Kosrae", {"kost"}},
    ZoneAlias{"Pacific/Niue", {"nut"}},
    ZoneAlias{"Pacific/Rarotonga", {"ckt"}},
};

absl::Time absolute_time(int64_t moment) { return absl::FromUnixSeconds(floor_seconds(moment) + year_2000); }

/// The offset when the zone had this abbreviation last, else when it will have it; if never, that at `start`.
int32_t offset_when_called(const absl::TimeZone& zone, std::string_view abbreviation, absl::Time start) {
  for (const bool back : {true, false}) {
    absl::TimeZone::CivilTransition change;
    for (absl::Time time = start;; time = zone.At(change.to).trans - absl::Seconds(back ? 1 : 0)) {
      if (const auto there = zone.At(time); abbreviation == there.zone_abbr) return there.offset;
      if (!(back ? zone.PrevTransition(time + absl::Seconds(1), &change) : zone.NextTransition(time, &change))) break;
    }
  }
  return zone.At(start).offset;
}

/// Reads POSIX's TZ: name offset [name [offset] [,change,change]].
class ZoneRuleReader {
 public:
  explicit ZoneRuleReader(std::string_view text) : rest_{text} {}

  std::optional<ZoneRule> read() {
    ZoneRule out{.text = std::string{rest_}};
    out.name = name();
    out.offset = -clock();
    if (!rest_.empty()) {
      out.summer_name = name();
      out.summer_offset = rest_.empty() || rest_.starts_with(',') ? out.offset + 3600 : -clock();
      if (rest_.empty()) rest_ = ",M3.2.0,M11.1.0";
      for (ZoneRule::Change& one : out.changes) one = change();
      require(!out.summer_name.empty());
    }
    return sound_ && rest_.empty() ? std::optional{std::move(out)} : std::nullopt;
  }

 private:
  void require(bool holds) { sound_ = sound_ && holds; }
  int32_t number(int32_t least, int32_t most, std::string_view mark = "") {
    require(take_prefix(rest_, mark));
    const int32_t value = number_in<int32_t>(take_while(rest_, sql::is_digit)).value_or(-1);
    require(value >= least && value <= most);
    return sound_ ? value : least;
  }
  std::string_view name() {
    if (!take_prefix(rest_, "<")) return take_while(rest_, [](char c) { return !std::string_view{"0123456789,+-"}.contains(c); });
    const std::string_view quoted = take_while(rest_, [](char c) { return c != '>'; });
    return require(take_prefix(rest_, ">")), quoted;
  }
  int32_t clock() {
    const bool minus = rest_.starts_with('-');
    take_one_of(rest_, "+-");
    int32_t sum = number(0, 167) * 3600;
    if (take_prefix(rest_, ":")) sum += number(0, 59) * 60;
    if (take_prefix(rest_, ":")) sum += number(0, 60);
    return minus ? -sum : sum;
  }
  ZoneRule::Change change() {
    ZoneRule::Change out;
    if (rest_.starts_with(",M")) {
      out = {.month = number(1, 12, ",M"), .week = number(1, 5, "."), .day = number(0, 6, ".")};
    } else if (rest_.starts_with(",J")) {  // which never counts February 29
      const CalendarDay date = CalendarDay::at(new_year(2001) + number(1, 365, ",J") - 1);
      out = {.month = date.month, .day = date.day - 1};
    } else {
      out.day = number(0, 365, ",");
    }
    if (take_prefix(rest_, "/")) out.time = clock();
    return out;
  }

  std::string_view rest_;
  bool sound_ = true;
};

/// The moment at which summer time begins, or ends, in a year.
int64_t rule_change(const ZoneRule& rule, int64_t year, bool ends) {
  const ZoneRule::Change& change = rule.changes[ends ? 1 : 0];
  const CalendarDay month{std::min<int64_t>(year, 294'276), change.month};
  const int64_t first = month.number().value_or(0);
  int64_t day = change.day;
  if (change.week > 0) day = (day + 7 - MomentParts{first * day_microseconds}.weekday()) % 7 + (change.week - 1) * 7;
  if (change.week > 0 && day >= month.days_in_month()) day -= 7;
  const int64_t seconds = (first + day) * 86'400 + change.time - (ends ? rule.summer_offset : rule.offset);
  return std::min(seconds, INT64_MAX / second) * second;
}

bool is_summer(const ZoneRule& rule, int64_t moment) {
  if (rule.summer_name.empty()) return false;
  const int64_t year = MomentParts{moment + rule.offset * second}.date.year;
  const int64_t begin = rule_change(rule, year, false), end = rule_change(rule, year, true);
  return begin < end ? moment >= begin && moment < end : moment >= begin || moment < end;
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

std::optional<absl::TimeZone> database_zone(std::string_view name) {
  // Nothing but names below the database's folder.
  const auto belongs = [](char c) { return is_ascii_letter(c) || sql::is_digit(c) || std::string_view{"/_-+"}.contains(c); };
  if (name.empty() || !is_ascii_letter(name.front()) || !std::ranges::all_of(name, belongs) || sql::equal_nocase(name, "localtime"))
    return std::nullopt;
  // A query may ask for each row, and proper_name() reads folders.
  constexpr size_t known_max = 2000;
  thread_local std::map<std::string, std::optional<absl::TimeZone>, std::less<>> known;
  if (const auto found = known.find(name); found != known.end()) return found->second;
  if (known.size() == known_max) known.clear();
  const std::string proper = proper_name(name);
  absl::TimeZone zone;
  const bool loaded = absl::LoadTimeZone(proper.empty() ? std::string{name} : proper, &zone);
  return known[std::string{name}] = loaded ? std::optional{zone} : std::nullopt;
}

}  // namespace

std::optional<Zone> Zone::find(std::string_view name) {
  constexpr size_t name_max = 255;
  if (sql::equal_nocase(name, "utc") || sql::equal_nocase(name, "z")) return Zone{};
  if (sql::equal_nocase(name, "gmt")) return abbreviated(name);
  if (name.size() > name_max) return std::nullopt;
  if (take_prefix(name, "interval ")) {
    const auto interval = interval_of(name);
    if (!interval || interval->months != 0 || interval->days != 0 || interval->microseconds / (7 * day_microseconds) != 0) return std::nullopt;
    return fixed(static_cast<int32_t>(interval->microseconds / second));
  }
  if (const auto zone = database_zone(name)) return Zone{*zone, nullptr};
  auto rule = ZoneRuleReader{absl::AsciiStrToUpper(std::string{name})}.read();
  if (!rule) return std::nullopt;
  return Zone{{}, std::make_shared<const ZoneRule>(*std::move(rule))};
}

std::optional<Zone> Zone::abbreviated(std::string_view name) {
  const std::string lower = sql::to_lower(name), upper = absl::AsciiStrToUpper(lower);
  if (const auto* const found = std::ranges::find(abbreviations, lower, &Abbreviation::name); found != abbreviations.end())
    return Zone{{}, std::make_shared<const ZoneRule>(ZoneRule{.text = upper, .name = upper, .offset = found->minutes * 60})};
  const auto* const alias = std::ranges::find_if(zone_aliases, [&](const ZoneAlias& one) { return std::ranges::count(one.names, lower) > 0; });
  const auto zone = name.empty() || alias == zone_aliases.end() ? std::nullopt : database_zone(alias->zone);
  if (!zone) return std::nullopt;
  return Zone{*zone, std::make_shared<const ZoneRule>(ZoneRule{.text = upper, .name = upper, .follows_zone = true})};
}

Zone Zone::fixed(int32_t offset) {
  const std::string east = offset_text(offset);
  ZoneRule rule{.text = fmt::format("<{}>{}{}", east, offset < 0 ? '+' : '-', east.substr(1)), .name = east, .offset = offset};
  return {{}, std::make_shared<const ZoneRule>(std::move(rule))};
}

std::string Zone::name() const { return rule_ ? rule_->text : zone_.name(); }

int32_t Zone::seconds_ahead(int64_t moment) const {
  if (!rule_) return zone_.At(absolute_time(moment)).offset;
  if (rule_->follows_zone) return offset_when_called(zone_, rule_->name, absolute_time(moment));
  return is_summer(*rule_, moment) ? rule_->summer_offset : rule_->offset;
}

int64_t Zone::to_wall(int64_t moment) const { return moment + seconds_ahead(moment) * second; }

int64_t Zone::to_moment(int64_t wall) const {
  if (rule_ && !rule_->follows_zone) {
    if (rule_->summer_name.empty()) return wall - rule_->offset * second;
    // Where both offsets fit, or none does, the smaller one counts.
    const auto [low, high] = std::minmax(rule_->offset, rule_->summer_offset);
    const auto fits = [&](int32_t ahead) { return seconds_ahead(wall - ahead * second) == ahead; };
    return wall - (fits(high) && !fits(low) ? high : low) * second;
  }
  const int64_t seconds = floor_seconds(wall);
  const auto when = zone_.At(absl::CivilSecond{2000, 1, 1} + seconds);
  const absl::Time found = when.kind == absl::TimeZone::TimeInfo::REPEATED ? when.post : when.pre;
  if (rule_) return wall - offset_when_called(zone_, rule_->name, found) * second;
  return wall + (absl::ToUnixSeconds(found) - year_2000 - seconds) * second;
}

std::optional<int64_t> Zone::next_change(int64_t moment) const {
  if (rule_ && !rule_->summer_name.empty()) {
    const int64_t year = MomentParts{moment}.date.year;
    std::optional<int64_t> next;
    for (int i = 0; i < 6; ++i)
      if (const int64_t one = rule_change(*rule_, year - 1 + i / 2, i % 2 == 1); one > moment) next = std::min(one, next.value_or(one));
    return next;
  }
  absl::TimeZone::CivilTransition change;
  if (!zone_.NextTransition(absolute_time(moment), &change)) return std::nullopt;
  return (absl::ToUnixSeconds(zone_.At(change.to).trans) - year_2000) * second;
}

std::string Zone::offset(int64_t moment) const { return offset_text(seconds_ahead(moment)); }

std::string Zone::time_with_offset(int64_t moment) const { return time_text(clock_at(to_wall(moment))) + offset(moment); }

std::string offset_text(int32_t offset) {
  const int size = std::abs(offset);
  std::string out = fmt::format("{}{:02}", offset < 0 ? '-' : '+', size / 3600);
  if (size % 3600 != 0) out += fmt::format(":{:02}", size / 60 % 60);
  return size % 60 == 0 ? out : out + fmt::format(":{:02}", size % 60);
}

std::string Zone::abbreviation(int64_t moment) const {
  if (!rule_) return zone_.At(absolute_time(moment)).zone_abbr;
  return is_summer(*rule_, moment) ? rule_->summer_name : rule_->name;
}

}  // namespace ddb::pg
