// The twelve consistency conditions of TPC-C (clause 3.3.2).
#pragma once

#include "bench/tpcc_input.hpp"
#include "cli/tool.hpp"
#include "pg_bench.hpp"

namespace ddb::bench::tpcc {

/// Prints a row for each. Each is one statement, so transactions may run meanwhile. failed: one is violated.
Result<void> check_conditions(cli::Context& context, PgBench& bench, const Scale& scale);

}  // namespace ddb::bench::tpcc
