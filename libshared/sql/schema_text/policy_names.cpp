#include "sql/schema_text/policy_names.hpp"

#include <algorithm>

#include "sql/parse/lexer.hpp"

namespace ddb::sql {

std::optional<ColumnRename> ColumnRename::of(const ParsedStatement& s) {
  const size_t verb = s.head.name.last, last = s.tokens.size();
  if (s.head.tag != "ALTER TABLE" || !s.is(verb, "RENAME") || last != verb + (s.is(verb + 1, "COLUMN") ? 5 : 4) ||
      !s.is(last - 2, "TO"))
    return std::nullopt;
  return ColumnRename{s.name(last - 3), s.name(last - 1)};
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
