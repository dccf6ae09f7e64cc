// What backend's files share beside its class.
#pragma once

#include "codec/value.hpp"
#include "pg/copy.hpp"
#include "pg/portal.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Of a statement whose rows nobody wants.
class NoRows final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView>) override { return {}; }
};

/// What a statement returns for one that comes behind it.
class ReturnedRows final : public sql::RowSink {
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
    if (bytes_ > portal_bytes_max) return ddb::fail(Code::refused, "the rows that one statement returns to another take more than 64 MB", "change fewer at a time");
    return {};
  }
  ChangedRows kept;

 private:
  size_t bytes_ = 0;
};

/// A Query message's statements, of which some are done.
struct Backend::Query {
  std::string text;
  std::vector<std::string_view> statements;  // in it
  size_t next = 0;
};

struct Backend::CopyIn {
  explicit CopyIn(const CopyCommand& with) : command{with}, reader{command} {}

  const CopyCommand command;
  const Instant began = net::Loop::now();
  CopyReader reader;
  Encoding encoding = {};
  std::string unread = {};  // in it: a line that has not come as a whole
  std::vector<std::string> columns;
  std::vector<uint32_t> types;
  std::vector<DeclaredType> declared;  // with their lengths
  std::vector<bool> filled;            // they take no NULL: known before a batch of rows is complete
  size_t batch_rows = 1;               // of one INSERT
  std::string insert = {};             // its text; only the last batch needs another
  std::vector<sql::Parameter> values;  // of rows that wait to be inserted
  size_t waiting = 0;                  // how many
  uint64_t rows = 0;                   // inserted
  uint64_t committed = 0;              // of them, with FREEZE
  StatementTriggers triggers{};
};

/// TB3.
std::unexpected<SqlError> aborted();

}  // namespace ddb::pg
