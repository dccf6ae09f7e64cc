#include "sql/read/read_context.hpp"

#include "sql/read/as_of.hpp"

namespace ddb::sql {

Result<void> ReadContext::check_readable(const Table& table) const {
  if (reader == nullptr) return fail(Code::internal, "no transaction to read table " + table.name + " in");
  const Timestamp since = table.readable_since(table.rows);
  if (!as_of || as_of >= since) return {};
  return fail(Code::refused, "table " + table.name + " was made or changed at " + utc(since) + ", after the time asked for",
              "ask for a later time");
}

}  // namespace ddb::sql
