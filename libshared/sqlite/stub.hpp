// The stub file that replaces an adopted database, and names its location.
//
//   ddb-sqlite 1                              so it begins, or it is none
//   oracle HOST:PORT,...                      of the cluster
//   data DIRECTORY                            or of one machine, see directory_server.hpp
//   database NAME                             there
//   file NAME                                 of the SQLite file as it was, beside this one; for people
//   returning NAME                            `ddb-sqlite return` is at it, and the database is called so meanwhile
//
// SQLite itself calls it "not a database": it reads and writes nothing there.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace ddb::sqlite {

/// A SQLite file is empty, or has 512 bytes at least. So a longer file is never opened to see what it is: closing it would release the
/// locks that SQLite holds on it in this process.
inline constexpr size_t stub_bytes_max = 511;
inline constexpr std::string_view stub_head = "ddb-sqlite 1\n";

struct Stub {
  std::string oracles;   // with commas between them; empty: the directory's
  std::string data{};    // absolute path of a directory with a database of one machine; empty: none
  std::string database;  // empty: the main one
  std::string file{};
  std::string returning{};

  bool operator==(const Stub&) const = default;
};

/// too_long: it does not fit.
Result<std::string> to_text(const Stub& stub);
/// bad_data: it begins as one, and goes on otherwise.
Result<Stub> parse_stub(std::string_view text);
/// nullopt: there is none at this path. Errors: of parse_stub(); io.
Result<std::optional<Stub>> read_stub(const std::string& path);

}  // namespace ddb::sqlite
