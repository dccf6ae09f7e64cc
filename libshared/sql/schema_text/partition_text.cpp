#include "sql/schema_text/partition_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sql/parse/schema.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view key_name_begin = "partition by ";
constexpr std::array<std::string_view, 3> strategy_names{"range", "list", "hash"};

/// Returns the token behind a partition's condition that begins at `open`; zero: none begins there.
size_t behind_condition(const ParsedStatement& s, size_t open) {
  const size_t behind = s.symbol(open, "(") ? skip_parentheses(s, open, s.tokens.size()) : 0;
  return behind > open + 2 && has_partition_condition(gap_behind(s, behind - 2)) ? behind : 0;
}

PartitionColumns::Part decode_key_part(const ParsedStatement& s, TokenSpan span) {
  PartitionColumns::Part part{.sql = std::string{s.cut(span)}, .tokens = span};
  if (!s.symbol(span.first, "(")) return part.column = s.name(span.first), part.value = quote_name(part.column), part;
  part.tokens.last = skip_parentheses(s, span.first, span.last);
  part.value = fmt::format("({})", s.cut({span.first + 1, part.tokens.last - 1}));
  if (part.tokens.last == span.first + 3) part.column = s.name(span.first + 1);
  if (part.tokens.last < span.last) part.collation = s.name(span.last - 1);
  return part;
}

}  // namespace

std::string_view PartitionColumns::strategy_name() const { return strategy_names.at(static_cast<size_t>(strategy)); }

std::string PartitionColumns::constraint() const { return fmt::format("{}{}", key_name_begin, strategy_name()); }

std::optional<PartitionColumns::Strategy> PartitionColumns::strategy_of(std::string_view constraint) {
  if (!constraint.starts_with(key_name_begin)) return std::nullopt;
  const auto* const found = std::ranges::find(strategy_names, constraint.substr(key_name_begin.size()));
  return found == strategy_names.end() ? std::nullopt : std::optional{static_cast<Strategy>(found - strategy_names.begin())};
}

std::string PartitionColumns::encode(std::string_view condition) const {
  std::string list;
  for (const Part& part : parts) list += (list.empty() ? "" : ", ") + part.sql;
  return fmt::format("(CASE WHEN 0 THEN 0 IN ({}) ELSE {} END)", list, condition);
}

std::optional<PartitionColumns> PartitionColumns::decode(std::string_view name, const ParsedStatement& s, TokenSpan expression) {
  const auto named = strategy_of(name);
  const size_t open = expression.first + 7;  // (CASE WHEN 0 THEN 0 IN
  if (!named || open >= expression.last || !s.is(open - 1, "IN") || !s.symbol(open, "(")) return std::nullopt;
  PartitionColumns key{*named};
  const TokenSpan list{open + 1, skip_parentheses(s, open, expression.last) - 1};
  for (const TokenSpan part : split_row(s, list))
    if (!part.empty()) key.parts.push_back(decode_key_part(s, part));
  const std::string query = fmt::format("SELECT {}", s.cut(list));
  const ParsedStatement values = parse_statement(query);
  for (const SyntaxNode& node : values.tree().nodes())
    if (node.is(NodeKind::column)) key.columns.push_back(values.name(node.token));
  return key.columns.empty() ? std::nullopt : std::optional{key};
}

std::string PartitionCheck::encode() const {
  return fmt::format("CHECK ({} IS NOT TRUE OR {})", condition,
                     expression.empty() ? fmt::format("({} 1)", partition_key_mark) : expression);
}

std::optional<PartitionCheck> PartitionCheck::decode(std::string_view name, const ParsedStatement& s, TokenSpan expression) {
  const size_t open = expression.first + 1, behind = behind_condition(s, open);
  const TokenSpan own{behind + 4, expression.last - 1};  // IS NOT TRUE OR
  if (behind == 0 || own.first >= own.last) return std::nullopt;
  const bool is_foreign_key = has_mark(gap_behind(s, own.first), partition_key_mark);
  return PartitionCheck{std::string{s.cut({open, behind})}, is_foreign_key ? "" : std::string{s.cut(own)}, own,
                        PartitionColumns::decode(own_constraint_name(name), s, own)};
}

std::string_view own_constraint_name(std::string_view stored) {
  if (stored.ends_with(shared_key_suffix)) return stored.substr(0, stored.size() - shared_key_suffix.size());
  const size_t end = stored.find_first_not_of("0123456789");
  if (stored.ends_with(partial_key_suffix)) stored.remove_suffix(partial_key_suffix.size());
  return end > 0 && end < stored.size() && stored[end] == '$' ? stored.substr(end + 1) : stored;
}

std::string partition_condition(std::string_view bound, std::string_view outer) {
  return fmt::format("({}{}{} {})", outer, outer.empty() ? "" : " AND ", bound, partition_condition_mark);
}

std::vector<std::string> bounds_in(std::string_view condition) {
  const ParsedStatement s = parse_statement(condition);
  std::vector<std::string> out;
  for (size_t open = 0, end = behind_condition(s, 0); end != 0;) {
    const size_t inner_end = behind_condition(s, ++open);
    out.emplace(out.begin(), s.cut({inner_end == 0 ? open : std::min(inner_end + 1, end - 1), end - 1}));
    end = inner_end;
  }
  return out;
}

/// Each level adds one parenthesis in front.
bool is_within(std::string_view condition, std::string_view outer) {
  while (!condition.starts_with(outer) && condition.starts_with('(')) condition.remove_prefix(1);
  return condition.starts_with(outer);
}

std::string rebased_condition(std::string_view condition, std::string_view from, std::string_view to) {
  const std::vector<std::string> bounds = bounds_in(condition);
  std::string out{to};
  for (size_t i = bounds_in(from).size(); i < bounds.size(); ++i) out = partition_condition(bounds[i], out);
  return out;
}

std::optional<std::string> own_condition(std::string_view where, std::string_view condition) {
  return where.starts_with(condition) ? std::optional<std::string>{without_partition_condition(where)} : std::nullopt;
}

std::string_view without_partition_condition(std::string_view where) {
  const ParsedStatement s = parse_statement(where);
  const size_t behind = behind_condition(s, 0);
  if (behind == 0) return where;
  return behind + 3 < s.tokens.size() ? s.cut({behind + 2, s.tokens.size() - 1}) : "";  // AND (...)
}

bool has_partition_condition(std::string_view sql) { return has_mark(sql, partition_condition_mark); }

}  // namespace ddb::sql
