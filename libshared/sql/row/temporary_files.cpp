#include "sql/row/temporary_files.hpp"

#include <sqlite3.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <cstdlib>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>

#include "sql/row/guest.hpp"
#include "sql/row/sql_clock.hpp"

namespace ddb::sql {

namespace {

constexpr sqlite3_int64 small_bytes = 1 << 20;  // a file of this size is gone at once

/// Runs what it is given, in order. It lives as long as the process, which does not wait for it.
class Aside {
 public:
  static void run(std::function<void()> work) {
    static Aside& aside = *new Aside;
    const std::lock_guard lock{aside.mutex_};
    aside.work_.push_back(std::move(work));
    aside.more_.notify_one();
  }

 private:
  Aside() {
    std::thread{[this] { work(); }}.detach();
  }
  [[noreturn]] void work() {
    for (;;) {
      std::unique_lock lock{mutex_};
      more_.wait(lock, [this] { return !work_.empty(); });
      const std::function<void()> next = std::move(work_.front());
      work_.pop_front();
      lock.unlock();
      next();
    }
  }

  std::mutex mutex_;  // of what follows
  std::condition_variable more_;
  std::deque<std::function<void()>> work_;
};

sqlite3_vfs* system_vfs = nullptr;

/// A file of the system's VFS, which outlives what SQLite has of it.
struct TemporaryFile {
  sqlite3_file base;
  sqlite3_file* real;
  sqlite3_int64 size;
};
TemporaryFile& self(sqlite3_file* file) { return *reinterpret_cast<TemporaryFile*>(file); }
sqlite3_file* real(sqlite3_file* file) { return self(file).real; }

int close_real(sqlite3_file* file) {
  const int rc = file->pMethods == nullptr ? SQLITE_OK : file->pMethods->xClose(file);
  std::free(file);
  return rc;
}

int close_temporary(sqlite3_file* file) {
  const TemporaryFile closed = self(file);
  file->pMethods = nullptr;
  if (closed.size < small_bytes) return close_real(closed.real);
  Aside::run([file = closed.real] {
    file->pMethods->xTruncate(file, 0);  // xClose may hold a lock that xOpen wants
    close_real(file);
  });
  return SQLITE_OK;
}

int write(sqlite3_file* file, const void* bytes, int count, sqlite3_int64 offset) {
  self(file).size = std::max(self(file).size, offset + count);
  return real(file)->pMethods->xWrite(real(file), bytes, count, offset);
}

/// Without shared memory: no temporary database has a write-ahead log.
const sqlite3_io_methods temporary_methods = [] {
  sqlite3_io_methods methods{};
  methods.iVersion = 3;
  methods.xClose = close_temporary;
  methods.xRead = [](sqlite3_file* file, void* bytes, int count, sqlite3_int64 offset) {
    return real(file)->pMethods->xRead(real(file), bytes, count, offset);
  };
  methods.xWrite = write;
  methods.xTruncate = [](sqlite3_file* file, sqlite3_int64 size) { return real(file)->pMethods->xTruncate(real(file), size); };
  methods.xSync = [](sqlite3_file* file, int flags) { return real(file)->pMethods->xSync(real(file), flags); };
  methods.xFileSize = [](sqlite3_file* file, sqlite3_int64* size) { return real(file)->pMethods->xFileSize(real(file), size); };
  methods.xLock = [](sqlite3_file* file, int level) { return real(file)->pMethods->xLock(real(file), level); };
  methods.xUnlock = [](sqlite3_file* file, int level) { return real(file)->pMethods->xUnlock(real(file), level); };
  methods.xCheckReservedLock = [](sqlite3_file* file, int* held) {
    return real(file)->pMethods->xCheckReservedLock(real(file), held);
  };
  methods.xFileControl = [](sqlite3_file* file, int operation, void* argument) {
    if (operation == SQLITE_FCNTL_SIZE_HINT) self(file).size = std::max(self(file).size, *static_cast<sqlite3_int64*>(argument));
    return real(file)->pMethods->xFileControl(real(file), operation, argument);
  };
  methods.xSectorSize = [](sqlite3_file* file) { return real(file)->pMethods->xSectorSize(real(file)); };
  methods.xDeviceCharacteristics = [](sqlite3_file* file) { return real(file)->pMethods->xDeviceCharacteristics(real(file)); };
  methods.xFetch = [](sqlite3_file* file, sqlite3_int64 offset, int count, void** bytes) {
    return real(file)->pMethods->xFetch(real(file), offset, count, bytes);
  };
  methods.xUnfetch = [](sqlite3_file* file, sqlite3_int64 offset, void* bytes) {
    return real(file)->pMethods->xUnfetch(real(file), offset, bytes);
  };
  return methods;
}();

int open(sqlite3_vfs*, const char* name, sqlite3_file* file, int flags, int* flags_out) {
  if ((flags & SQLITE_OPEN_DELETEONCLOSE) == 0) return system_vfs->xOpen(system_vfs, name, file, flags, flags_out);
  file->pMethods = nullptr;
  auto* const opened = static_cast<sqlite3_file*>(std::calloc(1, static_cast<size_t>(system_vfs->szOsFile)));
  if (opened == nullptr) return SQLITE_NOMEM;
  const int rc = system_vfs->xOpen(system_vfs, name, opened, flags, flags_out);
  if (rc != SQLITE_OK || opened->pMethods->iVersion < 3) {
    close_real(opened);
    return rc != SQLITE_OK ? rc : SQLITE_CANTOPEN;
  }
  self(file) = {{&temporary_methods}, opened, 0};
  return SQLITE_OK;
}

/// CK6. SQLite counts milliseconds from the first Julian day.
int current_julian_time(sqlite3_vfs*, sqlite3_int64* out) {
  constexpr sqlite3_int64 unix_epoch = 210'866'760'000'000;
  *out = unix_epoch + time_of_day() / std::chrono::milliseconds{1};
  return SQLITE_OK;
}

}  // namespace

void close_temporary_files_aside() {
  system_vfs = sqlite3_vfs_find(nullptr);
  static sqlite3_vfs vfs = *system_vfs;
  vfs.zName = "ddb";
  vfs.pNext = nullptr;
  vfs.szOsFile = std::max(vfs.szOsFile, static_cast<int>(sizeof(TemporaryFile)));
  vfs.xOpen = open;
  vfs.xCurrentTimeInt64 = current_julian_time;
  sqlite3_vfs_register(&vfs, 1);
}

void close_aside(int file, int64_t bytes) {
  if (bytes < small_bytes || is_guest) {
    ::close(file);
  } else {
    Aside::run([file] { ::close(file); });
  }
}

}  // namespace ddb::sql
