#include "sql/schema/index_kinds.hpp"

#include <algorithm>
#include <array>
#include <string>

#include "sql/condition/partial_index.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema_text/index_descriptor.hpp"

namespace ddb::sql {

Tokens tokens_of(const Table& table, const Index& index) {
  const IndexWords& words = descriptor_of(index).words;
  const bool plain =
      index.columns.size() == 1 && index.columns.front().order() == codec::KeyOrder{} && !index.unique && index.where.empty();
  if (!plain) return Tokens::none;
  std::string kind = words.columns.empty() ? "" : words.columns.front().operator_class;
  if (words.method == "gin") {  // other methods have classes with these names, too
    const Column* const column = table.column(index.columns.front().column);
    if (kind.empty() && column != nullptr) kind = implied_gin_class(column->type);
    if (kind == "jsonb_ops") return Tokens::json;
    if (kind == "jsonb_path_ops") return Tokens::json_values;
    if (kind == "array_ops") return Tokens::elements;
  }
  if (words.method == "gist" || words.method == "spgist") {
    const Column* const column = table.column(index.columns.front().column);
    const std::string type =
        column != nullptr && !descriptor_of(index).exclusion ? to_lower(without_affinity_suffix(column->type)) : "";
    constexpr std::array ranges{"int4range", "int8range", "numrange", "daterange", "tsrange", "tstzrange"};
    if (type == "inet" || type == "cidr") return Tokens::networks;
    if (std::ranges::contains(ranges, type)) return Tokens::ranges;
  }
  if (kind == "tsvector_ops") return Tokens::lexemes;
  return kind == "gin_trgm_ops" || kind == "gist_trgm_ops" ? Tokens::word_trigrams : Tokens::none;
}

bool would_be_readable(const Table& table, const Index& index) {
  return index.has_expressions() && readable_where(table, index).has_value();
}

bool is_outdated(const Table& table, const Index& index) {
  if (index.sql.empty() || index.identity.kind != ObjectKind::index || index.state != IndexState::public_) return false;
  return index.tokens != tokens_of(table, index) || (!index.has_entries() && would_be_readable(table, index));
}

bool is_of_level_15(const Table& table, const Index& index) {
  if (index.tokens > Tokens::elements || index.origin == IndexOrigin::partitions) return true;
  // That release computes the key also for rows that the index lacks, and so would refuse some.
  const bool computes_key = std::ranges::contains(index.columns, expression_column, &KeyColumn::column);
  return computes_key && index.readable && !index.unique && !index.where.empty() && !hidden_conditions(table, index).empty();
}

void keep_below_level_15(Table& table, uint64_t id) {
  const auto index = std::ranges::find(table.indexes, id, &Index::id);
  if (index->origin == IndexOrigin::partitions) return (void)table.indexes.erase(index);
  if (index->tokens == Tokens::none) index->readable = false;
  index->tokens = index->tokens == Tokens::word_trigrams ? Tokens::trigrams : Tokens::none;
}

}  // namespace ddb::sql
