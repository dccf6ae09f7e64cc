#include "pg/define/routine_options.hpp"

#include "pg/parse/scan.hpp"

namespace ddb::pg {

std::vector<RoutineOption> routine_options(const Node& list, std::string_view statement) {
  const Tokens tokens = scan(statement);
  std::vector<RoutineOption> out;
  for (size_t i = 0; i < list.size(); ++i) {
    const Node& option = list.at(i);
    const size_t end = i + 1 < list.size() ? list.at(i + 1).offset() : options_end(statement, option.offset());
    RoutineOption one{std::string{option["defname"].text()},
                      std::string{tokens.cut(tokens.index_at(option.offset()), tokens.index_at(end))}, option.offset()};
    if (one.name == "set") one.name += " " + sql::to_lower(option["arg"]["name"].text());
    if (option["arg"]["kind"].text().starts_with("VAR_RESET")) one.text.clear();
    out.push_back(std::move(one));
  }
  return out;
}

size_t options_end(std::string_view statement, size_t offset) {
  const Tokens tokens = scan(statement);
  size_t at = tokens.index_at(offset);
  while (at < tokens.last() && !tokens.is_any(at, {"RETURN", "RESTRICT", ";"})) at = tokens.next_outside(at);
  return tokens[at].offset;
}

}  // namespace ddb::pg
