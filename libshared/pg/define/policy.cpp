#include "pg/define/policy.hpp"

#include <cstddef>

#include "sql/catalog/row_security.hpp"

namespace ddb::pg {

std::string Policy::create_text(const sql::Schema& schema, std::string_view table) const {
  sql::SecurityNote note{sql::SecurityNote::Kind::policy,
                         {name, command, permissive ? "permissive" : "restrictive", visible, check}};
  note.texts.insert(note.texts.end(), roles.begin(), roles.end());
  return note.create_text(schema, table);
}

std::vector<Policy> policies_of(const sql::Schema& schema, std::string_view table) {
  constexpr ptrdiff_t first_role = 5;
  std::vector<Policy> out;
  for (const auto& [kind, texts, trigger, id] : sql::security_notes(schema, table, sql::SecurityNote::Kind::policy))
    if (std::ssize(texts) > first_role)
      out.push_back({texts[0],
                     texts[1],
                     texts[2] == "permissive",
                     texts[3],
                     texts[4],
                     {texts.begin() + first_role, texts.end()},
                     trigger,
                     id});
  return out;
}

}  // namespace ddb::pg
