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
  std::vector<int64_t> numbers;  // the parameters' values, of up to 9 digits each
};

/// Replaces only numbers that are compared, added or inserted. Returns nullopt if there are none, or if replacing them could
/// change the statement's meaning.
std::optional<ParameterizedStatement> lifted(std::string_view statement);

}  // namespace ddb::pg
