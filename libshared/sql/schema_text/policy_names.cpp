#include "sql/schema_text/policy_names.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/lexer.hpp"

namespace ddb::sql {

std::optional<ColumnLoss> ColumnLoss::of(const ParsedStatement& s) {
  if (s.head.tag != "ALTER TABLE") return std::nullopt;
  const size_t verb = s.head.name.last, name = verb + (s.is(verb + 1, "COLUMN") ? 2 : 1), end = s.tokens.size();
  if (s.is(verb, "DROP") && name + 1 == end) return ColumnLoss{s.name(name), std::nullopt};
  if (s.is(verb, "RENAME") && s.is(name + 1, "TO") && name + 3 == end) return ColumnLoss{s.name(name), s.name(name + 2)};
  return std::nullopt;
}

bool says_user(const std::string& condition) {
  std::string_view before;
  for (const Token& token : tokenize(condition)) {
    const std::string_view word = std::string_view{condition}.substr(token.offset, token.size);
    if (std::exchange(before, word) != "." && equal_nocase(word, user_keyword)) return true;
  }
  return false;
}

PolicyNames::PolicyNames(const Schema& schema, const Policy& policy, std::string_view conditions)
    : text_{to_lower(conditions)}, own_table_{policy.table} {
  const auto is_named = [&](const auto& view) { return has(view.second.identity.name); };
  sees_any_table_ = !schema.tables.contains(policy.table) || std::ranges::any_of(schema.views, is_named) ||
                    (has_subquery() && !schema.routines.empty());
}

bool PolicyNames::has(std::string_view name) const {
  if (text_.contains("u&\"")) return true;  // such a name may be spelled with escapes
  const std::string quoted = to_lower(quote_name(name)), word = quoted.substr(1, quoted.size() - 2);
  const auto continues_word = [&](size_t at) {
    const char c = at < text_.size() ? text_[at] : ' ';
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
  };
  for (size_t at = text_.find(word); at != std::string::npos; at = text_.find(word, at + 1))
    if ((at == 0 || !continues_word(at - 1)) && !continues_word(at + word.size())) return true;
  return false;
}

}  // namespace ddb::sql
