// Replaces integer literals with parameters, so that statements of the simple protocol that differ only in them are parsed and planned once.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::pg {

struct ParameterizedStatement {
  std::string text;              // with $1, $2 ...
  std::vector<int64_t> numbers;  // what these stand for: each has up to 9 digits
};

/// Numbers that are compared with something, added to it, or inserted; others stay. nullopt: there are none, or the statement is one in
/// which a number may mean more than its value.
std::optional<ParameterizedStatement> lifted(std::string_view statement);

}  // namespace ddb::pg
