// Reads and replaces parts of arrays, in any number of dimensions (PostgreSQL 15, sections 8.15.3 and 8.15.4).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "pg/type/array.hpp"

namespace ddb::pg {

/// Inclusive subscripts in one dimension. The defaults stand for bounds that are omitted.
struct SliceBounds {
  int64_t first = INT32_MIN;
  int64_t last = INT32_MAX;
};

/// The result counts from 1. Further dimensions stay whole.
std::string slice_of(std::string_view array, std::span<const SliceBounds> bounds);

/// Replaces a slice by the first of these elements. Only an empty array, or one of one dimension, grows. 2202E, 54000.
SqlResult<std::string> with_slice(std::string_view array, std::vector<SliceBounds> bounds, const Array& elements);

}  // namespace ddb::pg
