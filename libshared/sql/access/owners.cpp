#include "sql/access/owners.hpp"

#include <algorithm>
#include <span>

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

/// `texts`: as for_each_name() takes them.
static std::vector<const View*> views_named_in(const auto& texts, const Schema& schema) {
  std::vector<const View*> found;
  const auto add = [&](std::string_view name) {
    const View* const view = schema.find_view(name);
    if (view != nullptr && view->kind() != ObjectKind::partition && std::ranges::count(found, view) == 0) found.push_back(view);
  };
  const auto search = [&](const auto& text) { for_each_name(text, add); };
  for (const auto& text : texts) search(text);
  for (size_t next = 0; next < found.size();) search(*parsed_once(schema, found[next++]->sql));
  return found;
}

std::vector<const View*> views_named_by(const std::vector<std::string_view>& texts, const Schema& schema) {
  return views_named_in(texts, schema);
}

std::vector<const View*> views_named_by(const ParsedStatement& query, const Schema& schema) {
  return views_named_in(std::span{&query, 1}, schema);
}

bool belongs_to_superuser(uint64_t object, const Access& grants, const Access& roles) {
  const uint64_t owner = grants.owner_of(object);
  const Role* const role = roles.find(owner);
  return owner == everybody || (role != nullptr && role->superuser);
}

}  // namespace ddb::sql
