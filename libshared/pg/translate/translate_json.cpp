// Operators of JSON and arrays, whose operands' types tell what they do.
#include <algorithm>
#include <array>

#include "pg/translate/translator.hpp"

namespace ddb::pg {

/// a #> '{k,0}', a #>> '{k,0}' and a ? 'k': SQLite has one operator for keys and paths.
size_t Translator::json_operator(size_t i) {
  if (i == 0 || !ends_operand(i - 1)) return 0;
  const bool path = at(i) == "#" && (symbol(i + 1, ">") || symbol(i + 1, ">>")) && tokens_[i].end() == tokens_[i + 1].offset;
  const bool has = !typed_ && at(i) == "?" && i + 1 < last() && (token(i + 1).kind == sql::TokenKind::string || symbol(i + 1, "("));
  if (!path && !has) return 0;
  const size_t operand = path ? i + 2 : i + 1;
  if (has) {
    size_t start = operand_start(i - 1);
    while (start > 1 && symbol(start - 1, "->")) start = operand_start(start - 2);
    replace(i, operand, ", pg_array(");
    surround(start, operand_end(operand), "pg_json_has_all(", "))");
    return operand - i;
  }
  replace(i, operand, path && symbol(i + 1, ">>") ? "->> pg_path(" : "-> pg_path(");
  surround(operand, operand_end(operand), "", ")");
  return operand - i;
}

/// Of arrays and JSON: a || b, a - 'key', a @> b, a <@ b, a && b, a ?| b and a ?& b.
size_t Translator::container_operator(size_t i) {
  if (i == 0 || !ends_operand(i - 1)) return 0;
  const auto both = [&](std::string_view a, std::string_view b) { return at(i) == a && token(i + 1).size == 1 && at(i + 1) == b && tokens_[i].end() == tokens_[i + 1].offset; };
  const bool contains = both("@", ">");
  const bool within = both("<", "@");
  const bool overlaps = both("&", "&");
  const bool any = !typed_ && both("?", "|");
  const bool all = !typed_ && both("?", "&");
  const size_t right = contains || within || overlaps || any || all ? i + 2 : i + 1;
  if (right == i + 1 && !symbol(i, "||") && (typed_ || !symbol(i, "-"))) return 0;
  size_t start = operand_start(i - 1);
  while (start > 1 && (symbol(start - 1, "->") || (symbol(start - 1, "||") && right == i + 1))) {
    const bool known = start - 1 == joined_.at && right == i + 1;  // otherwise a chain takes quadratic time
    start = known ? joined_.start : operand_start(start - 2);
    if (known) break;
  }
  if (symbol(i, "||")) joined_ = {i, start};
  if (start > 0 && symbol(start - 1, "->>")) return 0;
  const auto is_json = [&](size_t operand) {
    if (!operand_type(operand).starts_with("json")) return false;
    // (data->>'a') and coalesce(data->>'a', '') begin with a column of JSON, and are texts.
    const size_t open = is(operand, "COALESCE") ? operand + 1 : operand;
    if (!symbol(open, "(") || operand_end(operand) != match(open) + 1) return true;
    size_t first = open;
    while (symbol(first + 1, "(") && symbol(match(first + 1) + 1, ",")) ++first;
    for (size_t at = first + 1; at < match(first) && !symbol(at, ","); at = next_outside(at))
      if (symbol(at, "->>") || (this->at(at) == "#" && symbol(at + 1, ">>"))) return false;
    return true;
  };
  const auto is_array = [&](size_t operand) { return operand_type(operand).starts_with('_'); };
  const bool json = is_json(start) || (!symbol(i, "-") && is_json(right));
  const bool array = !json && !symbol(i, "-") && (is_array(start) || is_array(right));
  if (right == i + 1 && !json && (!array || typed_)) return 0;  // Typing knows better: ('{a}'::text[])[1] || 'b'
  const std::string kind = any || all ? "pg_json_has_" : array || overlaps ? "pg_array_" : "pg_json_";
  const std::string open = kind + (any ? "any(" : all ? "all(" : contains ? "contains(" : within ? "within(" : overlaps ? "overlaps(" : symbol(i, "-") ? "without(" : "join(");
  const bool key = symbol(i, "-") && !is_array(right);
  replace(i, right, key ? ", pg_array(" : ",");
  surround(start, operand_end(right), open, key ? "))" : ")");
  return right - i;
}

/// Whether tokens [first, end) are JSON, and no text out of it.
bool Translator::is_json(size_t first, size_t end) const {
  while (symbol(first, "(") && match(first) + 1 == end) ++first, --end;
  bool found = false;
  for (size_t i = first; i < end; ++i) {
    if (symbol(i, "(") && match(i) < end) i = match(i);
    if (symbol(i, "->") || (at(i) == "#" && symbol(i + 1, ">"))) found = true;
    if (symbol(i, "->>") || (at(i) == "#" && symbol(i + 1, ">>"))) found = false;
    if (tokens_[i].form == Form::cast) found = type_name(i + 1).name.starts_with("json");
  }
  const bool calls = symbol(first + 1, "(") && !is(first, "CAST");
  return found || (!calls && operand_end(first) == end && operand_type(first).starts_with("json"));
}

/// JSON is compared and sorted by what it says, not by its spelling. Definitions are for every gateway, and only these know that order.
size_t Translator::json_order(size_t i) {
  if (i == 0 || is(0, "CREATE") || is(0, "ALTER") || (symbol(i, "<") && at(i + 1) == "@")) return 0;
  const auto sort = [&](size_t first, size_t end) { surround(first, end, "", " COLLATE pg_json"); };
  if (is(i - 1, "ORDER") && is(i, "BY")) {
    for (size_t key = i, end = i; key == i || symbol(key, ","); key = end) {
      end = sort_key_end(key + 1);
      if (end > key + 1 && is_json(key + 1, end)) sort(key + 1, end);
      end += is(end, "ASC") || is(end, "DESC") ? 1 : 0;
      end += is(end, "NULLS") ? 2 : 0;
    }
    return 0;
  }
  static constexpr std::array<std::string_view, 7> comparisons{"=", "<>", "!=", "<", ">", "<=", ">="};
  const bool among = is(i, "IN");
  const size_t left = among && is(i - 1, "NOT") ? i - 1 : i;  // its end
  if (left == 0 || !ends_operand(left - 1) || !(among || std::ranges::any_of(comparisons, [&](auto op) { return symbol(i, op); }))) return 0;
  size_t start = operand_start(left - 1);
  while (start > 2 && (symbol(start - 1, "->") || symbol(start - 1, "->>") || at(start - 2) == "#")) start = operand_start(start - (at(start - 2) == "#" ? 3 : 2));
  size_t end = operand_end(i + 1);
  while (symbol(end, "->") || symbol(end, "->>") || at(end) == "#") end = operand_end(end + (at(end) == "#" ? 2 : 1));
  if (is_json(start, left) || (!among && is_json(i + 1, end))) among ? sort(start, left) : sort(i + 1, end);  // UPDATE's SET takes it behind the = alone
  return 0;
}

/// Behind the expression of ORDER BY that begins at token i.
size_t Translator::sort_key_end(size_t i) const {
  static constexpr std::array<std::string_view, 7> ends{"ASC", "DESC", "NULLS", "LIMIT", "OFFSET", "FETCH", "FOR"};
  while (i < last() && !symbol(i, ",") && !symbol(i, ")") && std::ranges::none_of(ends, [&](auto word) { return is(i, word); })) i = symbol(i, "(") && match(i) != last() ? match(i) + 1 : i + 1;
  return i;
}

}  // namespace ddb::pg
