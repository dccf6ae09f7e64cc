#include "pg/depend/table_expressions.hpp"

#include "pg/translate/expression_words.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg::depend {

namespace {

void add_index_expressions(const sql::Index& index, std::vector<TableExpression>& out) {
  if (!index.has_expressions() || index.sql.empty()) return;
  const sql::IndexDescriptor& parts = descriptor_of(index);
  for (size_t i = 0; i < parts.offsets.size(); ++i) {
    const size_t size = (i < parts.columns.size() ? parts.columns[i] : parts.where).size();
    if (i >= index.columns.size() || !index.columns[i].expression.empty())
      out.push_back({Dependent::Kind::index, index.name, std::string_view{index.sql}.substr(parts.offsets[i], size), &index, i});
  }
}

}  // namespace

std::optional<std::string> TableExpression::source(const sql::Table& table) const {
  return kind == Dependent::Kind::default_value ? sql::source_of_default(sql) : kept_words(sql, table);
}

std::vector<TableExpression> expressions_of(const sql::Table& table) {
  std::vector<TableExpression> out;
  if (table.text || table.sql.empty()) return out;
  const sql::ParsedStatement s = sql::parse_statement(table.sql);
  const sql::TableDescriptor& declared = descriptor_of(table);
  for (const auto& column : declared.columns) {
    if (!column.generation.empty()) out.push_back({Dependent::Kind::generated, column.name, s.cut(column.generation_tokens)});
    if (!column.default_value.empty()) out.push_back({Dependent::Kind::default_value, column.name, s.cut(column.default_value)});
  }
  const auto named = sql::named_constraints(table, {});
  for (size_t i = 0; i < named.size(); ++i)
    out.push_back({Dependent::Kind::check, named[i].name, s.cut(declared.checks[i].condition)});
  for (const sql::Index& index : table.indexes) add_index_expressions(index, out);
  return out;
}

}  // namespace ddb::pg::depend
