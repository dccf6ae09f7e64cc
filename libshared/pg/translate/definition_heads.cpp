#include "pg/translate/definition_heads.hpp"

#include <algorithm>

#include "pg/parse/layout.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/type/identifier.hpp"
#include "sql/parse/edits.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg {

std::string with_trigger_name(std::string_view definition, std::string_view name) {
  SourceEditor editor{definition};
  editor.replace_object(sql::quote_name(name));
  return editor.text();
}

std::string present_definition(const TriggerCommand& command, const std::string& table, const sql::Schema& schema) {
  const TriggerLayout said = TriggerLayout::of(SourceText{command.definition});
  sql::Edits edits{command.definition};
  edits.replace(said.table.begin, said.table.end, shown_identifier(table));
  if (!said.condition.empty()) edits.replace(said.condition.begin + 1, said.condition.end - 1, command.condition);
  for (const sql::Trigger* const sibling : schema.triggers_of(table)) {
    const auto other = trigger_command(*sibling);
    if (!other || other->name != command.name || descriptor_of(*sibling).event != "UPDATE") continue;
    const SourceText stored{sibling->sql};
    const std::vector<PlacedName> present = TriggerLayout::of(stored).columns;
    for (size_t i = 0; i < std::min(said.columns.size(), present.size()); ++i)
      edits.replace(said.columns[i].begin, said.columns[i].end, shown_identifier(sql::unquote(stored.text(present[i]))));
    break;
  }
  return edits.apply();
}

}  // namespace ddb::pg
