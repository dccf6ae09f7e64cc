// Statements of the simple protocol that differ in their whole numbers alone: with parameters in their place they are one, and are read and
// planned once.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::pg {

struct LiftedStatement {
  std::string text;              // with $1, $2 ...
  std::vector<int64_t> numbers;  // what these stand for: each has up to 9 digits
};

/// Numbers that are compared with something, added to it, or inserted; others stay. nullopt: there are none, or the statement is one in
/// which a number may mean more than its value.
std::optional<LiftedStatement> lifted(std::string_view statement);

}  // namespace ddb::pg
