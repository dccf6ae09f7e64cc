#include "sql/schema_text/create_text.hpp"

#include "sql/parse/schema.hpp"

namespace ddb::sql {

TokenSpan element_list(const ParsedStatement& create) {
  const size_t last = create.tokens.size();
  size_t open = 0;
  while (open < last && !create.symbol(open, "(")) ++open;
  return open + 1 < last ? TokenSpan{open + 1, skip_parentheses(create, open, last) - 1} : TokenSpan{last, last};
}

bool is_table_constraint(const ParsedStatement& create, TokenSpan element) {
  const auto is = [&](std::string_view word) { return create.is(element.first, word); };
  return is("CONSTRAINT") || is("PRIMARY") || is("UNIQUE") || is("CHECK") || is("FOREIGN");
}

TokenSpan column_definition(const ParsedStatement& create, std::string_view column) {
  for (const TokenSpan element : split_row(create, element_list(create)))
    if (create.is_name(element.first) && same_name(create.name(element.first), column) && !is_table_constraint(create, element))
      return element;
  return {};
}

}  // namespace ddb::sql
