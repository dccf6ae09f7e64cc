// What the runners of statements in several steps share (../query/tree/steps.hpp).
#pragma once

#include <functional>
#include <span>

#include "pg/define/statement.hpp"
#include "pg/execute/receiver.hpp"
#include "sql/parse/statement_options.hpp"

namespace ddb::pg {

/// Runs one step in the open transaction.
using RunStep =
    std::function<SqlResult<sql::StatementResult>(const Statement&, std::span<const sql::Parameter>, Receiver&, sql::NextPart)>;

/// Passes each row to a function.
class EachRow final : public Receiver {
 public:
  using Take = std::function<Result<void>(std::vector<codec::Value>)>;

  explicit EachRow(Take take) : take_{std::move(take)} {}
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> values) override {
    std::vector<codec::Value> owned;
    for (const sql::ValueView& value : values) owned.push_back(codec::to_owned(value));
    return take_(std::move(owned));
  }

 private:
  Take take_;
};

}  // namespace ddb::pg
