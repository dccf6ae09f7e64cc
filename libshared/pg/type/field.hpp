// A column of a result, and the two formats of its values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace ddb::pg {

enum class Format : uint16_t { text = 0, binary = 1 };

/// What Describe tells of a column of rows.
struct Field {
  std::string name;
  uint32_t type = 0;
  int16_t type_size = -1;  // of varying length: -1
  int32_t modifier = -1;
  Format format = Format::text;
  uint32_t relation = 0;          // whose column it is; zero: of none
  int16_t place = 0;              // there, from 1
  std::vector<Field> parts = {};  // in binary format: of a record, or of those in an array
  uint32_t declared = 0;          // of a part with a domain: its type in the catalogs, and that of its elements
  uint32_t declared_element = 0;
};

}  // namespace ddb::pg
