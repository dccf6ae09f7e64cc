// New nodes by example, where builders would be hard to read.
//
//   build::fill<"iif(_1 < '', _1 * 1.0, _1)">(value)
//
// The example is a constant, which a process parses once. Its holes _1 to _9 give way to nodes, so no operand can change its shape.
#pragma once

#include <algorithm>
#include <array>
#include <span>
#include <variant>

#include "sql/tree/build.hpp"

namespace ddb::sql::build {

/// A subtree fills the place of an expression or of a table. Several fill that of an item of a list, where expressions may stand for
/// results. A token, such as quoted() makes, fills that of a name.
using Filling = std::variant<Subtree, Subtrees, Subtree::Piece>;

template <size_t size>
struct Example {
  // NOLINTNEXTLINE(google-explicit-constructor): a literal becomes the argument of a template
  consteval Example(const char (&literal)[size]) { std::ranges::copy(literal, text.begin()); }
  std::array<char, size> text{};
};

/// Of an expression or a query. It is never destroyed, because programs run statements while they end.
const ParsedStatement& parsed_example(const char* text);
Subtree filled(const ParsedStatement& example, std::span<const Filling> fillings);

/// Any thread.
template <Example example>
Subtree fill(const auto&... fillings) {
  static const ParsedStatement& parsed = parsed_example(example.text.data());
  return filled(parsed, std::array<Filling, sizeof...(fillings)>{Filling{fillings}...});
}

}  // namespace ddb::sql::build
