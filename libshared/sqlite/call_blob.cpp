// Incremental I/O on one value. The library has all of it, and SQLite's handle stands for that.
#include <memory>

#include "sql/parse/schema.hpp"
#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite::call {

namespace {

struct Blob {
  Connection& connection;
  std::string table;   // quoted, with its schema
  std::string column;  // quoted
  bool writable = false;
  int64_t row = 0;
  sql::Value value{};   // text or blob
  int64_t changes = 0;  // of the connection when it was looked at last
  bool expired = false;
};

/// Never destroyed.
Handles<sqlite3_blob, Blob>& blobs() {
  static auto* const all = new Handles<sqlite3_blob, Blob>;
  return *all;
}

std::string_view bytes_of(const sql::Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return *text;
  const auto* blob = std::get_if<codec::Blob>(&value);
  return blob != nullptr ? std::string_view{blob->bytes} : std::string_view{};
}

sql::Value with_bytes(const sql::Value& like, std::string bytes) {
  if (like.index() == sql::Value{std::string{}}.index()) return bytes;
  return codec::Blob{std::move(bytes)};
}

Trouble no_such(const char* what, const std::string& name) {
  return {SQLITE_ERROR, std::string{"no such "} + what + ": " + name};
}

Trouble look(Blob& blob, int64_t row) {
  Answer answer;
  const sql::Parameter id{"", row};
  const auto found = blob.connection.run("SELECT " + blob.column + " FROM " + blob.table + " WHERE rowid = ?", {&id, 1}, answer);
  if (!found) return trouble_of(found.error());
  if (answer.rows() == 0) return no_such("rowid", std::to_string(row));
  constexpr const char* kinds[] = {"null", "integer", "real"};
  const sql::Value& value = answer.at(0, 0);
  if (value.index() < std::size(kinds)) return {SQLITE_ERROR, std::string{"cannot open value of type "} + kinds[value.index()]};
  blob.row = row;
  blob.value = value;
  blob.changes = blob.connection.counts.total_changes();
  blob.expired = false;
  return {};
}

/// Any other change of the row ends the handle, as in SQLite.
bool is_valid(Blob& blob) {
  if (blob.expired || blob.changes == blob.connection.counts.total_changes()) return !blob.expired;
  const sql::Value before = blob.value;
  blob.expired = look(blob, blob.row).code != SQLITE_OK || blob.value != before;
  return !blob.expired;
}

int tell(Blob& blob, const Trouble& trouble) {
  return trouble.code == SQLITE_OK ? SQLITE_OK : set_error(blob.connection.outer(), trouble);
}

bool within(const Blob& blob, int bytes, int offset) {
  return bytes >= 0 && offset >= 0 && static_cast<size_t>(bytes) + static_cast<size_t>(offset) <= bytes_of(blob.value).size();
}

}  // namespace

int sqlite3_blob_open(sqlite3* db, const char* schema, const char* table, const char* column, sqlite3_int64 rowid, int flags,
                      sqlite3_blob** blob) {
  resolve_attachment(db, schema);
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return own.sqlite3_blob_open(db, schema, table, column, rowid, flags, blob);
  if (flags != 0 && (connection->settings.query_only || (connection->settings.read_only && is_main(schema)))) {
    *blob = nullptr;
    return set_error(db, read_only_trouble());
  }
  if (is_attached(schema)) {
    const ReentrancyGuard inside;
    return own.sqlite3_blob_open(db, schema, table, column, rowid, flags, blob);
  }
  *blob = nullptr;
  const std::string place = sql::quote_name(schema == nullptr ? "main" : schema);
  auto made =
      std::make_unique<Blob>(Blob{*connection, place + "." + sql::quote_name(table), sql::quote_name(column), flags != 0});
  // SQLite's double quotes would make a text of a column that is not there.
  const int known = call::sqlite3_table_column_metadata(db, schema, table, column, nullptr, nullptr, nullptr, nullptr, nullptr);
  if (known != SQLITE_OK) {
    const bool is_table =
        call::sqlite3_table_column_metadata(db, schema, table, nullptr, nullptr, nullptr, nullptr, nullptr, nullptr) == SQLITE_OK;
    return set_error(db, is_table ? no_such("column", "\"" + std::string{column} + "\"")
                                  : no_such("table", std::string{schema == nullptr ? "main" : schema} + "." + table));
  }
  if (const Trouble trouble = look(*made, rowid); trouble.code != SQLITE_OK) return set_error(db, trouble);
  *blob = reinterpret_cast<sqlite3_blob*>(made.get());
  blobs().add(*blob, made.get());
  (void)made.release();
  return SQLITE_OK;
}

int sqlite3_blob_reopen(sqlite3_blob* handle, sqlite3_int64 rowid) {
  Blob* const blob = blobs().find(handle);
  if (blob == nullptr) return own.sqlite3_blob_reopen(handle, rowid);
  const Trouble trouble = look(*blob, rowid);
  blob->expired = trouble.code != SQLITE_OK;
  return tell(*blob, trouble);
}

int sqlite3_blob_close(sqlite3_blob* handle) {
  const std::unique_ptr<Blob> blob{blobs().find(handle)};
  if (!blob) return own.sqlite3_blob_close(handle);
  blobs().remove(handle);
  return SQLITE_OK;
}

int sqlite3_blob_bytes(sqlite3_blob* handle) {
  const Blob* const blob = blobs().find(handle);
  if (blob == nullptr) return own.sqlite3_blob_bytes(handle);
  return blob->expired ? 0 : static_cast<int>(bytes_of(blob->value).size());
}

int sqlite3_blob_read(sqlite3_blob* handle, void* to, int bytes, int offset) {
  Blob* const blob = blobs().find(handle);
  if (blob == nullptr) return own.sqlite3_blob_read(handle, to, bytes, offset);
  if (!within(*blob, bytes, offset)) return tell(*blob, {SQLITE_ERROR, "SQL logic error"});
  if (!is_valid(*blob)) return tell(*blob, {SQLITE_ABORT, "query aborted"});
  bytes_of(blob->value).copy(static_cast<char*>(to), static_cast<size_t>(bytes), static_cast<size_t>(offset));
  return SQLITE_OK;
}

int sqlite3_blob_write(sqlite3_blob* handle, const void* from, int bytes, int offset) {
  Blob* const blob = blobs().find(handle);
  if (blob == nullptr) return own.sqlite3_blob_write(handle, from, bytes, offset);
  if (!blob->writable) return tell(*blob, {SQLITE_READONLY, "attempt to write a readonly database"});
  if (!within(*blob, bytes, offset)) return tell(*blob, {SQLITE_ERROR, "SQL logic error"});
  if (!is_valid(*blob)) return tell(*blob, {SQLITE_ABORT, "query aborted"});
  std::string changed{bytes_of(blob->value)};
  changed.replace(static_cast<size_t>(offset), static_cast<size_t>(bytes), static_cast<const char*>(from),
                  static_cast<size_t>(bytes));
  sql::Value value = with_bytes(blob->value, std::move(changed));
  const KeepsCounts counts{blob->connection.counts};
  Answer answer;
  // The whole value is written, so it must still be the one that was read: another connection may have changed it.
  const sql::Parameter parameters[] = {{"", value}, {"", blob->row}, {"", blob->value}};
  const auto done = blob->connection.run(
      "UPDATE " + blob->table + " SET " + blob->column + " = ? WHERE rowid = ? AND " + blob->column + " = ? COLLATE BINARY",
      parameters, answer);
  if (!done) return tell(*blob, trouble_of(done.error()));
  blob->expired = done->changes == 0;
  if (blob->expired) return tell(*blob, {SQLITE_ABORT, "query aborted"});
  blob->value = std::move(value);
  return SQLITE_OK;
}

}  // namespace ddb::sqlite::call
