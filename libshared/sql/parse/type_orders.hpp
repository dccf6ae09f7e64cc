// Collations of keys that a higher layer implements: the orders of PostgreSQL's types (pg/type/type_order.hpp), and those of
// languages, whose names are parsed here.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "codec/key.hpp"

namespace ddb::sql {

/// Returns nullptr for a name that it does not know.
using TypeOrderFactory = std::unique_ptr<const codec::TextOrder> (*)(std::string_view name);

/// For the whole process. A program that writes or looks up rows calls it before it opens a schema.
void use_type_orders(TypeOrderFactory factory);
/// The result lives as long as the process; nullptr: there is no such order. Any thread.
const codec::TextOrder* find_type_order(const std::string& name);

/// The name of a language's order says all that a machine needs to compute it. It is stored, and its case does not count:
///
///   de-AT-x-icu     en-US-x-libc     und-u-ks-level2-x-icu-loose-81724
struct LanguageName {
  static constexpr std::string_view of_bytes = "c";

  std::string_view tag = of_bytes;  // of BCP 47; it refers to the parsed name
  bool is_libc = false;             // punctuation and case as in the C library
  bool has_ascii_case = false;      // "-ascii": no other letters have a case
  bool is_loose = false;            // "-loose": nondeterministic, so different texts may be equal
  bool folds_case = false;          // "-lower": it compares the texts in lower case, for citext
  uint32_t number = 0;              // tells apart the collations that users have created; zero: it is none

  /// Takes a name whose part behind the tag is in lower case. nullopt: it is that of another order.
  static std::optional<LanguageName> parse(std::string_view name);
  std::string text() const;
};

/// True for a language's order in which only the same bytes are equal.
bool has_byte_equality(std::string_view order);
/// True for a language's order, and for that of a container with one.
bool involves_language(std::string_view order);

}  // namespace ddb::sql
