// ddb-bench ycsb: the table and the workloads A to F of YCSB.
#pragma once

#include <cstdint>
#include <string>

#include "cli/tool.hpp"
#include "pg_bench.hpp"

namespace ddb::bench {

struct YcsbOptions {
  PgOptions pg;
  std::string step;  // load, or a to f
  uint64_t records = 100'000;
  std::string distribution;  // empty: the workload's
};

Result<void> run_ycsb(cli::Context& context, const YcsbOptions& options);

}  // namespace ddb::bench
