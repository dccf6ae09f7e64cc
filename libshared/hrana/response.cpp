#include "hrana/response.hpp"

#include <fmt/format.h>

#include <cmath>
#include <iterator>
#include <utility>

#include "base/cause.hpp"
#include "base/overloaded.hpp"
#include "cli/text.hpp"
#include "codec/json.hpp"
#include "hrana/base64.hpp"
#include "sql/parse/head.hpp"

namespace ddb::hrana {

namespace {

constexpr size_t message_bytes_max = 4096;  // messages quote SQL and values
constexpr size_t cursor_piece_bytes = 64 << 10;

std::string text_json(std::string_view text) { return codec::json_string(cli::valid_utf8(text)); }
std::string text_or_null(std::string_view text) { return text.empty() ? "null" : text_json(text); }

/// JSON has no infinity, but its readers take a larger number for one. Readers that tell integers from floats need the point.
std::string real_json(double number) {
  if (std::isinf(number)) return number < 0 ? "-9e999" : "9e999";
  const std::string text = fmt::format("{}", number);
  return text.find_first_of(".e") == std::string::npos ? text + ".0" : text;
}

void append_value(std::string& out, const sql::ValueView& value) {
  const auto end = std::back_inserter(out);
  std::visit(Overloaded{[&](std::monostate) { out += R"({"type":"null"})"; },
                        [&](int64_t number) { fmt::format_to(end, R"({{"type":"integer","value":"{}"}})", number); },
                        [&](double number) { out.append(R"({"type":"float","value":)").append(real_json(number)) += '}'; },
                        [&](std::string_view text) { out.append(R"({"type":"text","value":)").append(text_json(text)) += '}'; },
                        [&](codec::BlobView blob) {
                          append_base64(out += R"({"type":"blob","base64":")", blob.bytes);
                          out += "\"}";
                        }},
             value);
}

template <class Items, class Append>
void append_array(std::string& out, const Items& items, Append append) {
  out += '[';
  for (const auto& item : items) {
    if (out.back() != '[') out += ',';
    append(out, item);
  }
  out += ']';
}

void append_column(std::string& out, const sql::ColumnInfo& column) {
  out += fmt::format(R"({{"name":{},"decltype":{}}})", text_json(column.name), text_or_null(column.declared_type));
}

/// Members of an object.
std::string counts_json(const sql::StatementResult& result) {
  const bool inserts = result.kind == sql::StatementKind::insert;
  std::string out = fmt::format(R"("affected_row_count":{},"last_insert_rowid":{})", result.changes,
                                inserts ? fmt::format("\"{}\"", result.last_insert_rowid) : "null");
  if (result.warnings.empty()) return out;
  append_array(out += R"(,"warnings":)", result.warnings, [](std::string& to, const std::string& one) { to += text_json(one); });
  return out;
}

/// Clients know the names of SQLite's primary result codes.
std::string_view sqlite_code(const sql::SqlError& error) {
  struct Known {
    std::string_view sqlstate;  // or its beginning
    std::string_view code;
  };
  static constexpr Known known[] = {{"23", "SQLITE_CONSTRAINT"},  {"22018", "SQLITE_MISMATCH"}, {"40003", "SQLITE_IOERR"},
                                    {"40", "SQLITE_BUSY"},        {"55P03", "SQLITE_BUSY"},     {"53000", "SQLITE_BUSY"},
                                    {"53100", "SQLITE_FULL"},     {"53200", "SQLITE_NOMEM"},    {"57014", "SQLITE_INTERRUPT"},
                                    {"08", "SQLITE_IOERR"},       {"54000", "SQLITE_TOOBIG"},   {"07001", "SQLITE_RANGE"},
                                    {"25006", "SQLITE_READONLY"}, {"42501", "SQLITE_AUTH"},     {"XX001", "SQLITE_CORRUPT"}};
  if (error.error.code == Code::try_again) return "SQLITE_BUSY";
  for (const auto& [sqlstate, code] : known)
    if (error.sqlstate.starts_with(sqlstate)) return code;
  return "SQLITE_ERROR";
}

/// Clients compare messages with SQLite's, and take the names of columns from them.
std::string sqlite_message(const Error& error, std::string_view code) {
  if (code == "SQLITE_BUSY") return "database is locked";
  if (code == "SQLITE_READONLY") return "attempt to write a readonly database";
  return code == "SQLITE_CONSTRAINT" || is_unknown_name(error) ? error.message : to_string(error);
}

}  // namespace

std::string error_json(std::string_view code, std::string_view message) {
  return fmt::format(R"({{"message":{},"code":"{}"}})", text_json(message.substr(0, message_bytes_max)), code);
}

std::string error_json(const sql::SqlError& error) {
  const std::string_view code = sqlite_code(error);
  const std::string message = sqlite_message(error.error, code), detail = to_string(error.error);
  std::string out = error_json(code, message);
  if (detail != message) out.insert(out.size() - 1, R"(,"detail":)" + text_json(detail.substr(0, message_bytes_max)));
  return out.insert(out.size() - 1, R"(,"sqlstate":)" + text_or_null(error.sqlstate));
}

std::string description_json(const sql::Session::Description& description, bool is_readonly) {
  std::string out = R"({"params":)";
  append_array(out, description.parameters,
               [](std::string& to, const std::string& name) { to.append(R"({"name":)").append(text_or_null(name)) += '}'; });
  append_array(out += R"(,"cols":)", description.columns, append_column);
  return out +
         fmt::format(R"(,"is_explain":{},"is_readonly":{}}})", description.kind == sql::StatementKind::explain, is_readonly);
}

Error response_too_long() {
  return {Code::too_long,
          fmt::format("the response is longer than {} MB", response_bytes_max >> 20),
          "ask for fewer rows, or use /v3/cursor",
          {}};
}

Result<void> ResultWriter::check_size() {
  if (body_.size() <= response_bytes_max || is_change_) return {};
  is_change_ = sql::parse_statement(text_).head.kind != sql::StatementKind::select;
  if (!is_change_) return std::unexpected(response_too_long());
  return {};
}

Result<void> ResultWriter::columns(std::span<const sql::ColumnInfo> columns) {
  append_array(body_ += R"({"cols":)", columns, append_column);
  body_ += R"(,"rows":[)";
  return check_size();
}

Result<void> ResultWriter::row(std::span<const sql::ValueView> values) {
  if (!wants_rows_) return {};
  if (body_.back() != '[') body_ += ',';
  append_array(body_, values, append_value);
  return check_size();
}

void ResultWriter::finish(const Completion& completion) {
  if (body_.size() == start_) body_ += R"({"cols":[],"rows":[)";
  body_ += fmt::format(R"(],{},"rows_read":{},"rows_written":{},"query_duration_ms":{}}})", counts_json(completion.result),
                       completion.rows_read, completion.result.changes,
                       real_json(std::chrono::duration<double, std::milli>{completion.time}.count()));
}

void CursorWriter::begin_step(size_t step, bool wants_rows) {
  step_ = step;
  wants_rows_ = wants_rows;
  has_columns_ = false;
}

Result<void> CursorWriter::columns(std::span<const sql::ColumnInfo> columns) {
  has_columns_ = true;
  append_array(lines_ += fmt::format(R"({{"type":"step_begin","step":{},"cols":)", step_), columns, append_column);
  lines_ += "}\n";
  return {};
}

Result<void> CursorWriter::row(std::span<const sql::ValueView> values) {
  if (!wants_rows_) return {};
  append_array(lines_ += R"({"type":"row","row":)", values, append_value);
  lines_ += "}\n";
  if (lines_.size() >= cursor_piece_bytes && !flush()) return fail(Code::failed, "the client has closed the cursor");
  return {};
}

bool CursorWriter::end_step(const sql::SqlResult<Completion>& completion) {
  if (completion && !has_columns_) (void)columns({});
  lines_ += completion ? fmt::format(R"({{"type":"step_end",{}}})", counts_json(completion->result))
                       : fmt::format(R"({{"type":"step_error","step":{},"error":{}}})", step_, error_json(completion.error()));
  lines_ += '\n';
  return flush();
}

bool CursorWriter::flush() { return output_(std::exchange(lines_, {})); }

}  // namespace ddb::hrana
