#include "backup/cursor.hpp"

#include <fmt/format.h>

#include <utility>

#include "backup/file.hpp"
#include "backup/times.hpp"
#include "codec/archive.hpp"
#include "codec/crc.hpp"

namespace ddb::backup {

namespace {

constexpr size_t cursor_piece_bytes = 1 << 20;
constexpr size_t cursor_bytes_max = 64 << 20;

std::string first_line(Timestamp at, BytesView rest) {
  return fmt::format("ddb-changes {} {} {:016x}\n", at.value, shown(at), codec::crc64(rest));
}

}  // namespace

Bytes encode_cursor(const Cursor& cursor) {
  const Bytes rest = codec::encode(cursor);
  return first_line(cursor.at, rest) + rest;
}

std::optional<Cursor> decode_cursor(BytesView bytes) {
  const size_t line_bytes = bytes.find('\n') + 1;
  const BytesView rest = bytes.substr(line_bytes);
  auto cursor = codec::decode<Cursor>(rest);
  if (!cursor || bytes.substr(0, line_bytes) != first_line(cursor->at, rest)) return std::nullopt;
  return *std::move(cursor);
}

Result<std::optional<Cursor>> read_cursor(const std::string& path) {
  auto file = File::open(path);
  if (!file && file.error().code == Code::not_found) return std::nullopt;
  if (!file) return std::unexpected(file.error());
  Bytes bytes;
  for (bool more = true; more && bytes.size() < cursor_bytes_max;) {
    const auto piece = file->read(cursor_piece_bytes);
    if (!piece) return std::unexpected(piece.error());
    bytes += *piece;
    more = piece->size() == cursor_piece_bytes;
  }
  if (bytes.empty()) return std::nullopt;
  auto cursor = decode_cursor(bytes);
  if (!cursor)
    return fail(Code::bad_data, path + " is no cursor of ddb-changes, or is damaged",
                "name another file, and begin anew with --snapshot");
  return cursor;
}

Result<void> write_cursor(const std::string& path, const Cursor& cursor) {
  auto file = File::create(path + ".new");
  if (!file) return std::unexpected(file.error());
  if (auto written = file->write(encode_cursor(cursor)); !written) return written;
  return file->publish(path);
}

}  // namespace ddb::backup
