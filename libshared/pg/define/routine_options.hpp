// The options of CREATE and ALTER FUNCTION, as parts of their text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/tree.hpp"

namespace ddb::pg {

struct RoutineOption {
  std::string name;  // the grammar's, such as "volatility"; "set search_path" for a setting, and "set " for RESET ALL
  std::string text;  // empty for RESET
  size_t offset = 0;
};

/// Of a list of DefElem.
std::vector<RoutineOption> routine_options(const Node& list, std::string_view statement);
/// Where the options end that go on at `offset`.
size_t options_end(std::string_view statement, size_t offset);

}  // namespace ddb::pg
