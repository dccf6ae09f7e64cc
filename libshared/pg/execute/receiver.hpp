// Where the rows of a statement go: to the client, to a statement that follows, or nowhere.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "pg/define/statement.hpp"
#include "pg/type/field.hpp"
#include "sql/execute/pausing_rows.hpp"

namespace ddb::pg {

constexpr size_t portal_bytes_max = 64 << 20;  // rows that one statement returns to another

/// Most implement only columns() and row(). A query pauses when full() says so, if a shared_ptr owns its receiver.
class Receiver : public sql::PausingRows {
 public:
  bool full() override { return false; }
  void take_all() override {}
  void end(const SqlError*) override {}
  /// Rows that have gone to the client. Their statement cannot be run again.
  virtual uint64_t sent() const { return 0; }
  /// The rows are those of another statement, which the client's statement runs.
  virtual void are_of(const std::shared_ptr<Statement>&) {}
  /// In place of columns(), for the rows of a FETCH, whose types its cursor has settled.
  virtual Result<void> cursor_columns(std::span<const Field> fields) {
    std::vector<sql::ColumnInfo> named;
    for (const Field& field : fields) named.push_back({field.name, {}});
    return columns(named);
  }
  /// The statement has succeeded.
  virtual void finish() {}
  /// The error with which the receiver has stopped the statement.
  virtual std::optional<SqlError> take_refusal() { return {}; }
};

/// Discards rows.
class NoRows final : public Receiver {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView>) override { return {}; }
};

struct ChangedRows {
  std::vector<std::string> columns;
  std::vector<std::vector<codec::Value>> rows;
  int64_t changes = 0;  // also without RETURNING
};

/// Keeps rows, up to portal_bytes_max.
class ReturnedRows final : public Receiver {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo> columns) override {
    for (const auto& column : columns) kept.columns.push_back(column.name);
    return {};
  }
  Result<void> row(std::span<const sql::ValueView> values) override {
    std::vector<codec::Value>& row = kept.rows.emplace_back();
    for (const auto& value : values) {
      row.push_back(codec::to_owned(value));
      const auto* text = std::get_if<std::string_view>(&value);
      bytes_ += sizeof(codec::Value) + (text == nullptr ? 0 : text->size());
    }
    if (bytes_ > portal_bytes_max)
      return ddb::fail(Code::refused, "the rows that one statement returns to another take more than 64 MB",
                       "change fewer at a time");
    return {};
  }
  ChangedRows kept;

 private:
  size_t bytes_ = 0;
};

}  // namespace ddb::pg
