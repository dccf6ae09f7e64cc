#include "pg/definer/view_renewal.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/names.hpp"
#include "pg/translate/view_source.hpp"
#include "sql/access/listing.hpp"
#include "sql/access/rights.hpp"

namespace ddb::pg {

std::vector<std::string> kept_by_successor(const sql::View& view, const sql::Schema& schema, const SessionState& state) {
  std::vector<std::string> out;
  for (const sql::Trigger* const trigger : schema.triggers_of(view.name)) out.push_back(trigger->sql);
  if (!schema.access) return out;
  const auto roles = state.roles() ? state.roles() : std::make_shared<const sql::Access>();
  const std::string name = sql::quote_name(view.name);
  std::ranges::move(sql::granting_statements(schema, *roles, view.id), std::back_inserter(out));
  const uint64_t owner = schema.access->owner_of(view.id);
  if (const sql::Role* const role = owner != state.environment.role ? roles->find(owner) : nullptr)
    out.push_back(fmt::format("ALTER VIEW {} OWNER TO {}", name, sql::quote_name(role->name)));
  return out;
}

}  // namespace ddb::pg
