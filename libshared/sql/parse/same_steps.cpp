#include "sql/parse/same_steps.hpp"

#include <string>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

bool have_same_steps(std::string_view one, std::string_view other) {
  const auto words_of = [](std::string_view trigger) {
    const ParsedStatement s = parse_statement(trigger);
    std::vector<std::string> words;
    for (size_t i = s.head.on_table.last; i < s.tokens.size(); ++i)
      words.push_back(s.is_identifier(i) ? to_lower(s.name(i)) : std::string{s.at(i)});
    return words;
  };
  return words_of(one) == words_of(other);
}

}  // namespace ddb::sql
