#include "pg/definer/relation_values.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/names.hpp"
#include "pg/query/bind/relation_columns.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/default_text.hpp"

namespace ddb::pg {

namespace {

bool is_refusal_of_row(std::string_view sqlstate) {
  return sqlstate.starts_with("22") || sqlstate.starts_with("23") || sqlstate.starts_with("P0");
}

bool is_in_foreign_key(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  const size_t place = table.position(column.id);
  return std::ranges::any_of(sql::foreign_keys(schema), [&](const sql::ForeignKey& key) {
    return (key.child == &table && std::ranges::count(key.child_columns, place) > 0) ||
           (key.parent == &table && std::ranges::count(key.parent_columns, place) > 0);
  });
}

}  // namespace

bool RelationValues::exist() {
  return std::ranges::any_of(with_temporaries()->tables, [](const auto& entry) {
    return std::ranges::any_of(entry.second.columns, queries::holds_relations);
  });
}

void RelationValues::rename(const Place& from, const Place& to) {
  // A DEFAULT stores a name as it is written, so one in public may have its schema.
  const std::string usual = shown_place(from, from.schema != "public"), qualified = shown_place(from, true);
  const std::string now = sql::quote_text(shown_place(to, to.schema != "public"));
  const auto schema = with_temporaries();
  for (const auto& [id, table] : schema->tables) {
    if (schema->temporary_views.contains(id)) continue;
    const bool is_partition = schema->views.contains(id);
    for (const sql::Column& column : table.columns) {
      if (!queries::holds_relations(column) || column.generated != sql::Generated::no) continue;
      const std::string relation = sql::quote_name(table.name), name = sql::quote_name(column.name);
      const sql::DefaultLiteral value = sql::DefaultLiteral::decode(column.default_sql);
      const auto update = [&] {
        if (value.text == usual || value.text == qualified)
          perform_all(
              {fmt::format("ALTER TABLE ONLY {} ALTER {} SET DEFAULT {}", qualified_name(*schema, table.name), name, now)});
        if (is_partition) return;
        // SC15: the plus keeps an index out, because only a scan notices the rows that others add.
        move_rows(fmt::format("UPDATE {0} SET {1} = {2} WHERE +{1} IN ({3}, {4})", relation, name, now, sql::quote_text(usual),
                              sql::quote_text(qualified)),
                  false);
      };
      // A constraint of another role's table, or the name of a dropped relation in a key, must not stop the rename.
      // But the two sides of a foreign key change together or not at all.
      const auto done = define::caught([&] { with_rights_on(table, update); });
      if (done || !is_refusal_of_row(done.error().sqlstate) || is_in_foreign_key(*schema, table, column)) must(done);
      else
        notice(Severity::warning, "01000",
               fmt::format(R"(column "{}" of table "{}" keeps the old name {})", column.name, table.name, usual));
    }
  }
}

}  // namespace ddb::pg
