// What tpcc and ycsb share: clients of PostgreSQL's protocol that load tables, and run operations in a closed loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cli/tool.hpp"
#include "closed_loop.hpp"
#include "env/random.hpp"
#include "pg_client.hpp"

namespace ddb::bench {

struct PgOptions {
  LoadOptions load;
  Duration timeout = std::chrono::seconds{10};
  std::vector<std::string> servers;  // none: DDB_PG
  uint64_t seed = 1;
};

struct PgOperation {
  size_t kind = 0;                     // among the names that measure() gets
  std::function<void(PgClient&)> run;  // again after each conflict or deadlock
  std::function<void(const Result<void>&)> ended = nullptr;
};

class PgBench {
 public:
  PgBench(cli::Context& context, const PgOptions& options) : context_{context}, options_{options} {}

  /// Connects all clients. Errors: usage, unavailable.
  Result<void> connect();

  /// Runs statements on the first connection, without a time limit.
  Result<void> once(const std::function<void(PgClient&)>& statements);

  /// Replaces the tables, and prints a row for each. The clients share the parts of a table.
  Result<void> load(const std::vector<TableSource>& tables);

  /// Runs what `next` chooses for a client (from 0), and prints a row for each kind of operation and one for all.
  Result<void> measure(const std::string& workload, const std::vector<std::string>& kinds,
                       const std::function<PgOperation(uint32_t client, Random&)>& next);

 private:
  /// On the first `clients` connections at once. Returns the first error.
  Result<void> together(size_t clients, const std::function<void(PgClient&)>& statements);
  Result<uint64_t> fill(const TableSource& table);
  Result<void> attempt(PgClient& client, const PgOperation& operation, uint64_t& retries) const;

  cli::Context& context_;
  const PgOptions& options_;
  net::Loop loop_;
  client::Fibers fibers_{loop_};
  std::vector<std::unique_ptr<PgClient>> clients_;
};

}  // namespace ddb::bench
