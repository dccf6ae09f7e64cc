// Table functions whose names say their columns: there is one for every list of names (unnest.hpp, lateral.hpp).
#pragma once

#include <set>
#include <string>
#include <string_view>

struct sqlite3;

namespace ddb::pg {

/// Gives a connection those that a text calls.
class TableFunctions {
 public:
  explicit TableFunctions(sqlite3* db) : db_{db} {}
  static bool any_in(std::string_view sql);
  /// False: there are too many.
  bool add_for(std::string_view sql);

 private:
  static constexpr size_t functions_max = 10'000;
  sqlite3* db_;
  std::set<std::string, std::less<>> known_;
};

}  // namespace ddb::pg
