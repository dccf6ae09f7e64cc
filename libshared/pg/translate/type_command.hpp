// CREATE, ALTER and DROP TYPE, of enumerations, composite types and ranges.
#pragma once

#include <string>
#include <vector>

#include "pg/type/composite.hpp"

namespace ddb::pg {

struct TypeCommand {
  enum class Kind : uint8_t { create, compose, range, add, rename, drop, nothing };
  Kind kind = Kind::nothing;
  std::vector<std::string> names;                     // one, but of drop
  std::vector<std::string> labels;                    // of create; the one to be added; the one to be renamed and its new name
  std::vector<Composite::Attribute> attributes = {};  // of compose
  std::string neighbour = {};                         // which the new label goes before, or behind; empty: it is the last
  uint32_t element = oid::unknown;                    // of range: one of ranged_types
  bool before = false;
  bool conditional = false;  // IF EXISTS, IF NOT EXISTS
};

}  // namespace ddb::pg
