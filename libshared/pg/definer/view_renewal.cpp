#include "pg/definer/view_renewal.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/names.hpp"
#include "pg/translate/view_source.hpp"
#include "sql/access/listing.hpp"
#include "sql/access/rights.hpp"

namespace ddb::pg {

namespace {

bool lists_all(const std::string& query) {
  const sql::ParsedStatement s = sql::parse_statement(query);
  for (size_t i = 1; i < s.tokens.size(); ++i)
    if (s.symbol(i, "*") && (s.is(i + 1, "FROM") || s.symbol(i + 1, ","))) return true;
  return false;
}

bool lists_rows_of(const sql::View& view, const std::string& relation) {
  // An earlier release has kept the * of a view, which would get the new columns too.
  return (view.sql.contains("pg_record(") || view.sql.contains("pg_json_row(")) && !sql::same_name(view.name, relation) &&
         speaks_of(view.sql, relation) && !lists_all(kept_query(view));
}

}  // namespace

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

bool has_views_of_rows(const sql::Schema& schema, const std::string& relation) {
  return std::ranges::any_of(schema.views, [&](const auto& entry) { return lists_rows_of(entry.second, relation); });
}

std::vector<std::string> renewed_views_of_rows(const sql::Schema& schema, const std::string& relation,
                                               const SessionState& state) {
  const auto roles = state.roles();
  const bool is_limited = roles && schema.access && state.environment.role != sql::everybody;
  const auto rights = is_limited ? sql::Rights::of(*roles, schema.access, state.environment.role) : sql::Rights{};
  std::vector<std::string> out;
  for (const auto& [id, view] : schema.views) {
    if (!lists_rows_of(view, relation) || !rights || !rights->owns(id)) continue;
    const auto again = translated_again(view, schema, state.settings.zone());
    if (!again || *again == view.sql) continue;
    out.insert(out.end(), {"DROP VIEW " + sql::quote_name(view.name), *again});
    std::ranges::move(kept_by_successor(view, schema, state), std::back_inserter(out));
  }
  return out;
}

}  // namespace ddb::pg
