#include "shell/complaint.hpp"

#include <fmt/format.h>

#include "base/cause.hpp"
#include "cli/text.hpp"
#include "codec/json.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/key_literal.hpp"

namespace ddb::shell {

namespace {

constexpr size_t text_bytes_max = 500;  // SQLite quotes a whole unfinished literal

std::string cut(std::string text) {
  if (text.size() > text_bytes_max) text.replace(text_bytes_max, std::string::npos, "...");
  return text;
}

std::string json_text(std::string_view text) { return codec::json_string(cli::valid_utf8(cut(std::string{text}))); }

}  // namespace

Retry retry_of(Code code, bool kept) {
  if (code == Code::unknown_outcome || code == Code::internal) return Retry::unknown;
  return kept || code == Code::io ? Retry::unsafe : Retry::safe;
}

const char* name_of(Retry retry) {
  switch (retry) {
    case Retry::safe: return "safe";
    case Retry::unsafe: return "unsafe";
    case Retry::unknown: break;
  }
  return "unknown";
}

/// The store names a key; SQLite names columns, TABLE.COLUMN, in the message alone.
void name_row(Complaint& complaint, const sql::Schema& schema) {
  const Error& error = complaint.error.error;
  if (error.code == Code::exists || error.code == Code::conflict) {
    auto name = sql::name_of_key(schema, error.detail);
    if (!name.table.empty()) complaint.key = std::move(name.literals);
    complaint.table = std::move(name.table);
  }
  if (!complaint.table.empty() || (error.cause != Cause::duplicate_key && error.cause != Cause::null_value)) return;
  if (const sql::Table* table = schema.find_table(error.about().table)) complaint.table = table->name;
}

std::string text_line(const Complaint& complaint) {
  return fmt::format("{}:{}:{}: {} [{}]", complaint.file, complaint.line, complaint.column,
                     cut(cli::one_line(to_string(complaint.error.error))), complaint.error.sqlstate);
}

std::string json_line(const Complaint& complaint) {
  const Error& error = complaint.error.error;
  std::string line = fmt::format(R"({{"error":{},"code":"{}","kind":"{}","retry":"{}","file":{},"line":{},"column":{})", json_text(error.message),
                                 complaint.error.sqlstate, ddb::name_of(error.code), name_of(complaint.retry), json_text(complaint.file),
                                 complaint.line, complaint.column);
  if (!complaint.table.empty()) line += ",\"table\":" + json_text(complaint.table);
  if (!complaint.key.empty()) line += ",\"key\":" + json_text(complaint.key);
  if (!error.hint.empty()) line += ",\"hint\":" + json_text(error.hint);
  if (!complaint.statement.empty()) line += ",\"statement\":" + json_text(complaint.statement);
  return line + '}';
}

}  // namespace ddb::shell
