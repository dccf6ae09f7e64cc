// Finds the names in CREATE FUNCTION and CREATE TRIGGER, to which the grammar's tree gives no offsets.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "pg/translate/routine.hpp"

namespace ddb::pg {

/// The offset of the word behind CREATE [OR REPLACE].
size_t behind_create(std::string_view definition);

/// Offsets in a CREATE TRIGGER of PostgreSQL's.
struct TriggerNames {
  size_t table = 0;
  size_t function = 0;
  std::vector<std::pair<std::string, size_t>> columns = {};  // of UPDATE OF

  static TriggerNames of(std::string_view definition);
};

/// A CREATE TRIGGER of either dialect with another name.
std::string with_trigger_name(std::string definition, std::string_view name);
/// The CREATE TRIGGER with the present names of its table and columns, which SQLite renames only outside of that text.
std::string present_definition(const TriggerCommand& command, const std::string& table, const sql::Schema& schema);

}  // namespace ddb::pg
