#include "pg/define/partition_key.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/shown_expression.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/query/print/printer.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/letters.hpp"
#include "pg/type/partition_hash.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

using KeyStrategy = PartitionKey::Strategy;

queries::Value bound_key_part(const sql::Schema& schema, const sql::Table& table, const std::string& words) {
  const Reading reading{.text = "", .schema = schema};
  const define::Parsed query{"SELECT " + words, define::Text{reading}};
  const define::Expression expression = define::sole_expression(query);
  if (define::has_subquery(expression.node)) define::stop("0A000", "cannot use subquery in partition key expression");
  queries::Value value = define::must(
      define::unplaced(define::caught([&] { return expression.translated(table, queries::Stored::immutably).rewritten; })));
  if (queries::is_record(value.type()) && value.op != queries::Op::column)
    define::unsupported("a row in a partition key", "list its columns");
  value.kind.fields = queries::record_fields(schema, value.kind);
  return value;
}

std::string key_source(const PartitionKey::Part& part, const sql::Table& table) {
  return kept_words(part.sql, table).value_or(shown_identifier(part.column));
}

/// Returns the collation under which the values compare as the strategy needs; empty: they do so as they are stored.
std::string key_collation(const sql::Schema& schema, const Kind& kind, KeyStrategy strategy) {
  if (is_geometric(kind.type) || kind.type == oid::json || kind.type == oid::xml)
    define::stop("42704", fmt::format("data type {} has no default operator class", queries::words_of(kind.type)));
  const bool is_string = queries::is_string(kind.type) && kind.type != oid::citext;
  std::string order = is_string ? queries::text_order(schema, kind) : queries::order_of(kind);
  const bool has_one_text = is_string ? order.empty() || sql::has_byte_equality(order) : !queries::has_several_texts(kind);
  if (strategy == KeyStrategy::hash && (!has_partition_hash(kind.type) || (is_string && !has_one_text)))
    define::unsupported(fmt::format("a hash key of type {}", queries::words_of(kind.type)), "partition by a list or a range");
  if (strategy == KeyStrategy::hash || (strategy == KeyStrategy::list && has_one_text)) return {};
  if (is_enumeration(kind.type) || is_enumeration_array(kind.type) || kind.type == oid::tid ||
      !sql::PrivateDb{}.run("SELECT '' < ''" + sql::collate_clause(order)))
    define::unsupported(fmt::format("a partition key of type {} by its order", queries::words_of(kind.type)),
                        "partition by a list");
  return order;
}

std::string stored_key_part(const sql::Schema& schema, const sql::Table& table, KeyStrategy strategy, const std::string& words) {
  queries::Value value = bound_key_part(schema, table, words);
  if (value.type() == oid::numeric && value.op != queries::Op::column) value = queries::as_exact(std::move(value));
  const Kind kind = value.kind;
  std::string order = key_collation(schema, kind, strategy);
  for (value = queries::ordered(std::move(value)); value.op == queries::Op::collate;) value = queries::Value{value.operands[0]};
  const std::string computed = "(" + queries::print(value) + ")";
  const std::vector<const sql::Column*> read = named_columns(computed, table);
  if (read.empty()) define::stop("42P17", "cannot use constant expression as partition key");
  if (std::ranges::any_of(read, [](const sql::Column* one) { return one->generated != sql::Generated::no; }))
    define::stop("42P17", "cannot use generated column in partition key");
  if (value.varies() || value.has(queries::Trait::clock) || value.has(queries::Trait::session))
    define::stop("42P17", "functions in partition key expression must be marked IMMUTABLE");
  if (value.op == queries::Op::column && !kind.explicit_collation && (order.empty() || sql::is_decimal_column(*read.front())))
    return sql::quote_name(read.front()->name);
  if (order.empty() && queries::is_string(kind.type)) order = "BINARY";
  return with_words(computed, words, table) + sql::collate_clause(order);
}

}  // namespace

std::optional<PartitionKey> PartitionKey::of(const sql::Table& table) {
  const auto& key = descriptor_of(table).partition_key;
  const auto exists = [&](const std::string& name) { return table.find_column(name) != nullptr; };
  return key && std::ranges::all_of(key->columns, exists) ? std::optional{PartitionKey{*key}} : std::nullopt;
}

PartitionKey PartitionKey::translated(const sql::Schema& schema, const sql::Table& table, Strategy by,
                                      const std::vector<std::string>& expressions) {
  if (by == Strategy::list && expressions.size() > 1)
    define::stop("42P17", "cannot use \"list\" partition strategy with more than one column");
  sql::Table alone = table;
  alone.indexes.clear();  // the SQL must not depend on those of today
  PartitionKey key{{by}};
  for (const std::string& one : expressions) key.parts.push_back({stored_key_part(schema, alone, by, one)});
  return key;
}

std::vector<Kind> PartitionKey::kinds(const sql::Schema& schema, const sql::Table& table) const {
  std::vector<Kind> out;
  for (const Part& part : parts) out.push_back(bound_key_part(schema, table, key_source(part, table)).kind);
  return out;
}

std::string PartitionKey::words(const sql::Table& table) const {
  std::string list;
  for (const Part& part : parts) {
    const std::string source = key_source(part, table), query = "SELECT " + source;
    const auto tree = Tree::of(query);
    const auto is = [&](std::string_view type) { return tree && tree->root()["targetList"].at(0)["val"].is(type); };
    if (is("CollateClause")) append(list, source);
    else if (is("ColumnRef") && !part.column.empty()) append(list, shown_identifier(part.column));
    else append(list, fmt::format(fmt::runtime(is("FuncCall") ? "{}" : "({})"), shown_expression(part.sql, table)));
  }
  return fmt::format("{} ({})", upper_letters(strategy_name()), list);
}

}  // namespace ddb::pg
