#include "shell/same_rows.hpp"

#include <sha2.h>
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <vector>

#include "shell/row_columns.hpp"

namespace ddb::shell {

namespace {

/// The sum of the rows' hashes, which does not depend on their order.
class HashOfRows final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }

  Result<void> row(std::span<const sql::ValueView> values) override {
    SHA2_CTX context;
    SHA256Init(&context);
    const auto add = [&](const void* data, size_t size) { SHA256Update(&context, static_cast<const uint8_t*>(data), size); };
    const auto add_bytes = [&](std::string_view bytes) {
      const uint64_t size = bytes.size();
      add(&size, sizeof size);
      add(bytes.data(), bytes.size());
    };
    for (const sql::ValueView& value : values) {
      const auto type = static_cast<uint8_t>(value.index());
      add(&type, sizeof type);
      if (const auto* integer = std::get_if<int64_t>(&value)) add(integer, sizeof *integer);
      if (const auto* text = std::get_if<std::string_view>(&value)) add_bytes(*text);
      if (const auto* blob = std::get_if<codec::BlobView>(&value)) add_bytes(blob->bytes);
      if (const auto* real = std::get_if<double>(&value)) {
        const double number = *real + 0.0;  // keys do not keep the sign of zero
        add(&number, sizeof number);
      }
    }
    std::array<uint8_t, SHA256_DIGEST_LENGTH> digest{};
    SHA256Final(digest.data(), &context);
    Sum words{};
    std::memcpy(words.data(), digest.data(), sizeof words);
    for (size_t i = 0; i < sum.size(); ++i) sum[i] += words[i];
    return {};
  }

  using Sum = std::array<uint64_t, SHA256_DIGEST_LENGTH / sizeof(uint64_t)>;
  Sum sum{};
};

bool is_stored_generated(const sql::Column& column) { return column.generated == sql::Generated::stored; }

Result<bool> has_same_answer(sql::Session& session, const SqliteFile& file, const std::string& select) {
  HashOfRows here, there;
  if (const auto read = session.execute(select, {}, here); !read) return std::unexpected(read.error().error);
  const auto query = file.query(select);
  if (!query) return std::unexpected(query.error());
  for (std::vector<sql::ValueView> values(static_cast<size_t>(query->columns()));;) {
    const auto more = query->next();
    if (!more) return std::unexpected(file.trouble());
    if (!*more) return here.sum == there.sum;
    for (size_t i = 0; i < values.size(); ++i) values[i] = query->column(static_cast<int>(i));
    (void)there.row(values);
  }
}

}  // namespace

bool has_stored_columns(const sql::Table& table) { return std::ranges::any_of(table.columns, is_stored_generated); }

Result<bool> has_same_rows(sql::Session& session, const SqliteFile& file, const sql::Table& table) {
  std::string select = row_columns(table).select;
  for (const sql::Column& column : table.columns)
    if (is_stored_generated(column)) select.insert(std::string_view{"SELECT "}.size(), sql::quote_name(column.name) + ",");
  return has_same_answer(session, file, select);
}

/// Columns are only read one by one to name the cause.
Result<void> check_same_rows(sql::Session& session, const SqliteFile& file, const sql::Table& table) {
  if (table.text && table.text->content != sql::Content::own) return {};  // it has only an index
  const auto same = has_same_rows(session, file, table);
  if (!same) return std::unexpected(same.error());
  if (*same) return {};
  for (const sql::Column& column : table.columns) {
    if (column.generated != sql::Generated::no && !is_stored_generated(column)) continue;
    const auto kept =
        has_same_answer(session, file, "SELECT " + sql::quote_name(column.name) + " FROM main." + sql::quote_name(table.name));
    if (!kept) return std::unexpected(kept.error());
    if (*kept) continue;
    const std::string change = "values of " + table.name + "." + column.name + " would change: ";
    if (!is_stored_generated(column))
      return fail(Code::refused, change + "they do not fit the column's type", "convert them first, or declare another type");
    return fail(Code::refused, change + "SQLite " + sqlite3_libversion() + " computes others than those that are stored",
                "make it an ordinary column first, or use an expression that this version knows");
  }
  return fail(Code::refused, "rows of " + table.name + " would change", "copy them into a new table first");
}

}  // namespace ddb::shell
