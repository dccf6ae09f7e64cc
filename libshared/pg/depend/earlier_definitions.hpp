// Binds the definitions that releases before 0.4.0 have stored. It has no effects: ../../jobs/scheduler.hpp stores the result.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sql/parse/restatement.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::depend {

struct EarlierDefinitions {
  /// A condition that calls a function by a name which several schemas have. Only its author knows which one it means.
  struct AmbiguousCall {
    std::string owner;       // the stored name of the domain, or of the trigger's table
    std::string definition;  // as described() words it
    std::string function;

    bool operator==(const AmbiguousCall&) const = default;
  };

  /// The same definitions with their names bound. The earlier release can still run them.
  std::vector<sql::Restatement> bound;
  /// Views that today's translation would compute with other functions, and perhaps other results. Their owners decide.
  std::vector<uint64_t> outdated_views;
  std::vector<AmbiguousCall> ambiguous_calls;
};

/// Leaves out what is bound already, what is in SQLite's dialect, and what a rename has damaged.
EarlierDefinitions find_earlier_definitions(const sql::Schema& schema);

}  // namespace ddb::pg::depend
