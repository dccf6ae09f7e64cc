#include "sql/parse/table_collations.hpp"

#include "sql/parse/lexer.hpp"

namespace ddb::sql {

std::vector<std::string> table_collations(std::string_view sql) {
  Lexer lexer{sql};
  const auto next_word = [&] {
    const Token token = lexer.next();
    return sql.substr(token.offset, token.size);
  };
  if (const std::string_view verb = next_word(); !equal_nocase(verb, "CREATE") && !equal_nocase(verb, "ALTER")) return {};
  std::string_view word = next_word();
  if (equal_nocase(word, "TEMP") || equal_nocase(word, "TEMPORARY")) word = next_word();
  if (!equal_nocase(word, "TABLE")) return {};
  std::vector<std::string> names;
  for (; !word.empty() && word != ";"; word = next_word())
    if (equal_nocase(word, "COLLATE")) names.push_back(unquote(next_word()));
  return names;
}

}  // namespace ddb::sql
