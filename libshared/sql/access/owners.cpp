#include "sql/access/owners.hpp"

#include <algorithm>

#include "sql/access/hidden_objects.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/tree/stored_texts.hpp"

namespace ddb::sql {

Error owner_is_missing(const std::string& object) {
  return access_error(SqlState::insufficient_privilege,
                      "permission denied for " + object + ": the role that owned it does not exist any more",
                      "a superuser can give it another owner: ALTER TABLE, VIEW or FUNCTION ... OWNER TO");
}

bool acts_as_owner(const Schema& schema, uint64_t object) {
  if (schema.routines.contains(object)) return runs_as_owner(schema.routines.at(object));
  if (!schema.tables.contains(object)) return schema.views.contains(object);
  const Table& table = schema.tables.at(object);
  return schema.has_triggers_or_rules(table.name) || !descriptor_of(table).expiry.empty() ||
         materialized_query_of(schema, table) != nullptr || (table.text && table.text->content == Content::external);
}

/// Returns the view if it is new in `found`.
static const View* add_view_named(std::string_view name, const Schema& schema, std::vector<const View*>& found) {
  const View* const view = schema.find_view(name);
  const bool is_new = view != nullptr && view->kind() != ObjectKind::partition && std::ranges::count(found, view) == 0;
  return is_new ? found.emplace_back(view) : nullptr;
}

std::vector<const View*> views_named_by(std::vector<std::string_view> texts, const Schema& schema) {
  std::vector<const View*> found;
  const auto add = [&](std::string_view name) {
    if (const View* const view = add_view_named(name, schema, found)) texts.emplace_back(view->sql);
  };
  for (size_t next = 0; next < texts.size();) for_each_name(texts[next++], add);
  return found;
}

std::vector<const View*> views_named_by(const ParsedStatement& query, const Schema& schema) {
  std::vector<const View*> found;
  const auto add = [&](std::string_view name) { add_view_named(name, schema, found); };
  for_each_name(query, add);
  for (size_t next = 0; next < found.size();) for_each_name(*parsed_once(schema, found[next++]->sql), add);
  return found;
}

bool belongs_to_superuser(uint64_t object, const Access& grants, const Access& roles) {
  const uint64_t owner = grants.owner_of(object);
  const Role* const role = roles.find(owner);
  return owner == everybody || (role != nullptr && role->superuser);
}

}  // namespace ddb::sql
