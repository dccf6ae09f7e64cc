#include "pg/define/locales.hpp"

#include <fmt/format.h>

#include "pg/define/refusals.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/language_order.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::define {

namespace {

[[noreturn]] void stop_without_locale(std::string_view name) {
  stop("22023", fmt::format("could not create locale \"{}\"", name));
}

sql::CollationDescriptor described_locale(const LocaleOptions& options) {
  const bool is_libc = options.provider != "icu";
  if (is_libc && !options.provider.empty() && options.provider != "libc")
    stop("42P17", "unrecognized collation provider: " + options.provider);
  if (is_libc && !options.is_deterministic) stop("0A000", "nondeterministic collations not supported with this provider");
  if (!is_libc && !options.icu_locale) stop("42P17", "parameter \"locale\" must be specified");
  const std::string& locale = is_libc ? options.lc_collate : *options.icu_locale;
  std::string tag = is_libc ? tag_of_libc_locale(locale) : LanguageOrder::tag_of(locale.substr(0, locale.find('.')));
  if (is_libc && tag.empty()) tag = "und";
  const sql::LanguageName language{tag, is_libc, is_libc && has_ascii_case(options.lc_ctype), !options.is_deterministic};
  std::string order = language_collation(language.text());
  // SQLite would store integers in a column whose type has these three letters.
  if (!LanguageOrder::open(order) || sql::to_lower(order).contains("int")) stop_without_locale(locale);
  return {std::move(order), options.lc_collate, options.lc_ctype, is_libc ? "" : locale};
}

}  // namespace

sql::CollationDescriptor collation_from(const LocaleOptions& options) {
  if (options.provider == "icu") return described_locale({"icu", "", "", options.icu_locale, options.is_deterministic});
  for (const std::string* const locale : {&options.lc_collate, &options.lc_ctype}) {
    if (locale->empty())
      stop("42P17", fmt::format("parameter \"{}\" must be specified", locale == &options.lc_ctype ? "lc_ctype" : "lc_collate"));
    if (tag_of_libc_locale(*locale).empty()) stop_without_locale(*locale);
  }
  return described_locale(options);
}

std::optional<sql::CollationDescriptor> database_locale_from(LocaleOptions options) {
  if (!options.is_deterministic) stop("0A000", "the collation of a database cannot be nondeterministic");
  bool is_plain = options.provider != "icu";
  for (std::string* const locale : {&options.lc_collate, &options.lc_ctype}) {
    if (locale->empty()) *locale = plain_locale;
    is_plain = is_plain && locale->starts_with("C.");
  }
  if (is_plain || options.provider == "builtin") return std::nullopt;  // which later versions have, with the order of bytes
  return described_locale(options);
}

}  // namespace ddb::pg::define
