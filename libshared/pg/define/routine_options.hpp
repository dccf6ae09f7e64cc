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

/// Of a CreateFunctionStmt or AlterFunctionStmt.
std::vector<RoutineOption> routine_options(const Node& root, std::string_view statement);
/// Where they end, or would stand.
size_t options_end(const Node& root, std::string_view statement);

}  // namespace ddb::pg
