// pg_timezone_names and pg_timezone_abbrevs.
#include <absl/time/time.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <ranges>

#include "pg/catalog/values.hpp"
#include "pg/type/interval.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

struct Abbreviations {
  int minutes;  // ahead of UTC
  std::string_view standard;
  std::string_view summer = {};
};
/// PostgreSQL 15's, of timezone_abbreviations = 'Default', by their offset.
constexpr auto abbreviations = std::to_array<Abbreviations>({
    {-660, "NUT"},
    {-600, "CKT HST TAHT"},
    {-570, "MART"},
    {-540, "AKST GAMT"},
    {-480, "PST", "AKDT"},
    {-420, "MST", "PDT"},
    {-360, "CST GALT", "MDT"},
    {-300, "ACT COT EST PET", "CDT EASST EAST"},
    {-240, "AMT AST BOT GYT VET", "EDT"},
    {-210, "NFT NST"},
    {-180, "ARST ART BRA BRT FKST FKT GFT PMST PYT UYT WGT", "ADT CLST CLT PYST"},
    {-150, "", "NDT"},
    {-120, "FNT", "BRST PMDT UYST WGST"},
    {-60, "AZOT EGT", "FNST"},
    {0, "GMT UCT UT UTC WET Z ZULU", "AZOST EGST"},
    {60, "CET MET MEZ WAT", "BST WETDST"},
    {120, "EET IST SAST", "BDST CEST CETDST MEST MESZ METDST"},
    {180, "EAT FET MSK VOLT", "EEST EETDST IDT"},
    {210, "IRT"},
    {240, "AMST AZST AZT GEST GET MUT RET SCT", "MSD"},
    {270, "AFT"},
    {300, "MAWT MVT PKT TFT TJT TMT UZT YEKT", "MUST"},
    {330, "LKT"},
    {345, "NPT"},
    {360, "ALMT BDT BTT IOT KGT OMSST OMST XJT", "KGST PKST UZST YEKST"},
    {390, "MMT"},
    {420, "CXT DAVT ICT KRAST KRAT NOVST NOVT WAST", "ALMST"},
    {480, "AWST BNT BORT CCT HKT IRKST IRKT MYT PHT SGT ULAT", "WADT"},
    {525, "ACWST"},
    {540, "JAYT JST KST PWT YAKST YAKT", "AWSST ULAST WDT"},
    {570, "ACST CAST"},
    {600, "AEST CHUT DDUT LIGT MPT PGT TRUT VLAST VLAT YAPT", "KDT"},
    {630, "LHST", "ACDT ACSST CADT SADT"},
    {660, "KOST MAGST MAGT PONT VUT", "AEDT AESST LHDT"},
    {720, "ANAST ANAT FJT GILT MHT NZST NZT PETST PETT TVT WAKT WFT"},
    {765, "CHAST"},
    {780, "TKT TOT", "FJST NZDT"},
    {825, "", "CHADT"},
    {840, "LINT"},
});

std::string offset_text(int64_t seconds) { return interval_text({.months = 0, .days = 0, .microseconds = seconds * 1'000'000}); }

void pg_timezone_abbrevs(Rows& out, const Schema&) {
  std::map<std::string, std::pair<int, bool>> by_name;
  for (const auto& [minutes, standard, summer] : abbreviations)
    for (const bool is_summer : {false, true})
      for (const auto name : std::views::split(is_summer ? summer : standard, ' '))
        by_name[{name.begin(), name.end()}] = {minutes, is_summer};
  for (const auto& [name, clock] : by_name) out.add({name, offset_text(int64_t{clock.first} * 60), clock.second});
}

/// What the system's database of time zones has; its folder holds lists and notes, too.
std::vector<std::string> zone_names() {
  constexpr std::string_view magic = "TZif";
  const char* const given = std::getenv("TZDIR");
  const std::filesystem::path folder = given == nullptr ? "/usr/share/zoneinfo" : given;
  std::vector<std::string> out;
  std::error_code failed;
  for (auto at = std::filesystem::recursive_directory_iterator{folder, failed}; !failed && at != end(at); at.increment(failed)) {
    const std::string name = at->path().lexically_relative(folder).string();
    if (name == "right") at.disable_recursion_pending();  // the same with leap seconds, which PostgreSQL leaves out
    if (name == "posixrules" || !at->is_regular_file(failed)) continue;
    std::string begin(magic.size(), '\0');
    std::ifstream{at->path(), std::ios::binary}.read(begin.data(), static_cast<std::streamsize>(begin.size()));
    if (begin == magic) out.push_back(name);
  }
  std::ranges::sort(out);
  return out;
}

void pg_timezone_names(Rows& out, const Schema&) {
  static const std::vector<std::string> names = zone_names();
  const absl::Time now = absl::FromUnixMicros(out.environment.unix_microseconds());
  for (const std::string& name : names) {
    absl::TimeZone zone;
    if (!absl::LoadTimeZone(name, &zone)) continue;
    const auto clock = zone.At(now);
    out.add({name, clock.zone_abbr, offset_text(clock.offset), clock.is_dst});
  }
}

}  // namespace

const Catalogs zone_views{
    {"pg_timezone_names", pg_timezone_names, Catalog::per_statement},
    {"pg_timezone_abbrevs", pg_timezone_abbrevs},
};

}  // namespace ddb::pg
