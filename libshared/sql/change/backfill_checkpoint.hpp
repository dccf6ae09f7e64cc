// How far a backfill has come through the rows of its table (JB6).
#pragma once

#include <cstdint>

#include "env/kv.hpp"

namespace ddb::sql {

/// Stored: append fields only.
struct BackfillCheckpoint {
  uint64_t target = 0;   // id of the index, or of the second copy's rows
  uint64_t version = 0;  // of the schema, since which all writers maintain the target
  uint64_t rows = 0;     // that are done; zero: the backfill has yet to begin
  env::KeySpan rest{};   // the rows that remain

  static constexpr auto fields() {
    using T = BackfillCheckpoint;
    return FieldList<&T::target, &T::version, &T::rows, &T::rest>{};
  }
};

}  // namespace ddb::sql
