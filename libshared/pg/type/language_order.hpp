// Sorts texts and maps their case as a language does, by ICU.
//
// A key is ICU's sort key, a zero, and then the text, so only the same bytes are equal. A loose order has only the sort key.
// The C library's locales are computed by ICU too: they ignore punctuation and symbols until all else is equal. Keys are a stored format.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "sql/parse/type_orders.hpp"

struct UCollator;

namespace ddb::pg {

enum class LetterCase : uint8_t { lower, upper, capitals };

/// Thread-safe. Without ICU, all calls that need it throw a sql::MissingLibrary.
class LanguageOrder {
 public:
  /// Takes a sql::LanguageName. nullptr: it is none, or ICU refuses its tag. An unknown language has the root order.
  static std::unique_ptr<LanguageOrder> open(std::string_view name);
  /// The tag for one of ICU's locales, such as de_AT or @colStrength=secondary; empty: it is malformed.
  static std::string tag_of(const std::string& locale);

  bool is_tailored() const { return is_tailored_; }
  std::strong_ordering compare(std::string_view a, std::string_view b) const;
  Bytes key(std::string_view text) const;
  /// A loose order has lost the text, and returns the key's digits.
  static std::string text(BytesView key);

 private:
  struct Close {
    void operator()(UCollator* order) const;
  };
  std::strong_ordering compare_as_given(std::string_view a, std::string_view b) const;

  std::unique_ptr<UCollator, Close> order_;  // nullptr: by bytes
  bool is_libc_ = false;
  bool is_loose_ = false;
  bool folds_case_ = false;
  bool is_tailored_ = false;
};

/// False if the functions of letters.hpp give the same.
bool has_own_case(const sql::LanguageName& language);
std::string in_case(std::string_view text, LetterCase wanted, const sql::LanguageName& language);

}  // namespace ddb::pg
