// Makes the grammars of libpg_query 16 and 17 read a statement as that of 15 does. Gateways built on different systems share views and
// functions, and a name such as json_array or system_user must stay a name.
//
// Before the grammar, one letter of each newer keyword or number is replaced with a mask: a byte that UTF-8 never has, and that the grammar
// takes for a letter. Behind it, members get the names and values of 15, and newer clauses are refused unless they need no code of their own.
#pragma once

#include <string>
#include <string_view>

namespace ddb::pg {

class Node;

/// Masks the keywords and the spellings of numbers (0x1f, 1_000) that are new since PostgreSQL 15, and respells what only its scanner reads
/// in another way. Offsets stay. Returns whether there are masks.
bool mask_newer_tokens(std::string& statement);

/// Puts the letters back, in lower case, into a NUL-terminated tree or message of the library.
void unmask(char* text);

/// Gives a member the name and the value that it has in PostgreSQL 15. Returns false if that would leave the member out.
bool as_older_member(std::string_view& member, std::string_view& value);

/// The name of the clause, if this node has one that PostgreSQL 15 lacks and that a reader would misread or ignore; otherwise empty.
std::string_view newer_clause(const Node& node);

}  // namespace ddb::pg
