// ddb-bench tpcc: the tables, transactions and consistency conditions of TPC-C.
#pragma once

#include <cstdint>
#include <string>

#include "cli/tool.hpp"
#include "pg_bench.hpp"

namespace ddb::bench {

struct TpccOptions {
  PgOptions pg;
  std::string step;  // load, run or check
  uint32_t warehouses = 1;
  uint32_t shrink = 1;
  std::string isolation = "serializable";
};

Result<void> run_tpcc(cli::Context& context, const TpccOptions& options);

}  // namespace ddb::bench
