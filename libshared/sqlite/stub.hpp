// The stub file that replaces an adopted database, and names its location.
//
//   ddb-sqlite 1                              so it begins, or it is none
//   oracle HOST:PORT,...                      of the cluster
//   data DIRECTORY                            or of one machine, see directory_server.hpp
//   database NAME                             there
//   file NAME                                 of the SQLite file as it was, beside this one; for people
//   returning NAME                            `ddb-sqlite return` is at it, and the database is called so meanwhile
//
// This text follows SQLite's header of 100 bytes, and zeros follow it, so programs that look at header or size take the file for a database.
// The header asks for a file format of the future, so SQLite itself calls it "not a database": it reads and writes nothing there.
// Earlier releases wrote the text alone, which is a stub as well.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace ddb::sqlite {

/// Of the text. A SQLite file is empty, or has 512 bytes at least.
inline constexpr size_t stub_bytes_max = 511;
/// Of the file, give or take `stub_bytes_max` after an edit: 17 pages of 1024 bytes, which few databases have. Other files are not opened.
inline constexpr size_t stub_file_bytes = size_t{17} * 1024;
inline constexpr std::string_view stub_head = "ddb-sqlite 1\n";

struct Stub {
  std::string oracles;   // with commas between them; empty: the directory's
  std::string data{};    // absolute path of a directory with a database of one machine; empty: none
  std::string database;  // empty: the main one
  std::string file{};
  std::string returning{};
  /// In the header, as they were at the adoption.
  int32_t user_version = 0;
  int32_t application_id = 0;

  bool operator==(const Stub&) const = default;
};

/// too_long: it does not fit.
Result<std::string> to_text(const Stub& stub);
/// The whole file. Errors: as to_text().
Result<std::string> to_file(const Stub& stub);
/// Of a text or a whole file. bad_data: it begins as one, and goes on otherwise.
Result<Stub> parse_stub(std::string_view text);
/// nullopt: there is none at this path. Errors: of parse_stub(); io.
Result<std::optional<Stub>> read_stub(const std::string& path);

}  // namespace ddb::sqlite
