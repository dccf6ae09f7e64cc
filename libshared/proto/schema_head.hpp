// The head of a schema: what every change of the schema compares and sets. Each database has its own.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.hpp"
#include "base/field_list.hpp"

namespace ddb::proto {

inline constexpr const char* schema_head_key = "schema/version";
/// N7: the last version that a recovered oracle knew, until somebody has compared it with the nodes' copy.
inline constexpr const char* schema_doubt_key = "schema/version_in_doubt";

/// What a program has to know to go by a schema (SC11).
struct SchemaLevel {
  uint32_t number = 0;
  std::string program;  // the first version that knows it

  static constexpr auto fields() { return FieldList<&SchemaLevel::number, &SchemaLevel::program>{}; }
};

/// On disk: append fields only.
struct SchemaHead {
  uint64_t version = 0;
  uint64_t next_id = 1;  // of a table, index, view or trigger
  Bytes committing{};    // the key of the draft whose rows and definitions are being committed (SC4); empty: none
  SchemaLevel level{};

  static constexpr auto fields() {
    return FieldList<&SchemaHead::version, &SchemaHead::next_id, &SchemaHead::committing, &SchemaHead::level>{};
  }
};

}  // namespace ddb::proto
