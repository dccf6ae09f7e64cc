#pragma once

#include <vector>

#include "sql/parse/answer.hpp"

namespace ddb::pg {

/// Keeps the first value of each row, for the queries that a session makes itself.
struct FirstColumn final : sql::RowSink {
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> row) override {
    return values.push_back(codec::to_owned(row[0])), Result<void>{};
  }
  std::vector<codec::Value> values;
};

}  // namespace ddb::pg
