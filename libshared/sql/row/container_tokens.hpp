// The tokens of jsonb values and of PostgreSQL's arrays, for gin indexes. A value has all tokens of any value that it contains.
// Different values may share tokens, so a query checks each row that the index finds.
//
// A token is a CRC32C in 8 hexadecimal digits, so that long values fit a key. Tokens are on disk: never change them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ddb::sql {

struct JsonTokens {
  std::vector<std::string> values;  // for each scalar, with the keys that lead to it; positions in arrays do not count
  std::vector<std::string> keys;    // element_tokens() of what the operator ? finds: keys and strings at the top level
};

/// Text that is not JSON has no tokens.
JsonTokens json_tokens(std::string_view json);

/// One token or more for each element of all dimensions. An element's tokens do not depend on how it is quoted or escaped. An
/// empty array, and text without braces, have blank_token().
std::vector<std::string> array_tokens(std::string_view array);
/// Also of NULL, and of an element that has nothing but white space, quotes, braces and backslashes.
std::string blank_token();

/// The tokens that an array would have for this element.
std::vector<std::string> element_tokens(std::string_view element);

}  // namespace ddb::sql
