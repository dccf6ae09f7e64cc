// Applies the rules of expiry of all databases: for ddb-route expire, and for upkeep.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "gateway/gateway.hpp"
#include "sql/table_expiry.hpp"

namespace ddb::gateway {

inline constexpr const char* config_expire_rate = "config/expire_rate";          // rows a second; 0: no limit
inline constexpr const char* config_expire_interval = "config/expire_interval";  // seconds between two runs of upkeep; 0: never

struct ExpiringColumn {
  std::string database;  // empty: the main one
  std::string table;
  sql::ExpiryRule rule;
};

struct ExpirySettings {
  uint64_t rows_per_second = 1000;  // zero: no limit
  std::chrono::seconds interval{300};
};

/// Both only read the metadata. Errors: of env::Meta.
Result<ExpirySettings> read_expiry_settings(env::Meta& meta);
Result<std::vector<ExpiringColumn>> find_expiry_rules(env::Meta& meta);

struct ExpiryOutcome {
  sql::ExpiryCounts counts;
  Result<void> done;       // an error: it has not looked at all rows
  Duration search_time{};  // the longest that it has worked without a pause, which is for a query
};

/// In a fiber of a gateway that is open on the main database. Statements have the rights of the table's owner, who may have written its triggers.
class Expirer {
 public:
  struct Options {
    bool dry_run = false;
    uint64_t rows_per_second = 0;
    uint32_t batch_rows = sql::ExpiryOptions{}.batch_rows;
    std::function<bool()> is_stopping = [] { return false; };  // asked while it waits or computes
  };
  Expirer(Gateway& gateway, Options options) : gateway_{gateway}, options_{std::move(options)} {}

  /// Does nothing if the rule is not there any more.
  ExpiryOutcome run(const ExpiringColumn& column);

 private:
  Result<void> run_in(OpenDatabase& database, const ExpiringColumn& column, sql::ExpiryCounts& counts);
  bool pace(size_t rows);

  Gateway& gateway_;
  const Options options_;
  Instant paid_at_ = net::Loop::now();  // when the rows so far will have been within the rate
  Instant paced_at_;                    // when the last transaction, or the start, has had its pause
  Duration longest_step_{};             // between two pauses of the current run
};

}  // namespace ddb::gateway
