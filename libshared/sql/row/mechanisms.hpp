// Optimizations that a session can switch off. None of them changes an answer, which tests check by comparing both settings.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace ddb::sql {

enum class Mechanism : uint8_t {
  statistics,       // estimates come from samples of the tables
  limits,           // an ordered read is priced by the rows that LIMIT needs
  null_order,       // indexes serve NULLS FIRST and NULLS LAST
  extremes,         // min() and max() read one end of an index
  expressions,      // indexes on expressions serve conditions and orders
  conditions,       // conditions are simplified by their constant parts, and extended by what they imply
  semi_joins,       // the smaller side of EXISTS drives the join
  batch_lookups,    // look-ups for many outer rows share a request
  batch_checks,     // the checks of a statement's constraints leave together
  cache_in_memory,  // a loaded table stays in memory while it fits
  numeric_sums,     // sums of numeric compute their arguments in one call
  write_in_memory,  // a transaction keeps its writes in memory while they fit
  fragments,        // other gateways share a large query; sums of floats may differ in their last digits (FR7)
  fragment_costs,   // a query is only split if that pays
  prefetch,         // the rows of statements that are known in advance are read together
  join_keys,        // a join passes its keys into a subquery that would be computed whole
  join_indexes,     // the rows of a subquery are found by the keys of its join, not compared with each row
  shared_loads,     // the calls of stable functions in a query share the tables that they have loaded
};

/// In the order of the enumerators, as PRAGMA disabled_mechanisms takes them.
inline constexpr auto mechanism_names =
    std::to_array<std::string_view>({"statistics", "limits", "null_order", "extremes", "expressions", "conditions", "semi_joins",
                                     "batch_lookups", "batch_checks", "cache_in_memory", "numeric_sums", "write_in_memory",
                                     "fragments", "fragment_costs", "prefetch", "join_keys", "join_indexes", "shared_loads"});

inline std::optional<Mechanism> find_mechanism(std::string_view name) {
  const auto* const found = std::ranges::find(mechanism_names, name);
  if (found == mechanism_names.end()) return std::nullopt;
  return static_cast<Mechanism>(found - mechanism_names.begin());
}

/// The set of those that are on: by default all.
class Mechanisms {
 public:
  bool has(Mechanism mechanism) const { return (disabled_ & bit(mechanism)) == 0; }
  void disable(Mechanism mechanism) { disabled_ |= bit(mechanism); }

 private:
  static uint32_t bit(Mechanism mechanism) { return uint32_t{1} << static_cast<int>(mechanism); }

  uint32_t disabled_ = 0;
};

}  // namespace ddb::sql
