// The metadata record of a long job that is under way, for ddb-status events.
#pragma once

#include <cstdint>
#include <string>

#include "base/field_list.hpp"

namespace ddb::proto {

// work/<lease, 20 digits>   Work, under that lease; each database has its own
inline constexpr const char* work_prefix = "work/";

/// New members at the end.
struct Work {
  std::string kind;  // one word: "index", "backup"
  std::string what;  // "index by_name of person"
  std::string unit;  // of the next two, in the plural; empty: it counts nothing
  uint64_t done = 0;
  uint64_t total = 0;    // zero: unknown
  uint64_t seconds = 0;  // since it began

  bool operator==(const Work&) const = default;
  static constexpr auto fields() {
    return FieldList<&Work::kind, &Work::what, &Work::unit, &Work::done, &Work::total, &Work::seconds>{};
  }
};

}  // namespace ddb::proto
