#include "sql/schema_text/partition_text.hpp"

#include <fmt/format.h>

#include "sql/parse/schema.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

std::string PartitionColumns::encode(std::string_view condition) const {
  std::string names;
  for (const std::string& column : columns) names += (names.empty() ? "" : ", ") + quote_name(column);
  return fmt::format("CONSTRAINT {} CHECK (CASE WHEN 0 THEN 0 IN ({}) ELSE {} END)", quote_name(constraint()), names, condition);
}

std::optional<PartitionColumns> PartitionColumns::decode(std::string_view name, const ParsedStatement& s, TokenSpan expression) {
  PartitionColumns key{.list = name.ends_with("list")};
  const size_t open = expression.first + 7;  // (CASE WHEN 0 THEN 0 IN
  if (name != key.constraint() || open >= expression.last || !s.is(open - 1, "IN")) return std::nullopt;
  for (size_t i = open + 1; s.is_identifier(i) && !s.symbol(i - 1, ")"); i += 2) key.columns.push_back(s.name(i));
  return key.columns.empty() ? std::nullopt : std::optional{key};
}

std::string PartitionCheck::encode() const {
  return fmt::format("CHECK ({} IS NOT TRUE OR {})", condition,
                     expression.empty() ? fmt::format("({} 1)", partition_key_mark) : expression);
}

std::optional<PartitionCheck> PartitionCheck::decode(const ParsedStatement& s, TokenSpan expression) {
  const size_t open = expression.first + 1;
  if (open >= expression.last || !s.symbol(open, "(")) return std::nullopt;
  const size_t behind = skip_parentheses(s, open, expression.last), own = behind + 4;  // IS NOT TRUE OR
  if (own >= expression.last || !has_partition_condition(gap_behind(s, behind - 2))) return std::nullopt;
  const bool is_key = has_mark(gap_behind(s, own), partition_key_mark);
  return PartitionCheck{std::string{s.cut({open, behind})}, is_key ? "" : std::string{s.cut({own, expression.last - 1})}};
}

std::string partition_condition(std::string_view bound) { return fmt::format("({} {})", bound, partition_condition_mark); }

std::optional<std::string> own_condition(std::string_view where, std::string_view condition) {
  if (!where.starts_with(condition)) return std::nullopt;
  where.remove_prefix(condition.size());
  constexpr std::string_view joint = " AND (";
  return std::string{where.starts_with(joint) ? where.substr(joint.size(), where.size() - joint.size() - 1) : ""};
}

bool has_partition_condition(std::string_view sql) { return has_mark(sql, partition_condition_mark); }

}  // namespace ddb::sql
