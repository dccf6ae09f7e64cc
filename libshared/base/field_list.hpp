// The result of a struct's fields(): the members to serialize, in order.
#pragma once

#include <cstddef>

namespace ddb {

/// Its members are template arguments, not a std::tuple, which takes compilers seconds for all messages in a header.
template <auto... pointers>
struct FieldList {
  static constexpr size_t size = sizeof...(pointers);

  /// Calls `function` with a pointer to each member.
  template <class Function>
  static constexpr auto apply(Function&& function) -> decltype(function(pointers...)) {
    return function(pointers...);
  }
};

}  // namespace ddb
