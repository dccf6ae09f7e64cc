#include "pg/translate/trigger_names.hpp"

#include <fmt/format.h>

#include "sql/parse/head.hpp"

namespace ddb::pg {

/// The number follows the table, where it does not change the name and the event that a dump implies.
std::string unused_trigger_name(const sql::Schema& schema, const std::string& usual, std::string_view table, uint64_t own) {
  const auto is_taken = [&](const std::string& name) {
    const auto namesake = schema.triggers.find(schema.trigger_id(name));
    return namesake != schema.triggers.end() && namesake->first != own && !sql::same_name(namesake->second.table, table);
  };
  size_t end = usual.size();
  for (const std::string_view event : {", insert", ", update", ", delete", ", truncate"})
    if (usual.ends_with(event)) end -= event.size();
  std::string name = usual;
  for (int number = 2; is_taken(name); ++number) name = std::string{usual}.insert(end, fmt::format(" {}", number));
  return name;
}

std::string with_unused_trigger_name(const sql::Schema& schema, std::string create, uint64_t own) {
  const sql::ParsedStatement s = sql::parse_statement(create);
  if (s.head.object.empty()) return create;
  const std::string name = unused_trigger_name(schema, s.head.object.back(), s.own_name(s.head.on_table), own);
  if (name == s.head.object.back()) return create;
  const sql::Token old = s.tokens[s.head.name.last - 1];
  return create.replace(old.offset, old.size, sql::quote_name(name));
}

}  // namespace ddb::pg
