#include "sql/access/password.hpp"

#include <md5.h>
#include <unicode/usprep.h>
#include <unicode/ustring.h>

#include <algorithm>
#include <memory>

#include "sql/access/scram.hpp"
#include "sql/tsearch/on_demand.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view md5_prefix = "md5";
constexpr size_t md5_digits = 32;

std::string md5_of(std::string text) {
  char digits[MD5_DIGEST_STRING_LENGTH];
  return ::MD5Data(reinterpret_cast<const uint8_t*>(text.data()), text.size(), digits);
}

}  // namespace

std::string prepared(std::string_view password) {
  std::string as_it_is{password};
  if (std::ranges::all_of(password, [](char c) { return (c & 0x80) == 0; })) return as_it_is;
  UErrorCode error = U_ZERO_ERROR;
  const std::unique_ptr<UStringPrepProfile, decltype(&usprep_close)> profile{
      DDB_ICU(usprep_openByType)(USPREP_RFC4013_SASLPREP, &error), DDB_ICU(usprep_close)};
  // No character becomes longer than 18 others by its normal form.
  std::u16string wide(password.size(), u'\0'), out(18 * password.size(), u'\0');
  int32_t size = 0;
  const auto widen = DDB_ICU(u_strFromUTF8);
  widen(wide.data(), static_cast<int32_t>(wide.size()), &size, password.data(), static_cast<int32_t>(password.size()), &error);
  size = DDB_ICU(usprep_prepare)(profile.get(), wide.data(), size, out.data(), static_cast<int32_t>(out.size()), USPREP_DEFAULT,
                                 nullptr, &error);
  if (U_FAILURE(error) || size == 0) return as_it_is;
  std::string text(3 * static_cast<size_t>(size), '\0');
  int32_t bytes = 0;
  DDB_ICU(u_strToUTF8)(text.data(), static_cast<int32_t>(text.size()), &bytes, out.data(), size, &error);
  if (U_FAILURE(error)) return as_it_is;
  text.resize(static_cast<size_t>(bytes));
  return text;
}

bool is_md5_verifier(std::string_view text) {
  const auto is_digit = [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); };
  return text.size() == md5_prefix.size() + md5_digits && text.starts_with(md5_prefix) &&
         std::ranges::all_of(text.substr(md5_prefix.size()), is_digit);
}

std::string md5_verifier(std::string_view password, std::string_view role) {
  return std::string{md5_prefix} + md5_of(std::string{password}.append(role));
}

std::string md5_proof(std::string_view verifier, BytesView drawn) {
  return std::string{md5_prefix} + md5_of(std::string{verifier.substr(md5_prefix.size())}.append(drawn));
}

std::string kept_of(std::string_view said, BytesView salt) {
  if (is_md5_verifier(said) || parse_verifier(said)) return std::string{said};
  return to_text(verifier_of(prepared(said), salt));
}

}  // namespace ddb::sql
