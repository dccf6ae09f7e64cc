// Stores the position of a change feed in a file.
#pragma once

#include <optional>
#include <string>

#include "backup/lines.hpp"

namespace ddb::backup {

/// On disk: append fields only.
struct Cursor {
  uint64_t cluster = 0;
  uint64_t database = 0;
  bool sql = false;  // else JSON
  Timestamp at{};    // all changes up to here are confirmed
  Revision recovered{};
  Followed followed{};    // at that time
  bool portable = false;  // the copy has its tables as shell::portable_table() gives them
  uint64_t id = 0;        // of its FeedMark; zero: an earlier release has written it
  Timestamp told{};       // the end of the last batch that was not empty

  bool operator==(const Cursor&) const = default;
  static constexpr auto fields() {
    return FieldList<&Cursor::cluster, &Cursor::database, &Cursor::sql, &Cursor::at, &Cursor::recovered, &Cursor::followed,
                     &Cursor::portable, &Cursor::id, &Cursor::told>{};
  }
};

/// A line for people, with the time and a checksum, and then MessagePack.
Bytes encode_cursor(const Cursor& cursor);
/// nullopt: it is none, or is damaged.
std::optional<Cursor> decode_cursor(BytesView bytes);

/// nullopt: there is no such file, or an empty one. Errors: bad_data, io.
Result<std::optional<Cursor>> read_cursor(const std::string& path);
/// Replaces the file, durably.
Result<void> write_cursor(const std::string& path, const Cursor& cursor);

}  // namespace ddb::backup
