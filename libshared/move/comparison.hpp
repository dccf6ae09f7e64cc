// Compares the rows of one table on two sides, in any order, without keeping them.
#pragma once

#include <array>
#include <functional>

#include "move/table.hpp"

namespace ddb::move {

/// Passes each row to its argument: a line of COPY's text format with the table's `columns`, then its `generated` ones.
/// Every call must yield the same rows.
using Scan = std::function<void(const std::function<void(std::string_view line)>&)>;

struct Comparison {
  struct Difference {
    std::string row;  // "id=7"
    std::string how;  // "only in ddb", "differs in price, name"
    bool operator==(const Difference&) const = default;
  };
  std::array<uint64_t, 2> rows{};         // in PostgreSQL and in ddb
  std::vector<Difference> differences{};  // empty: the sides are equal
};

/// Sums up 64-bit hashes of the rows in 65536 buckets. If sums differ, a second scan collects the rows of a few such buckets,
/// to name from one to `differences_max` of them.
Comparison compare(const Table& table, const Scan& postgres, const Scan& ddb, size_t differences_max);

}  // namespace ddb::move
