// Orders of languages, which ICU knows, by PostgreSQL's names for them: "sv-x-icu", "de-AT-x-icu". Equal is what has the same bytes, as in
// PostgreSQL, so keys and indexes need none of this.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct UCollator;

namespace ddb::pg {

constexpr std::string_view language_suffix = "-x-icu";

/// "EN-us-x-icu" is "en-US-x-icu". Empty: it is no such name.
std::string language_collation(std::string_view name);
/// True for the collations in which only the letters of ASCII have a case.
constexpr bool has_ascii_case(std::string_view name) { return name == "C" || name == "POSIX" || name == "ucs_basic"; }
/// All that there are, in an order that stays.
const std::vector<std::string>& language_collations();

/// Not thread-safe.
class LanguageOrder {
 public:
  /// Of a name that language_collation() has given. nullptr: ICU has no such language.
  static std::unique_ptr<LanguageOrder> open(std::string_view name);
  std::strong_ordering compare(std::string_view a, std::string_view b) const;

 private:
  struct Close {
    void operator()(UCollator* order) const;
  };
  std::unique_ptr<UCollator, Close> order_;
};

}  // namespace ddb::pg
