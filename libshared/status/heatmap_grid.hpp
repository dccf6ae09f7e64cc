// Arranges the output of ddb-split hot as a grid of load by key and time.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/bytes.hpp"

namespace ddb::status {

/// A range at one moment.
struct HeatPoint {
  uint64_t millis = 0;  // Unix
  Bytes key;            // where it begins
  std::string table;    // that this is of
  std::string start;    // the same as people write it
  double heat = 0;
};

/// Bands of keys by columns of time.
struct HeatGrid {
  struct Band {
    Bytes key;
    std::string table;
    std::string start;
    std::vector<double> heat;  // by column, the highest there was; negative: nobody knows
  };

  std::vector<Band> bands;      // by key
  std::vector<uint64_t> times;  // where columns begin, Unix milliseconds
  uint64_t end = 0;             // of the last one
  double most = 0;              // at least what any range had: a number that is easily parted in four
};

/// A range reaches up to the next one that there was at the same moment. So many bands and columns at most: beyond, neighbours are
/// laid together.
HeatGrid lay_out(std::vector<HeatPoint> points, size_t bands_max, size_t columns_max);

}  // namespace ddb::status
