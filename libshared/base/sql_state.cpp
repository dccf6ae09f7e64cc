#include "base/sql_state.hpp"

#include <algorithm>

namespace ddb {

SqlState SqlState::parse(std::string_view text, SqlState fallback) {
  const auto is_allowed = [](char c) { return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z'); };
  if (text.size() != size || !std::ranges::all_of(text, is_allowed)) return fallback;
  SqlState state;
  text.copy(state.code_, size);
  return state;
}

}  // namespace ddb
