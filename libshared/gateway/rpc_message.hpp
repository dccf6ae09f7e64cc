// MessagePack-RPC: what a client's bytes ask for, and the bytes that answer. The protocol is ddb-rpc(5).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "sql/parse/schema.hpp"
#include "sql/session.hpp"

namespace ddb::gateway {

constexpr size_t request_bytes_max = 16 << 20;
constexpr size_t request_items_max = 100'000;  // values, containers and map keys of one request
constexpr size_t reply_bytes_max = 64 << 20;

struct ExecuteCall {
  std::string sql;
  std::vector<sql::Parameter> parameters;
  bool streams = false;  // rows come as they are found, in notifications
};
/// What a shell asks beside statements.
struct AskCall {
  enum class What : uint8_t { describe, schema, now };
  What what = What::describe;
  std::string sql;  // to be described
};
struct CancelCall {
  uint32_t id;  // of the request to interrupt
};
struct TimeoutCall {
  Duration timeout;  // of the statements that follow; zero: none
};
struct UseCall {
  std::string database;
};
struct PingCall {};
struct StatusCall {};
/// Both of SCRAM's messages come by it, one after the other, and before them the role alone.
struct LoginCall {
  std::string role;
  std::string mechanism;  // empty: he says who he is, and asks whether that is enough
  std::string message;
};
using Call = std::variant<ExecuteCall, CancelCall, PingCall, StatusCall, LoginCall, AskCall, TimeoutCall, UseCall>;

struct Request {
  std::optional<uint32_t> id;  // nullopt: a notification, which gets no answer
  Result<Call> call;           // usage: no such method, or other parameters than it takes
  Instant arrived{};           // set by the server
};

/// Cuts requests out of a stream of untrusted bytes. Memory: the one request in hand, which is refused as soon as its
/// headers promise more than the limits, before its items arrive.
class RequestReader {
 public:
  void feed(BytesView bytes);
  /// nullopt: more bytes are needed. bad_data or too_long: this is no client of ours, or no more; close.
  Result<std::optional<Request>> next();

 private:
  Result<bool> scan();       // true: a whole message lies in [begin_, scanned_)
  Result<bool> scan_item();  // false: it is not whole yet

  Bytes buffer_;
  size_t begin_ = 0;         // of the message in hand
  size_t scanned_ = 0;       // items before this have been counted
  size_t items_due_ = 1;     // before the message is whole
  size_t items_counted_ = 1;
};

/// [1, id, error, nil]. `in_transaction`: whether one is open then; nullopt: it is not told.
Bytes encode_error(uint32_t id, const sql::SqlError& error, std::optional<bool> in_transaction = {});
/// [1, id, nil, result] for ping and cancel.
Bytes encode_done(uint32_t id, bool result);
/// [1, id, nil, text], of login
Bytes encode_text(uint32_t id, std::string_view text);
/// [1, id, nil, {tag, columns, types, parameters}]
Bytes encode_description(uint32_t id, const sql::Session::Description& description);
/// [1, id, nil, binary]: SchemaChanges that make it of nothing, for our own programs. `hidden`: as Session::hidden(); it leaves these out.
Bytes encode_schema(uint32_t id, const sql::Schema& schema, const std::set<std::string>& hidden);
Bytes encode_number(uint32_t id, uint64_t number);
/// [1, id, nil, {name: number...}]
Bytes encode_figures(uint32_t id, const std::vector<std::pair<std::string, uint64_t>>& figures);

constexpr size_t stream_bytes = 64 << 10;  // of rows in one notification, about

/// Sends what a statement returns as it comes: [2, "columns", [id, names, types]], [2, "rows", [id, [row...]]], and at last
/// [1, id, nil, {changes, last_insert_rowid, tag, in_transaction}].
class StreamedRows : public sql::RowSink {
 public:
  /// `send` may suspend the caller until the client has read of it. False: it is gone.
  StreamedRows(uint32_t id, std::function<bool(Bytes)> send) : id_{id}, send_{std::move(send)} {}
  Result<void> columns(std::span<const sql::ColumnInfo> columns) override;
  Result<void> row(std::span<const sql::ValueView> values) override;
  Result<void> flush();
  static Bytes encode(uint32_t id, const sql::StatementResult& result, bool in_transaction);

 private:
  uint32_t id_;
  std::function<bool(Bytes)> send_;
  Bytes rows_;
  uint32_t row_count_ = 0;
};

/// Collects what a statement returns, for one reply.
class ReplyRows : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo> columns) override;
  /// too_long: the rows exceed reply_bytes_max.
  Result<void> row(std::span<const sql::ValueView> values) override;
  /// The error to report for the statement `text`, which has failed so. A change returns its rows after it has had its effect.
  sql::SqlError explain(sql::SqlError error, std::string_view text) const;
  /// [1, id, nil, {columns, types, rows, changes, last_insert_rowid, tag}]
  Bytes encode(uint32_t id, const sql::StatementResult& result) const;

 private:
  std::vector<sql::ColumnInfo> columns_;
  Bytes rows_;
  uint32_t row_count_ = 0;
};

}  // namespace ddb::gateway
