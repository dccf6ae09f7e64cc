// Makes the grammars of libpg_query 16 and 17 read a statement as that of 15 does. Gateways built on different systems share views and
// functions, and a name such as json_array or system_user must stay a name.
//
// One letter of each newer keyword or number is replaced with a mask: a byte that UTF-8 never has, and that the grammar takes for a letter.
#pragma once

#include <string>
#include <string_view>

namespace ddb::pg {

/// Masks the keywords and the spellings of numbers (0x1f, 1_000) that are new since PostgreSQL 15. Offsets stay. Returns whether there were any.
bool mask_newer_tokens(std::string& statement);

/// Puts the letters back, in lower case, into a NUL-terminated tree or message of the library.
void unmask(char* text);

/// PostgreSQL 15's value of the member `strategy`: "LIST" for "PARTITION_STRATEGY_LIST".
std::string_view partition_strategy(std::string_view value);

}  // namespace ddb::pg
