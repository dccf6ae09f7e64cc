// Applies a rule of expiry: chooses its time, its zones and its session, and keeps to a rate.
#pragma once

#include <cstdint>
#include <functional>

#include "gateway/gateway.hpp"
#include "sql/catalog/job_list.hpp"
#include "sql/table_expiry.hpp"

namespace ddb::jobs {

inline constexpr const char* config_expire_rate = "config/expire_rate";          // rows a second; 0: no limit
inline constexpr const char* config_expire_interval = "config/expire_interval";  // seconds between two runs of upkeep; 0: never

struct ExpirySettings {
  uint64_t rows_per_second = 1000;  // zero: no limit
  std::chrono::seconds interval{300};
};

/// Errors: of env::Meta.
Result<ExpirySettings> read_expiry_settings(env::Meta& meta);

/// The time by this machine's clock, unless most servers contradict it (CK6).
uint64_t unix_millis();

struct RunOptions {
  bool dry_run = false;          // expired rows are only counted
  uint64_t rows_per_second = 0;  // of expiry; zero: no limit
  uint32_t batch_rows = sql::ExpiryOptions{}.batch_rows;
  std::function<bool()> is_stopping = [] { return false; };  // asked while a job waits or computes
};

/// What one run of a job has done. A schema change sets only `done`.
struct RunResult {
  Result<void> done{};
  sql::ExpiryCounts counts{};
  bool awaits_load = false;  // JB5; `done` explains it
  Duration search_time{};    // the longest that it has worked without a pause, which is for a query
};

/// In a fiber of a gateway that is open on the main database. Statements have the rights of the table's owner, who may have written its triggers.
class Expirer {
 public:
  /// Borrows both arguments.
  Expirer(gateway::Gateway& gateway, const RunOptions& options) : gateway_{gateway}, options_{options} {}

  /// Does nothing if the job's rule is not there any more.
  RunResult run(gateway::OpenDatabase& database, const sql::Job& job);

 private:
  Result<void> expire(gateway::OpenDatabase& database, const sql::Schema& schema, const sql::Job& job, sql::ExpiryCounts& counts);
  bool pace(size_t rows);

  gateway::Gateway& gateway_;
  const RunOptions& options_;
  Instant paid_at_ = net::Loop::now();  // when the rows so far will have been within the rate
  Instant paced_at_;                    // when the last transaction, or the start, has had its pause
  Duration longest_step_{};             // between two pauses of the current run
};

}  // namespace ddb::jobs
