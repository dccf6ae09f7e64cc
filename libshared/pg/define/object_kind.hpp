// The kinds of objects without rows, as PostgreSQL's clients see them.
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
