// The nine tables of TPC-C (clause 1.3), and what they hold before the first transaction (clause 4.3.3).
#pragma once

#include <cstdint>
#include <vector>

#include "bench/table_source.hpp"
#include "bench/tpcc_input.hpp"

namespace ddb::bench::tpcc {

/// Their names begin with "tpcc_". Rows are in the order of their keys. The warehouses come last, so a load that broke off has none.
std::vector<TableSource> tables(const Scale& scale, uint64_t seed);

}  // namespace ddb::bench::tpcc
