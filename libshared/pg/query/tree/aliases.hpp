// The aliases of a statement's sources. All differ, so a column cannot be mistaken for another wherever a rewrite moves it.
#pragma once

#include <fmt/format.h>

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "pg/query/tree/value.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

class Aliases {
 public:
  /// Each alias begins with `prefix`.
  explicit Aliases(std::string_view prefix) : prefix_{prefix} {}
  /// Returns the name, with a number behind it if it is taken.
  SourceId add(std::string_view wanted) {
    const size_t count = ++uses_[sql::to_lower(wanted)];
    return count == 1 ? prefix_ + std::string{wanted} : add(fmt::format("{}_{}", wanted, count));
  }

 private:
  std::string prefix_;
  std::map<std::string, size_t> uses_;  // by the name in lower case
};

}  // namespace ddb::pg::queries
