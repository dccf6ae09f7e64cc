// Words that are too common to be searched for.
#pragma once

#include <string_view>

namespace ddb::sql::tsearch {

/// `language`: "french"; some have none. `word`: in lower case. Any thread.
bool is_stop_word(std::string_view language, std::string_view word);

}  // namespace ddb::sql::tsearch
