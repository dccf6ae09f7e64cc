#include "pg/depend/table_expressions.hpp"

#include "pg/define/names.hpp"
#include "pg/translate/expression_words.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema_text/index_descriptor.hpp"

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
  for (const sql::Column& column : table.columns) {
    if (column.generated != sql::Generated::no) {
      const auto [open, behind] = generation_span(s, column.name);
      out.push_back({Dependent::Kind::generated, column.name, s.cut({open + 1, behind - 1})});
    } else if (const auto value = column.default_sql.empty() ? sql::TokenSpan{} : sql::default_span(s, column.name);
               !value.empty()) {
      out.push_back({Dependent::Kind::default_value, column.name, s.cut(value)});
    }
  }
  for (const auto& [name, span] : sql::named_constraints(table, {}))
    out.push_back({Dependent::Kind::check, name, s.cut({sql::find_word(s, span, "CHECK") + 2, span.last - 1})});
  for (const sql::Index& index : table.indexes) add_index_expressions(index, out);
  return out;
}

}  // namespace ddb::pg::depend
