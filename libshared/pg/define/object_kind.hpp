// What a stored view stands for. SQLite has no other objects without rows, so types, routines and schemas are views to it.
#pragma once

#include <cstdint>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

enum class ObjectKind : uint8_t {
  view,
  materialized_query,
  partition,
  enumeration,
  composite,
  range,
  domain,
  routine,
  schema,
  extension
};

ObjectKind kind_of_object(const sql::View& view);

constexpr bool is_type_kind(ObjectKind kind) { return kind >= ObjectKind::enumeration && kind <= ObjectKind::domain; }

}  // namespace ddb::pg
