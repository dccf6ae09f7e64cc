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
    const auto text = sql::without_partition_condition(std::string_view{index.sql}.substr(parts.offsets[i], size));
    if (!text.empty() && (i >= index.columns.size() || !index.columns[i].expression.empty()))
      out.push_back({Dependent::Kind::index, index.name, text, &index, i});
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
  for (size_t i = 0; i < named.size(); ++i) {
    const auto& check = declared.checks[i];
    const auto& own = check.partition;
    if (const auto& key = own ? own->key : declared.partition_key; key && check.serves_partitions) {
      for (const auto& part : key->parts)
        if (part.column.empty()) out.push_back({Dependent::Kind::partition_key, named[i].name, s.cut(part.tokens)});
    } else {
      const sql::TokenSpan condition = own ? sql::TokenSpan{own->tokens.first + 1, own->tokens.last - 1} : check.condition;
      out.push_back({Dependent::Kind::check, named[i].name, s.cut(condition)});
    }
  }
  for (const sql::Index& index : table.indexes) add_index_expressions(index, out);
  return out;
}

}  // namespace ddb::pg::depend
