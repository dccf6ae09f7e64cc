// The words of any SQL text that could be names, for callers that may get too many but must miss none.
#pragma once

#include <functional>
#include <string_view>

namespace ddb::sql {

/// Visits each token that could name a table, without its quotes. SQLite also takes a string for that.
void for_each_name(std::string_view sql, const std::function<void(std::string_view)>& visit);

/// False if the text cannot have the name, in any case or quotes. It is cheap, and only saves parsing: true proves nothing.
bool may_name(std::string_view sql, std::string_view name);

}  // namespace ddb::sql
