// Translates SQLite's error messages into PostgreSQL's, which programs and people search for.
#pragma once

#include <string>
#include <string_view>

namespace ddb::pg {

/// For example, "no such table: t" becomes: relation "t" does not exist. Unknown messages are unchanged. `rest` is the client's
/// text from the error's position on, if known; it supplies the original spelling of names.
std::string worded(std::string message, std::string_view rest);

}  // namespace ddb::pg
