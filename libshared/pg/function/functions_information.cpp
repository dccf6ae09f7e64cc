// Sizes in words, the numbers of encodings, and what the client is doing.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/text.hpp"
#include "pg/function/call.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/encoding.hpp"
#include "pg/type/scan.hpp"

namespace ddb::pg {

namespace {

constexpr std::array<std::string_view, 6> size_units{"bytes", "kB", "MB", "GB", "TB", "PB"};

Decimal bytes_per_unit(size_t unit) { return Decimal{int64_t{1} << (10 * unit)}; }

/// In the smallest unit that leaves less than 10240.
std::string size_in_words(std::string_view digits) {
  const auto bytes = Decimal::of(digits);
  if (!bytes) return fmt::format("{} {}", digits, size_units.back());
  Decimal amount = *bytes;
  size_t unit = 0;
  while (unit + 1 < size_units.size() && amount.absolute() >= Decimal{10'240})
    amount = bytes->divided_by(bytes_per_unit(++unit), 0);
  return fmt::format("{} {}", amount.text(), size_units.at(unit));
}

SqlResult<int64_t> size_of_words(std::string_view words) {
  const size_t end = words.find_last_of("0123456789.") + 1;
  const auto amount = Decimal::of(trimmed(words.substr(0, end)));
  const std::string_view name = trimmed(words.substr(end));
  for (size_t unit = 0; amount && unit < size_units.size(); ++unit)
    if (name.empty() || sql::equal_nocase(name, size_units.at(unit)))
      return or_refusal(amount->times(bytes_per_unit(unit)).rounded(0).integer(), "22003", "bigint out of range");
  return refuse("22023", fmt::format("invalid size: \"{}\"", words),
                fmt::format("write a number and one of {}", fmt::join(size_units, ", ")));
}

constexpr auto numbered_encodings = std::to_array<std::string_view>(
    {"SQL_ASCII",  "EUC_JP",     "EUC_CN",  "EUC_KR",  "EUC_TW",  "EUC_JIS_2004",  "UTF8",    "MULE_INTERNAL", "LATIN1",
     "LATIN2",     "LATIN3",     "LATIN4",  "LATIN5",  "LATIN6",  "LATIN7",        "LATIN8",  "LATIN9",        "LATIN10",
     "WIN1256",    "WIN1258",    "WIN866",  "WIN874",  "KOI8R",   "WIN1251",       "WIN1252", "ISO_8859_5",    "ISO_8859_6",
     "ISO_8859_7", "ISO_8859_8", "WIN1250", "WIN1253", "WIN1254", "WIN1255",       "WIN1257", "KOI8U",         "SJIS",
     "BIG5",       "GBK",        "UHC",     "GB18030", "JOHAB",   "SHIFT_JIS_2004"});

std::string_view encoding_of_number(size_t number) {
  return number < numbered_encodings.size() ? numbered_encodings.at(number) : "";
}

int64_t number_of_encoding(std::string_view name) {
  const auto place = [](std::string_view wanted) {
    const auto* const found =
        std::ranges::find_if(numbered_encodings, [&](std::string_view one) { return sql::equal_nocase(one, wanted); });
    return found == numbered_encodings.end() ? -1 : found - numbered_encodings.begin();
  };
  const auto known = place(name) < 0 ? Encoding::named(name) : std::nullopt;
  return place(known ? known->name() : name);
}

void running_query(const Call& call) {
  if (call.environment().query) call.give(call.environment().query());
}

Array heard_channels(const Call& call) {
  const auto all = call.environment().channels ? call.environment().channels() : std::vector<std::string>{};
  return {all.begin(), all.end()};
}

}  // namespace

constinit const FunctionList information_functions{
    Function{"current_query", entry<running_query>}.needing(Needs::session),
    Function{"pg_listening_channels", entry<heard_channels>}.needing(Needs::session),
    Function{"pg_size_pretty", strict<size_in_words>},
    Function{"pg_size_bytes", strict<size_of_words>},
    Function{"pg_encoding_to_char", strict<encoding_of_number>},
    Function{"pg_char_to_encoding", strict<number_of_encoding>},
};

}  // namespace ddb::pg
