// Replaces the parameters of a text. They are tokens of their own, so this needs no grammar.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::pg {

/// The text with `replacement(n)` in place of each $n, unless that is empty.
std::string with_parameters_as(std::string_view text, const std::function<std::string(size_t)>& replacement);

/// SQLite looks each ?N up among all others unless they ascend, which takes seconds for thousands. This gives each its own number, in order.
struct ParametersInOrder {
  /// nullopt: they are few, or ascend.
  static std::optional<ParametersInOrder> of(std::string_view sql);

  std::string sql;
  std::vector<size_t> numbers;  // that they had
};

}  // namespace ddb::pg
