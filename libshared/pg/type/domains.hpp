// Finds the domains that constrain a value: those of its type, and those of its elements and fields.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Of domains over each other.
constexpr size_t domain_depth_max = 16;

struct TypeDomains {
  /// `type`: below all domains. `domain`: as DeclaredType has it.
  static TypeDomains of(const sql::Schema& schema, uint32_t type, std::string domain);
  bool empty() const { return own.empty() && container.empty(); }

  /// The domains of the whole value, each after the one that it is based on. They belong to the schema.
  std::vector<const sql::SchemaObject*> own = {};
  /// The array or composite type whose parts have domains, as a cast spells it; empty: there is none.
  std::string container = {};
};

}  // namespace ddb::pg
