#include "sql/access/stand_in_tables.hpp"

#include <sqlite3.h>

#include <utility>

#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/query.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

Result<std::vector<std::string>> StandInTables::add(PrivateDb& db, const std::string& name, const std::string& relation) {
  const std::string key = to_lower(name);
  if (const auto known = by_name_.find(key); known != by_name_.end() && same_name(known->second.relation, relation)) {
    known->second.is_retired = false;
    return known->second.columns;
  }
  note_name(name);  // a retired one for another relation makes room
  if (auto dropped = drop_named(db); !dropped) return std::unexpected(dropped.error());
  const auto query = Query::prepare(db.get(), "SELECT * FROM main." + quote_name(relation));
  if (!query) return std::unexpected(query.error());
  std::vector<std::string> columns;
  for (int i = 0; i < query->columns(); ++i) columns.emplace_back(sqlite3_column_name(query->get(), i));
  if (by_name_.contains(key)) return columns;
  if (auto made = db.run("CREATE TABLE main." + quote_name(name) + "(" + print(build::names(columns)) + ")"); !made)
    return std::unexpected(made.error());
  by_name_.emplace(key, StandIn{relation, columns});
  return columns;
}

bool StandInTables::has(std::string_view name) const { return by_name_.contains(to_lower(name)); }

void StandInTables::retire() {
  for (auto& [name, one] : by_name_) one.is_retired = true;
}

void StandInTables::note_name(std::string_view name) {
  const auto found = by_name_.empty() ? by_name_.end() : by_name_.find(to_lower(name));
  if (found != by_name_.end() && found->second.is_retired) to_drop_.push_back(std::move(by_name_.extract(found).key()));
}

Result<void> StandInTables::drop_named(PrivateDb& db) {
  for (const std::string& name : std::exchange(to_drop_, {}))
    if (auto dropped = db.run("DROP TABLE main." + quote_name(name)); !dropped) return dropped;
  return {};
}

Result<void> StandInTables::drop_all(PrivateDb& db) {
  for (const auto& [name, one] : std::exchange(by_name_, {})) to_drop_.push_back(name);
  return drop_named(db);
}

}  // namespace ddb::sql
