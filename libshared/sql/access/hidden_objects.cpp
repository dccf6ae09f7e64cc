#include "sql/access/hidden_objects.hpp"

#include <string>

namespace ddb::sql {

bool is_hidden_object(const SchemaObject& object) {
  const ObjectKind kind = object.kind();
  return kind != ObjectKind::view && kind != ObjectKind::partition && kind != ObjectKind::module_table;
}

const View* materialized_query_of(const Schema& schema, const Table& table) {
  const View* const view = schema.views.empty() ? nullptr : schema.find_view(table.name + std::string{materialized_query_suffix});
  return view != nullptr && view->kind() == ObjectKind::materialized_query ? view : nullptr;
}

Rightset effective_rights(const Schema& schema, uint64_t object) {
  if (schema.routines.contains(object)) return routine_rights;
  if (schema.namespaces.contains(object)) return schema_rights;
  const auto found = schema.objects().find(object);
  return found != schema.objects().end() && is_hidden_object(found->second) ? 0 : ~Rightset{0};
}

}  // namespace ddb::sql
