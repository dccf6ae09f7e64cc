// standard_conforming_strings = off, as clients made for PostgreSQL before 9.1 have it: 'a\nb' is E'a\nb'.
#pragma once

#include <string>
#include <string_view>

namespace ddb::pg {

/// The statements with an E before each literal that has a backslash.
std::string with_escapes(std::string_view text);

}  // namespace ddb::pg
