// What statements come to on either schema while both are served: for whoever watches a roll-out.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "env/clock.hpp"
#include "env/meta.hpp"
#include "sql/schema/sides.hpp"

namespace ddb::sql {

/// On one schema, through one gateway, since it began to count.
struct StatementFigures {
  uint64_t statements = 0;
  uint64_t errors = 0;              // other than conflicts and timeouts
  std::vector<uint64_t> latencies;  // at i: so many took less than 2^i microseconds, and not less than half of that
  std::string error;                // the latest
  std::string statement;            // that met it, its beginning

  void add(const StatementFigures& other);
  bool operator==(const StatementFigures&) const = default;
  static constexpr auto fields() {
    return FieldList<&StatementFigures::statements, &StatementFigures::errors, &StatementFigures::latencies,
                     &StatementFigures::error, &StatementFigures::statement>{};
  }
};
using SchemaUse = std::array<StatementFigures, 2>;  // by Side

/// Of one gateway. Thread-safe; no lock is held across a metadata request.
class SchemaUseCounter {
 public:
  explicit SchemaUseCounter(env::Meta& meta) : meta_{meta} {}

  /// `error`: nullptr, if it met none.
  void count(Side side, Duration took, const Error* error, std::string_view statement);
  /// Writes down what has come since the last call, once in a while, under the gateway's lease.
  Result<void> tell(const std::string& gateway, LeaseId lease, Instant now);

  /// What living gateways have told, by their names.
  static Result<std::map<std::string, SchemaUse>> read(env::Meta& meta);

 private:
  env::Meta& meta_;
  std::mutex mutex_;  // of what follows
  SchemaUse use_;
  uint64_t told_ = 0;  // statements
  Instant told_at_{};
};

}  // namespace ddb::sql
