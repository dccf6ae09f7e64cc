#include "pg/define/object_kind.hpp"

#include "pg/translate/routine.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

ObjectKind kind_of_object(const sql::View& view) {
  struct KindOf {
    ObjectKind operator()(const sql::ViewText&) const { return ObjectKind::view; }
    ObjectKind operator()(const sql::ModuleTable&) const { return ObjectKind::view; }
    ObjectKind operator()(const sql::MaterializedQuery&) const { return ObjectKind::materialized_query; }
    ObjectKind operator()(const sql::PartitionDescriptor&) const { return ObjectKind::partition; }
    ObjectKind operator()(const sql::EnumDescriptor&) const { return ObjectKind::enumeration; }
    ObjectKind operator()(const sql::CompositeDescriptor&) const { return ObjectKind::composite; }
    ObjectKind operator()(const sql::RangeTypeDescriptor&) const { return ObjectKind::range; }
    ObjectKind operator()(const sql::DomainDescriptor&) const { return ObjectKind::domain; }
    ObjectKind operator()(const sql::RoutineDescriptor&) const { return ObjectKind::routine; }
    ObjectKind operator()(const sql::NamespaceDescriptor&) const { return ObjectKind::schema; }
    ObjectKind operator()(const sql::ExtensionDescriptor&) const { return ObjectKind::extension; }
  };
  const ObjectKind kind = std::visit(KindOf{}, descriptor_of(view).object);
  // A routine whose source cannot be read is listed and dropped as a view.
  return kind == ObjectKind::routine && !Routine::of(view) ? ObjectKind::view : kind;
}

}  // namespace ddb::pg
