// Finds the domains that constrain a value: those of its type, and those of its elements and fields.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Of domains over each other.
constexpr size_t domain_depth_max = 16;

/// Returns the type below an array of a domain over `base`. No type has arrays as elements, so an array of strings holds their texts.
/// That is never `base` itself, and so tells the array from one of its elements.
uint32_t domain_array_type(uint32_t base);

/// Returns DomainDescriptor::base_type(), without parsing the source again.
std::string_view base_type_of(const sql::DomainDescriptor& domain);

struct TypeDomains {
  /// `type`: below all domains. `domain`: as DeclaredType has it.
  static TypeDomains of(const sql::Schema& schema, uint32_t type, std::string domain);
  bool empty() const { return own.empty() && container.empty(); }

  /// The domains of the whole value, each after the one that it is based on. They belong to the schema.
  std::vector<const sql::SchemaObject*> own = {};
  /// The array or composite type whose parts have domains, as a cast spells it; empty: there is none.
  std::string container = {};
  /// The domain of its elements if these are arrays themselves; else nullptr.
  const sql::SchemaObject* inner_arrays = nullptr;
};

}  // namespace ddb::pg
