#include "sql/row/year_rank.hpp"

#include <algorithm>

namespace ddb::sql {

std::string_view without_rank(std::string_view stored) {
  if (!stored.starts_with('/') && !stored.starts_with('>')) return stored;
  return stored.substr(std::min(stored.find_first_not_of(rank_marks), stored.size()));
}

std::string with_rank(std::string_view shown) {
  const size_t digits = shown.find_first_not_of("0123456789");
  std::string rank;
  if (digits == 4 && shown.ends_with(" BC")) {
    rank = "/";
    for (const char digit : shown.substr(0, digits)) rank += rank_marks[static_cast<size_t>('9' - digit)];
  } else if (digits > 4 && digits != shown.npos && shown[digits] == '-') {
    rank.assign(digits - 4, '>');
  }
  return rank += shown;
}

}  // namespace ddb::sql
