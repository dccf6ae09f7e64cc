#include "shell/row_columns.hpp"

#include "cli/record.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::shell {

RowColumns row_columns(const sql::Table& table, bool always_named) {
  RowColumns out;
  std::string names = table.rowid_alias == 0 ? sql::rowid_name(table) : "";
  out.count = names.empty() ? 0 : 1;
  const bool named = always_named || !names.empty();
  for (const sql::Column& column : table.columns) {
    if (column.generated != sql::Generated::no) continue;
    names += (out.count++ == 0 ? "" : ",") + cli::sql_name(column.name);
  }
  out.insert = "INSERT INTO " + cli::sql_name(table.name) + (named ? "(" + names + ")" : "");
  out.select = "SELECT " + names + " FROM main." + sql::quote_name(table.name);
  return out;
}

}  // namespace ddb::shell
