#include "sql/catalog/schema_level.hpp"

#include <algorithm>

#include "sql/catalog/deferred_unique.hpp"

namespace ddb::sql {

namespace {

bool sorts_decimals(const Table& table) {
  const auto decimal = [](const KeyColumn& column) { return column.collation == Collation::decimal; };
  return std::ranges::any_of(table.columns, is_decimal_column) || std::ranges::any_of(table.primary_key, decimal) ||
         std::ranges::any_of(table.indexes, [&](const Index& index) { return std::ranges::any_of(index.columns, decimal); });
}

bool calls_text_search(const std::string& sql) {
  constexpr std::string_view calls[] = {"to_tsvector(", "setweight(", "tsvector_concat(", "ts_match_vq(", "ts_match_qv("};
  return std::ranges::any_of(calls, [&](std::string_view call) { return sql.contains(call); });
}

bool has_tokens(const Table& table) {
  const auto searches = [](const Index& index) { return index.tokens != Tokens::none || calls_text_search(index.sql); };
  return calls_text_search(table.sql) || std::ranges::any_of(table.indexes, searches);
}

}  // namespace

SchemaLevel level_of(const Schema& schema) {
  const auto any = [&](const auto& says) {
    return std::ranges::any_of(schema.tables, [&](const auto& entry) { return says(entry.second); });
  };
  const bool opens_tokens = std::ranges::any_of(
      schema.open, [](const OpenMigration& open) { return std::ranges::any_of(open.next.tables, has_tokens); });
  if (opens_tokens || any(has_tokens)) return {6, "0.2.0"};
  if (any(sorts_decimals)) return {4, "0.2.0"};
  if (any([](const Table& table) { return std::ranges::any_of(table.indexes, is_deferred_unique); })) return {3, "0.2.0"};
  if (schema.access) return {2, "0.2.0"};
  return schema.open.empty() ? SchemaLevel{} : SchemaLevel{1, "0.2.0"};
}

Result<void> can_use(const SchemaLevel& level) {
  if (level.number <= known_level) return {};
  return fail(Code::refused, "the schema says what this program does not know: it takes version " + level.program + " or later",
              "upgrade this program");
}

}  // namespace ddb::sql
