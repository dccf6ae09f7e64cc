#include "locked_file.hpp"

#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace ddb::sqlite {

namespace {

/// https://www.sqlite.org/fileformat.html: the versions that it takes to write and to read the file, 1 in rollback mode; a larger one is
/// of the future. SQLite looks at them again when the change counter has moved.
constexpr off_t versions_at = 18, counter_at = 24;
constexpr std::array<char, 2> with_wal{2, 2}, closed{'d', 'b'};

Result<void> mark(const std::string& path, const std::array<char, 2>& versions) {
  const int fd = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
  std::array<unsigned char, 4> counter{};
  const auto whole = static_cast<ssize_t>(counter.size());
  bool done = fd >= 0 && ::pread(fd, counter.data(), counter.size(), counter_at) == whole;
  for (size_t i = counter.size(); i-- > 0 && ++counter[i] == 0;) {
  }
  done = done && ::pwrite(fd, versions.data(), versions.size(), versions_at) == static_cast<ssize_t>(versions.size()) &&
         ::pwrite(fd, counter.data(), counter.size(), counter_at) == whole && ::fsync(fd) == 0;
  const int why = errno;
  if (fd >= 0) ::close(fd);
  return done ? Result<void>{} : fail(Code::io, "cannot write " + path + ": " + std::strerror(why));
}

int take_text(void* text, int, char** values, char**) {
  *static_cast<std::string*>(text) = values[0] != nullptr ? values[0] : "";
  return 0;
}

int count(void* objects, int, char** values, char**) {
  *static_cast<int*>(objects) = std::atoi(values[0]);
  return 0;
}

}  // namespace

Result<std::unique_ptr<LockedFile>> LockedFile::open(const std::string& path) {
  sqlite3* db = nullptr;
  int code = sqlite3_open_v2(path.c_str(), &db, SQLITE_OPEN_READWRITE, nullptr);
  std::unique_ptr<LockedFile> file{new LockedFile{db}};
  std::string before, now;
  if (code == SQLITE_OK) code = sqlite3_exec(db, "PRAGMA journal_mode", take_text, &before, nullptr);
  if (code == SQLITE_OK) code = sqlite3_exec(db, "PRAGMA journal_mode = DELETE", take_text, &now, nullptr);
  file->had_wal_ = before == "wal" && now == "delete";
  if (code == SQLITE_OK) code = now == "delete" ? sqlite3_exec(db, "BEGIN IMMEDIATE", nullptr, nullptr, nullptr) : SQLITE_BUSY;
  if (code == SQLITE_OK) return file;
  if (code == SQLITE_BUSY || code == SQLITE_LOCKED)
    return fail(Code::try_again, path + " is in use by another program",
                "end the programs that have it open: fuser " + path + " lists them");
  return fail(code == SQLITE_NOTADB ? Code::bad_data : Code::failed, "cannot open " + path + ": " + sqlite3_errmsg(db));
}

LockedFile::~LockedFile() { sqlite3_close(db_); }

void LockedFile::give_up() {
  if (had_wal_) sqlite3_exec(db_, "ROLLBACK; PRAGMA journal_mode = WAL", nullptr, nullptr, nullptr);
}

bool LockedFile::is_empty() const {
  int objects = 0;
  sqlite3_exec(db_, "SELECT count(*) FROM sqlite_schema", count, &objects, nullptr);
  return objects == 0;
}

Result<void> LockedFile::close_to_all(const std::string& path) { return mark(path, closed); }
bool LockedFile::is_closed_to_all(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return false;
  std::array<char, 2> versions{};
  const ssize_t size = ::pread(fd, versions.data(), versions.size(), versions_at);
  ::close(fd);
  return size == static_cast<ssize_t>(versions.size()) && versions == closed;
}

Result<void> LockedFile::use_wal(const std::string& path) { return mark(path, with_wal); }

}  // namespace ddb::sqlite
