// Recognizes a program or module that has SQLite compiled in, which no preloaded library reaches. It needs nothing but the C library.
#pragma once

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

namespace ddb::sqlite {

/// By a message of PRAGMA integrity_check that all versions have. It is in two pieces here, or ddb's own files would have it.
inline bool has_text_of_sqlite(const char* bytes, size_t size) {
  const char* const end = bytes + size;
  constexpr char first[] = "2nd reference to ", second[] = "page %";
  while ((bytes = static_cast<const char*>(memmem(bytes, static_cast<size_t>(end - bytes), first, strlen(first)))) != nullptr) {
    bytes += strlen(first);
    if (static_cast<size_t>(end - bytes) >= strlen(second) && memcmp(bytes, second, strlen(second)) == 0) return true;
  }
  return false;
}

/// False also if the file cannot be read.
inline bool has_own_copy(const char* path) {
  const int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return false;
  struct stat about;
  const size_t size = fstat(file, &about) == 0 ? static_cast<size_t>(about.st_size) : 0;
  void* const bytes = mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file, 0);
  close(file);
  if (bytes == MAP_FAILED) return false;
  const bool found = has_text_of_sqlite(static_cast<const char*>(bytes), size);
  munmap(bytes, size);
  return found;
}

/// One line on the standard error, if it has. The program runs anyway: it may start others, or use that copy for other files.
inline void warn_of_own_copy(const char* path) {
  if (!has_own_copy(path)) return;
  fprintf(stderr,
          "ddb-sqlite: %s has its own SQLite, which cannot open adopted files: build it with the system's, see ddb-link(7), or "
          "use a client of ddb-http(7)\n",
          path);
}

}  // namespace ddb::sqlite
