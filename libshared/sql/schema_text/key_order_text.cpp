#include "sql/schema_text/key_order_text.hpp"

#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/definition_text.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

std::string with_key_orders_hidden(std::string_view create) {
  DefinitionText text{create};
  for (const DefinitionText::KeyPart& part : text.key_parts())
    if (!part.collation.empty() && (part.collation.starts_with("pg_") || involves_language(part.collation)))
      text.hide_collation(part);
  return text.print();
}

std::optional<std::string> with_key_orders_restored(const ParsedStatement& create) {
  if (!has_mark(create.text, key_order_begin)) return std::nullopt;
  DefinitionText text{create.text};
  for (const DefinitionText::KeyPart& part : text.key_parts())
    if (!part.hidden_collation.empty()) text.restore_collation(part);
  return text.is_changed() ? std::optional{text.print()} : std::nullopt;
}

}  // namespace ddb::sql
