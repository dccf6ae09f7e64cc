#include "pg/type/collation.hpp"

#include <unicode/ucol.h>
#include <unicode/uloc.h>

#include <algorithm>
#include <array>

#include "sql/parse/lexer.hpp"
#include "sql/tsearch/on_demand.hpp"

namespace ddb::pg {

std::string language_collation(std::string_view name) {
  std::string out = sql::to_lower(name);
  if (!out.ends_with(language_suffix)) return {};
  const size_t end = out.size() - language_suffix.size();
  bool extends = false;  // behind -u-, as in de-u-co-phonebk
  for (size_t first = std::min(out.find('-'), end) + 1; first < end;) {
    const size_t behind = std::min(out.find('-', first), end);
    const auto raise = [&](size_t letters) {
      for (size_t i = first; i < first + letters; ++i)
        if (out[i] >= 'a' && out[i] <= 'z') out[i] = static_cast<char>(out[i] - 'a' + 'A');
    };
    extends = extends || behind == first + 1;
    if (!extends && behind == first + 2) raise(2);  // a country
    if (!extends && behind == first + 4) raise(1);  // a script
    first = behind + 1;
  }
  return out;
}

const std::vector<std::string>& language_collations() try {
  static const std::vector<std::string> all = [] {
    std::vector<std::string> out{"und-x-icu"};
    for (int32_t i = 0; i < DDB_ICU(uloc_countAvailable)(); ++i) {
      std::array<char, ULOC_FULLNAME_CAPACITY> tag{};
      UErrorCode status = U_ZERO_ERROR;
      const int32_t size =
          DDB_ICU(uloc_toLanguageTag)(DDB_ICU(uloc_getAvailable)(i), tag.data(), static_cast<int32_t>(tag.size()), 0, &status);
      if (U_SUCCESS(status)) out.push_back(std::string{tag.data(), static_cast<size_t>(size)} + std::string{language_suffix});
    }
    return out;
  }();
  return all;
} catch (const sql::MissingLibrary&) {
  static const std::vector<std::string> none;
  return none;
}

void LanguageOrder::Close::operator()(UCollator* order) const { DDB_ICU(ucol_close)(order); }

std::unique_ptr<LanguageOrder> LanguageOrder::open(std::string_view name) {
  if (!name.ends_with(language_suffix)) return nullptr;
  const std::string language{name.substr(0, name.size() - language_suffix.size())};
  std::array<char, ULOC_FULLNAME_CAPACITY> locale{};
  UErrorCode status = U_ZERO_ERROR;
  int32_t read = 0;
  DDB_ICU(uloc_forLanguageTag)(language.c_str(), locale.data(), static_cast<int32_t>(locale.size()), &read, &status);
  if (U_FAILURE(status) || read != static_cast<int32_t>(language.size())) return nullptr;
  UCollator* const order = DDB_ICU(ucol_open)(language == "und" ? "" : locale.data(), &status);
  if (U_FAILURE(status)) return nullptr;
  auto out = std::make_unique<LanguageOrder>();
  out->order_.reset(order);
  const bool known = language == "und" || status != U_USING_DEFAULT_WARNING;
  return known || std::ranges::count(language_collations(), name) > 0 ? std::move(out) : nullptr;
}

std::strong_ordering LanguageOrder::compare(std::string_view a, std::string_view b) const {
  UErrorCode status = U_ZERO_ERROR;
  const UCollationResult order = DDB_ICU(ucol_strcollUTF8)(order_.get(), a.data(), static_cast<int32_t>(a.size()), b.data(),
                                                           static_cast<int32_t>(b.size()), &status);
  if (order == UCOL_EQUAL || U_FAILURE(status)) return a <=> b;
  return order == UCOL_LESS ? std::strong_ordering::less : std::strong_ordering::greater;
}

}  // namespace ddb::pg
