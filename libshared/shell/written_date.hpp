// Recognizes the formats of dates and times in imported files.
#pragma once

#include <string_view>

namespace ddb::shell {

/// Whether date functions read it as it is meant: ISO 8601 as SQLite takes it, with a day that exists; a Julian day; or what
/// PostgreSQL's clients store. Not so 01/02/2024, 2024-1-2, 20240102, a spreadsheet's 45293, and seconds since 1970.
bool is_plain_date_or_time(std::string_view text);

}  // namespace ddb::shell
