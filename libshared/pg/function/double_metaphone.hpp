// Lawrence Philips's Double Metaphone, with the results of PostgreSQL's extension fuzzystrmatch.
#pragma once

#include <string>
#include <string_view>

namespace ddb::pg {

/// Each has four letters at most.
struct MetaphoneCodes {
  std::string primary;
  std::string alternate;  // of another pronunciation, or the same
};

/// Takes any bytes, in linear time. Any thread.
MetaphoneCodes double_metaphone(std::string_view text);

}  // namespace ddb::pg
