// What the extension unaccent does, by ICU's data, from which PostgreSQL's rules are made.
#pragma once

#include <string>
#include <string_view>

namespace ddb::pg {

/// Latin and Greek letters without their accents, and ligatures and signs in ASCII: Æ is AE, and © is (C). Any thread.
std::string without_accents(std::string_view text);

}  // namespace ddb::pg
