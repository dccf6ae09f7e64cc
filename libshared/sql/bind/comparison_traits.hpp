// What decides how SQLite compares a value with others: its affinity and its collation.
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct ComparisonTraits {
  Affinity affinity = Affinity::blob;
  bool has_affinity = false;  // false: it is an expression, which takes the affinity of what it is compared with
  std::string collation{};    // in lower case; empty: it has none, and so compares as BINARY
  /// A column of a subquery has both 5 and 5.0, which its affinity must not convert into each other.
  bool mixes_numbers = false;
  /// False: the other fields are only the best guess, as for the arms of a compound that disagree.
  bool is_exact = true;

  static ComparisonTraits of(const Column& stored);
  static ComparisonTraits of(Affinity affinity) { return {.affinity = affinity, .has_affinity = true}; }

  bool is_binary() const { return collation.empty() || collation == "binary"; }
  /// True if both have the same affinity and collation.
  bool agrees_with(const ComparisonTraits& other) const {
    return affinity == other.affinity && has_affinity == other.has_affinity && collation == other.collation;
  }
};

/// SQLite's rules for a declared type (Datatypes In SQLite, section 3.1).
Affinity affinity_of_type(std::string_view type);
/// A declared type that has this affinity.
std::string_view type_with(Affinity affinity);

}  // namespace ddb::sql
