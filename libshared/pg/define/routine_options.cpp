#include "pg/define/routine_options.hpp"

#include "pg/parse/layout.hpp"

namespace ddb::pg {

std::vector<RoutineOption> routine_options(const Node& root, std::string_view statement) {
  const Node& list = root[root.is("AlterFunctionStmt") ? "actions" : "options"];
  const SourceText source{statement};
  std::vector<RoutineOption> out;
  for (size_t i = 0; i < list.size(); ++i) {
    const Node& option = list.at(i);
    const size_t end = i + 1 < list.size() ? list.at(i + 1).offset() : options_end(root, statement);
    RoutineOption one{std::string{option["defname"].text()}, std::string{source.trimmed_text({option.offset(), end})},
                      option.offset()};
    if (one.name == "set") one.name += " " + sql::to_lower(option["arg"]["name"].text());
    if (option["arg"]["kind"].text().starts_with("VAR_RESET")) one.text.clear();
    out.push_back(std::move(one));
  }
  return out;
}

size_t options_end(const Node& root, std::string_view statement) {
  const SourceText source{statement};
  if (root["sql_body"]) return BodyLayout::of(source, root["sql_body"]).begin;
  const size_t end = source.end();
  const size_t last = source.token_at(end) - 1, word = source.tokens()[last].offset;
  // The tree leaves out a closing RESTRICT, but has a value that is called so.
  const bool is_noise = source.tokens().is(last, "RESTRICT") && word > offsets_within(root).end;
  return is_noise ? word : end;
}

}  // namespace ddb::pg
