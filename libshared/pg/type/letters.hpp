// The case of letters, as the locale C.UTF-8 has it, which is what clients are told. Where that is not installed, ICU tells the same; if neither is,
// all but lower_letters() throw a sql::MissingLibrary for characters beyond ASCII. Any thread.
#pragma once

#include <string>
#include <string_view>

namespace ddb::pg {

std::string lower_letters(std::string_view text);
std::string upper_letters(std::string_view text);
/// The first letter of each word in upper case, and the others in lower case.
std::string capital_letters(std::string_view text);

/// Latin and Greek letters without their accents, and ligatures and signs in ASCII: Æ is AE, and © is (C). It needs ICU.
std::string without_accents(std::string_view text);

}  // namespace ddb::pg
