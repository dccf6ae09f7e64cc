#include "sql/read/schema_table.hpp"

#include <sqlite3.h>

#include "sql/parse/lexer.hpp"
#include "sql/read/list_table.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/schema_text/schema_rows.hpp"

namespace ddb::sql {

int register_schema_table(ReadContext* context) {
  return register_list_table(context->db, "$schema", "type TEXT, name TEXT, tbl_name TEXT, rootpage INT, sql TEXT",
                             [context]() -> Result<std::shared_ptr<const ListRows>> {
                               ListRows rows;
                               if (!context->schema) return list_of(std::move(rows));
                               const auto hidden = context->hidden ? context->hidden() : nullptr;
                               for (SchemaRow& row : schema_rows(*context->schema)) {
                                 if (hidden && hidden->contains(to_lower(row.tbl_name))) continue;
                                 if (row.sql) row.sql = with_seals(*row.sql);
                                 if (auto table = row.type == "view" ? find_module_table(*context->schema, row.name) : std::nullopt) {
                                   row.type = "table";
                                   row.sql = std::move(table->sql);
                                 }
                                 rows.push_back({std::move(row.type), std::move(row.name), std::move(row.tbl_name),
                                                 static_cast<int64_t>(row.id), row.sql ? codec::Value{*std::move(row.sql)} : codec::Value{}});
                               }
                               return list_of(std::move(rows));
                             });
}

}  // namespace ddb::sql
