#include "sql/schema/included_columns.hpp"

#include <utility>

#include "sql/parse/head.hpp"
#include "sql/row/query.hpp"
#include "sql/schema_text/index_words.hpp"

namespace ddb::sql {

Result<void> rename_included_columns(sqlite3* db, std::string_view ddl) {
  const ParsedStatement s = parse_statement(ddl);
  if (!s.is(0, "ALTER") || !s.is(1, "TABLE")) return {};
  const size_t table = s.symbol(3, ".") ? 4 : 2;
  const size_t last = s.tokens.size();
  const bool renames = s.is(table + 1, "RENAME") && last > table + 4 && s.is(last - 2, "TO");
  if (!renames && !s.is(table + 1, "DROP")) return {};
  const std::string from = s.name(last - (renames ? 3 : 1));
  std::vector<std::pair<std::string, std::string>> changed;  // by the object's name
  {
    auto said =
        Query::prepare(db, "SELECT name, sql FROM main.sqlite_schema WHERE tbl_name = ?1 COLLATE NOCASE AND sql NOT NULL");
    if (!said) return std::unexpected(said.error());
    const std::string name = s.name(table);
    said->bind(1, std::string_view{name});
    auto more = said->next();
    for (; more && *more; more = said->next()) {
      const std::string before = said->text(1);
      std::string after = with_included_column_renamed(before, from, renames ? s.name(last - 1) : "");
      if (after != before) changed.emplace_back(said->text(0), std::move(after));
    }
    if (!more) return std::unexpected(more.error());
  }
  if (changed.empty()) return {};
  const auto run = [&](std::string_view sql, std::vector<ValueView> values) -> Result<void> {
    const auto query = Query::prepare(db, sql);
    return query ? query->run(values) : std::unexpected(query.error());
  };
  // Only comments change: what SQLite has read of the schema is still right.
  auto done = run("PRAGMA writable_schema = ON", {});
  for (const auto& [name, sql] : changed)
    if (done)
      done = run("UPDATE main.sqlite_schema SET sql = ?2 WHERE name = ?1", {std::string_view{name}, std::string_view{sql}});
  const auto closed = run("PRAGMA writable_schema = OFF", {});
  return done ? closed : done;
}

}  // namespace ddb::sql
