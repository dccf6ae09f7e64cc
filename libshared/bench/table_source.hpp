// A table of a benchmark: how it is made, and its first rows.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace ddb::bench {

struct TableSource {
  std::string name;
  std::string columns;  // between the parentheses of CREATE TABLE
  std::string index;    // the columns of a secondary index; empty: none
  uint64_t parts = 0;
  /// The rows of a part (from 0), in the text format of COPY: a few MB at most, and the same for the same seed.
  std::function<std::string(uint64_t part)> rows;
};

}  // namespace ddb::bench
