#include "sqlite/stub.hpp"

#include <sqlite3.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <vector>

namespace ddb::sqlite {

namespace {

struct Line {
  std::string_view word;
  std::string Stub::* value;
};
constexpr std::array<Line, 5> lines{{{"oracle", &Stub::oracles},
                                     {"data", &Stub::data},
                                     {"database", &Stub::database},
                                     {"file", &Stub::file},
                                     {"returning", &Stub::returning}}};
constexpr std::string_view for_people = "# This SQLite database is in a ddb cluster now: see ddb-sqlite(1).\n";

/// https://www.sqlite.org/fileformat.html#the_database_header
constexpr size_t header_bytes = 100, user_version_at = 60, application_id_at = 68;
constexpr uint32_t stub_page_bytes = 1024;
/// The page size, then the versions that it takes to write and to read the file, and the constants behind them.
constexpr std::string_view header_start{"SQLite format 3\0\4\0db\0\100\40\40", 24};

void put_number(std::string& header, size_t at, uint32_t number) {
  for (size_t i = 0; i < 4; ++i) header[at + i] = static_cast<char>(number >> (24 - 8 * i));
}

int32_t number_at(std::string_view header, size_t at) {
  uint32_t number = 0;
  for (size_t i = 0; i < 4; ++i) number = number << 8 | static_cast<unsigned char>(header[at + i]);
  return static_cast<int32_t>(number);
}

bool has_header(std::string_view file) {
  return file.starts_with(header_start) && file.size() > header_bytes && file.substr(header_bytes).starts_with(stub_head);
}

/// Through SQLite's VFS, because the file may be a database: closing a descriptor would release the locks of this process on it.
Result<std::string> read_whole(const std::string& path, size_t size) {
  sqlite3_vfs* const vfs = sqlite3_vfs_find("unix");
  if (vfs == nullptr) return fail(Code::io, "cannot open " + path + ": SQLite has no VFS for files");
  std::vector<std::max_align_t> room(static_cast<size_t>(vfs->szOsFile) / sizeof(std::max_align_t) + 1);
  auto* const file = reinterpret_cast<sqlite3_file*>(room.data());
  std::error_code none;  // the VFS follows no symbolic link
  const auto name = sqlite3_create_filename(std::filesystem::canonical(path, none).c_str(), "", "", 0, nullptr);
  std::string bytes(size, '\0');
  int code = vfs->xOpen(vfs, name, file, SQLITE_OPEN_READONLY | SQLITE_OPEN_MAIN_DB, nullptr);
  if (code == SQLITE_OK) code = file->pMethods->xRead(file, bytes.data(), static_cast<int>(size), 0);
  const int why = errno;
  if (file->pMethods != nullptr) file->pMethods->xClose(file);
  sqlite3_free_filename(name);
  if (code == SQLITE_OK || code == SQLITE_IOERR_SHORT_READ) return bytes;
  return fail(Code::io, "cannot " + std::string{code == SQLITE_CANTOPEN ? "open " : "read "} + path + ": " + std::strerror(why));
}

}  // namespace

Result<std::string> to_text(const Stub& stub) {
  std::string text{stub_head};
  text += for_people;
  for (const auto& [word, value] : lines) {
    const std::string& said = stub.*value;
    if (said.contains('\n'))
      return fail(Code::usage, "a newline cannot stand in " + std::string{word} + " of an adopted file", "rename it");
    if (!said.empty()) text += std::string{word} + " " + said + "\n";
  }
  if (text.size() <= stub_bytes_max) return text;
  return fail(Code::too_long,
              "the addresses and names of the adopted file do not fit into " + std::to_string(stub_bytes_max) + " bytes",
              "name fewer oracles: one that answers is enough");
}

Result<std::string> to_file(const Stub& stub) {
  const auto text = to_text(stub);
  if (!text) return text;
  std::string file{header_start};
  file.resize(header_bytes);
  constexpr std::pair<size_t, uint32_t> numbers[] = {{24, 1},  // changes
                                                     {28, stub_file_bytes / stub_page_bytes},
                                                     {44, 4},   // format of the schema
                                                     {56, 1},   // UTF-8
                                                     {92, 1}};  // the changes that the size is valid for
  for (const auto& [at, number] : numbers) put_number(file, at, number);
  put_number(file, user_version_at, static_cast<uint32_t>(stub.user_version));
  put_number(file, application_id_at, static_cast<uint32_t>(stub.application_id));
  file += *text;
  file.resize(stub_file_bytes);
  return file;
}

Result<Stub> parse_stub(std::string_view file) {
  Stub stub;
  if (has_header(file)) {
    stub.user_version = number_at(file, user_version_at);
    stub.application_id = number_at(file, application_id_at);
    file.remove_prefix(header_bytes);
  }
  std::string without_zeros{file};
  std::erase(without_zeros, '\0');
  std::string_view text = without_zeros;
  if (!text.starts_with(stub_head)) return fail(Code::bad_data, "this is no adopted file");
  text.remove_prefix(stub_head.size());
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    if (line.empty() || line.starts_with('#')) continue;
    const size_t space = std::min(line.find(' '), line.size());
    bool known = false;
    for (const auto& [word, value] : lines) {
      if (word != line.substr(0, space)) continue;
      stub.*value = line.substr(std::min(space + 1, line.size()));
      known = true;
    }
    if (!known)
      return fail(Code::bad_data, "the adopted file has an unknown line: " + std::string{line},
                  "a newer ddb-sqlite may have written it");
  }
  if (stub.oracles.empty() && stub.data.empty())
    return fail(Code::bad_data, "the adopted file names no cluster", "write a line \"oracle HOST:PORT\" into it");
  return stub;
}

Result<std::optional<Stub>> read_stub(const std::string& path) {
  struct stat about{};
  if (::stat(path.c_str(), &about) != 0 || !S_ISREG(about.st_mode) || about.st_size == 0) return std::nullopt;
  const auto size = static_cast<size_t>(about.st_size);
  if (size > stub_bytes_max && (size + stub_bytes_max < stub_file_bytes || size > stub_file_bytes + stub_bytes_max))
    return std::nullopt;
  const auto text = read_whole(path, size);
  if (!text) return std::unexpected(text.error());
  if (!text->starts_with(stub_head) && !has_header(*text)) return std::nullopt;
  auto stub = parse_stub(*text);
  if (!stub) {
    stub.error().message = path + ": " + stub.error().message;
    return std::unexpected(stub.error());
  }
  return *std::move(stub);
}

}  // namespace ddb::sqlite
