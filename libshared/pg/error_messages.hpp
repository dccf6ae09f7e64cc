// Translates SQLite's error messages into PostgreSQL's, which programs and people search for.
#pragma once

#include <string>
#include <string_view>

namespace ddb::pg {

/// relation "t" does not exist, of "no such table: t". What has no other words stays. `rest`: the client's text from where the error is,
/// if that is known: its words are told as he wrote them.
std::string worded(std::string message, std::string_view rest);

}  // namespace ddb::pg
