#include "pg/define/object_kind.hpp"

#include "pg/define/materialized.hpp"
#include "pg/define/partition.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/extensions.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/range.hpp"

namespace ddb::pg {

ObjectKind kind_of_object(const sql::View& view) {
  if (!namespace_of(view).empty()) return ObjectKind::schema;
  if (!materialized_by(view.name).empty()) return ObjectKind::materialized_query;
  if (is_extension_note(view)) return ObjectKind::extension;
  if (Routine::of(view)) return ObjectKind::routine;
  if (Enumeration::of(view)) return ObjectKind::enumeration;
  if (Composite::of(view)) return ObjectKind::composite;
  if (RangeType::of(view)) return ObjectKind::range;
  if (Domain::of(view)) return ObjectKind::domain;
  return Partition::of(view) ? ObjectKind::partition : ObjectKind::view;
}

}  // namespace ddb::pg
