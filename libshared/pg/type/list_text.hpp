// Builds a list as text.
#pragma once

#include <string>
#include <string_view>

namespace ddb::pg {

inline void append(std::string& list, std::string_view item, std::string_view separator = ", ") {
  if (!list.empty()) list += separator;
  list += item;
}

}  // namespace ddb::pg
