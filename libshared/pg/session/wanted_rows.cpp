#include "pg/session/wanted_rows.hpp"

#include <sqlite3.h>

#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

Result<void> WantedRows::add_to(sqlite3* db) {
  const auto record = [](sqlite3_context* context, int count, sqlite3_value** values) {
    constexpr size_t keys_max = 100'000;
    std::vector<Key>& keys = static_cast<WantedRows*>(sqlite3_user_data(context))->keys_;
    if (keys.size() == keys_max)
      return sql::set_error(context, {SqlState::program_limit_exceeded, "a subquery locks too many rows; add a LIMIT"});
    Key& key = keys.emplace_back();
    for (int i = 0; i < count; ++i) key.push_back(codec::to_owned(sql::view_of(values[i])));
    sqlite3_result_int(context, 1);
  };
  if (sqlite3_create_function(db, "pg_wants", -1, SQLITE_UTF8 | SQLITE_DIRECTONLY, this, record, nullptr, nullptr) == SQLITE_OK)
    return {};
  return std::unexpected(sql::sqlite_error(db));
}

}  // namespace ddb::pg
