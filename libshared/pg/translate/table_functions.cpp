#include "pg/translate/table_functions.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>

#include "pg/query/lateral.hpp"
#include "pg/query/unnest.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

bool TableFunctions::any_in(std::string_view sql) { return sql.contains(unnest_prefix) || sql.contains(lateral_prefix); }

bool TableFunctions::add_for(std::string_view sql) {
  const std::array kinds{std::pair{unnest_prefix, &unnest_module()}, std::pair{lateral_prefix, &lateral_module()}};
  for (const auto& [prefix, module] : kinds) {
    for (size_t at = sql.find(prefix); at != sql.npos; at = sql.find(prefix, at + 1)) {
      size_t end = at + 1;
      while (end < sql.size() && (sql[end] != '"' || sql.substr(end, 2) == "\"\"")) end += sql[end] == '"' ? 2 : 1;
      const std::string name = sql::unquote(sql.substr(at, std::min(end + 1, sql.size()) - at));
      if (known_.contains(name)) continue;
      if (known_.size() >= functions_max) return false;
      if (sqlite3_create_module_v2(db_, name.c_str(), module, nullptr, nullptr) != SQLITE_OK) return false;
      known_.insert(name);
    }
  }
  return true;
}

}  // namespace ddb::pg
