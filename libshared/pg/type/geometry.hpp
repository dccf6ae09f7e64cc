// Values of point, lseg, line, box, path, polygon and circle. They are stored as the text that PostgreSQL shows.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "pg/type/error.hpp"

namespace ddb::pg {

struct Shape {
  uint32_t type;
  /// x and y of each point, of a box the upper right one first; then a circle's radius. Of a line A, B and C.
  std::vector<double> numbers;
  bool open = false;  // a path in brackets

  /// 22P02.
  static SqlResult<Shape> of(std::string_view text, uint32_t type);
  /// 22P03, 22P02.
  static SqlResult<Shape> of_bytes(BytesView bytes, uint32_t type);
  std::string text() const;
  Bytes bytes() const;
};

/// Clients write semicolons between the boxes of an array, which is stored as all arrays are. One that is stored stays.
std::string boxes_with_commas(std::string_view array);
/// The other way.
std::string boxes_with_semicolons(std::string_view array);

}  // namespace ddb::pg
