// CREATE TABLE.
#include "pg/define/create_table.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/definition_readers.hpp"
#include "pg/define/names.hpp"
#include "pg/define/row_types.hpp"
#include "pg/define/table_elements.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema_text/typed_table.hpp"

namespace ddb::pg::define {

CreateCommand create_table(const Text& text, const NewTable& made, std::span<const Element> elements) {
  sql::Table table;
  table.name = made.name;
  table.id = made.temporary ? temporary_ids : 0;
  Elements parts = table_elements(text.schema(), elements, table, made.is_strict);
  if (parts.columns.empty()) parts.columns.push_back(sql::quote_name(no_columns) + " text");
  parts.columns.insert(parts.columns.end(), parts.constraints.begin(), parts.constraints.end());
  CreateCommand out{.sql = fmt::format("CREATE {}TABLE {}{} ({}){}{}", made.temporary ? "TEMP " : "",
                                       made.if_not_exists ? "IF NOT EXISTS " : "", plain_name(made.name),
                                       fmt::join(parts.columns, ", "), made.options.empty() ? "" : " ", made.options),
                    .before = std::move(parts.sequences),
                    .notices = std::move(parts.notices)};
  const auto has_sqlite_clause = [](const Element& element) { return !element.rest.empty(); };
  if (!made.temporary && made.options.empty() && std::ranges::none_of(elements, has_sqlite_clause))
    out.sql = sql::with_typed_mark(std::move(out.sql));
  std::vector<std::string> names;
  for (const Unique& unique : parts.uniques) {
    const std::string usual = unique.usual_name(made.name);
    names.push_back(unique.name.empty() || unique.name == usual ? free_index_name(text.schema(), usual, names) : unique.name);
    out.after.push_back(unique.create_text(names.back(), made.name));
  }
  return out;
}

OnCommit at_commit(const Node& action, const std::string& table, bool temporary) {
  if (action.text() == "ONCOMMIT_NOOP") return {};
  if (!temporary) stop("42P16", "ON COMMIT can only be used on temporary tables");
  if (action.text() == "ONCOMMIT_PRESERVE_ROWS") return {};
  if (action.text() == "ONCOMMIT_DELETE_ROWS") return {.deletes_rows = true};
  return {.drop = "DROP TABLE IF EXISTS temp." + sql::quote_name(table)};
}

Command create_table(const Text& text, const Node& root) {
  const Node& relation = root["relation"];
  root["options"].skip();  // how it is stored
  (void)root["tablespacename"], (void)root["accessMethod"];
  const NewTable made{text.new_name(sql::ObjectKind::table, relation, bool{root["if_not_exists"]}), text.is_temporary(relation),
                      bool{root["if_not_exists"]}};
  const OnCommit later = at_commit(root["oncommit"], made.name, made.temporary);
  if (root["partbound"]) return DefineCommand{std::make_shared<const Definition>(partition_of(text, root))};
  if (made.if_not_exists && !made.temporary && text.schema().find_view(made.name) != nullptr)  // which a partition is, too
    return root.skip(), NoCommand{"CREATE TABLE", exists_already("relation", made.name) + ", skipping"};
  if (root["inhRelations"]) unsupported("INHERITS", "LIKE copies the columns of a table");
  std::vector<Element> elements;
  const std::string type = root["ofTypename"] ? composite_named(text, root["ofTypename"]) : "";
  std::optional<Parsed> of_type;
  if (!type.empty())
    for (const Node& column : of_type.emplace(table_with_attributes(text, type, root["tableElts"]), text).root()["tableElts"])
      elements.push_back({&of_type->text(), &column});
  for (const Node& element : root["tableElts"])
    if (!of_type || !element.is("ColumnDef")) elements.push_back({&text, &element});
  CreateCommand out = create_table(text, made, elements);
  if (of_type) out.sql = sql::with_row_type(out.sql, type);
  out.at_commit = later;
  if (root["partspec"]) return DefineCommand{std::make_shared<const Definition>(partitioned_table(text, root, std::move(out)))};
  return out;
}

}  // namespace ddb::pg::define
