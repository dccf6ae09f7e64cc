// The values in a partition's stored FOR VALUES.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::sql {

/// Which rows a partition has. Without any values it is the default partition.
struct PartitionBound {
  struct Value {
    enum class Kind : uint8_t { minimum, given, maximum, null };
    Kind kind = Kind::given;
    std::string text = {};  // as its column stores it

    bool operator==(const Value&) const = default;
  };
  std::vector<Value> listed = {};
  std::vector<Value> from = {};  // inclusive; one for each column of the key
  std::vector<Value> to = {};    // exclusive
  int64_t modulus = 0;           // zero: it is no hash partition
  int64_t remainder = 0;

  /// Of PartitionDescriptor::bound.
  static PartitionBound decode(std::string_view words);
  bool is_default() const { return listed.empty() && from.empty() && modulus == 0; }
};

}  // namespace ddb::sql
