// How information_schema tells a type, which it does in the same words of columns, functions and domains.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "pg/catalog/values.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// ARRAY, USER-DEFINED, or the type's own words.
std::string data_type_of(uint32_t type);

struct UserType {
  std::string schema;  // of what PostgreSQL has itself: pg_catalog
  std::string name;    // int4, _int4

  Place place() const { return {schema, name}; }
};
UserType user_type_of(const sql::Schema& schema, uint32_t type);

/// Each is absent for a type that has no such size.
struct TypeSizes {
  std::optional<int64_t> characters, octets;
  std::optional<int64_t> precision, radix, scale;
  std::optional<int64_t> second_digits;
};
TypeSizes sizes_of(const DeclaredType& type);

/// Fills data_type, lengths, precisions and udt_ of the last row.
void describe_type(catalog::Rows& rows, const sql::Schema& schema, const DeclaredType& type);

}  // namespace ddb::pg
