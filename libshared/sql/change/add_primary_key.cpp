#include "sql/change/add_primary_key.hpp"

#include <algorithm>

#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema_text/definition_text.hpp"

namespace ddb::sql {

std::string text_with_key(const Table& table, const AddPrimaryKey& key) {
  TableText text{table};
  if (key.columns.size() == 1) text.prevent_rowid(text.declared().column(key.columns.front()));
  text.add_constraint(key.constraint);
  return text.print();
}

std::optional<AddPrimaryKey> parse_add_primary_key(std::string_view ddl) {
  const ParsedStatement s = parse_statement(ddl);
  size_t at = 2;
  if (!s.is(0, "ALTER") || !s.is(1, "TABLE")) return std::nullopt;
  if (s.is(at, "main") && s.symbol(at + 1, ".")) at += 2;
  if (!s.is_name(at)) return std::nullopt;
  AddPrimaryKey key{.table = s.name(at++), .constraint = {}, .columns = {}};
  if (!s.is(at++, "ADD")) return std::nullopt;
  const size_t constraint = at;
  if (s.is(at, "CONSTRAINT")) at += 2;
  if (!s.is(at, "PRIMARY") || !s.is(at + 1, "KEY") || !s.symbol(at + 2, "(")) return std::nullopt;
  key.columns = TableDescriptor::decode(s, {at, s.tokens.size()}).primary_key().columns;
  key.constraint = s.cut({constraint, s.tokens.size()});
  return key;
}

Result<Table> clustered_by(const AddPrimaryKey& key, const Schema& schema, uint64_t& next_id) {
  const Table* table = schema.find_table(key.table);
  if (table == nullptr) return std::unexpected(no_such_table(key.table));
  if (!table->primary_key.empty())
    return fail(SqlState::invalid_table_definition, "table \"" + table->name + "\" has more than one primary key");
  const bool building =
      std::ranges::any_of(table->indexes, [](const Index& index) { return index.state != IndexState::public_; });
  if (building)
    return fail(Code::try_again, "an index of table " + table->name + " is being built", "try again when it is there");
  Schema wanted = schema;
  wanted.tables.edit(table->id).sql = text_with_key(*table, key);
  const auto shadow = ShadowCatalog::open(wanted);
  if (!shadow) return std::unexpected(shadow.error());
  auto read = read_schema((*shadow)->connection(), schema);
  if (!read) return std::unexpected(read.error());
  Table second = std::move(read->tables.edit(table->id));
  next_id = read->next_id;
  second.rows = next_id++;
  for (Index& index : second.indexes) index.id = next_id++;
  return second;
}

}  // namespace ddb::sql
