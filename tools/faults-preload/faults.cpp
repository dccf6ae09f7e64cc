// The library that gives a process a sick disk or a false clock. `ddb-up -F` preloads it; see FILES in ddb-chaos(1).
//
// Each fault is a symbolic link in the directory $DDB_FAULTS. A link is replaced atomically, and read by one system call.
// Nothing here allocates or looks up a symbol, because jemalloc reads the clock while it starts.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>

namespace {

/// The target of one link, or an empty text if there is no such fault. Reading it preserves errno.
class Fault {
 public:
  explicit Fault(const char* name) {
    const char* const directory = std::getenv("DDB_FAULTS");
    if (directory == nullptr) return;
    const int error = errno;
    char path[PATH_MAX];
    if (std::snprintf(path, sizeof path, "%s/%s", directory, name) < PATH_MAX) (void)!::readlink(path, text_, sizeof text_ - 1);
    errno = error;
  }

  bool is(const char* word) const { return std::strcmp(text_, word) == 0; }
  long number() const { return std::strtol(text_, nullptr, 10); }

 private:
  char text_[16] = {};
};

long monotonic_millis() {
  timespec now{};
  ::syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1'000'000;
}

/// Makes a system call that waits for the disk. It reads the fault again while it waits, so that healing ends the wait.
template <class... Arguments>
int call_disk(long call, Arguments... arguments) {
  constexpr long poll_millis = 50;
  const long begun = monotonic_millis();
  for (;;) {
    const Fault disk{"disk"};
    if (disk.is("bad")) {
      errno = EIO;
      return -1;
    }
    const long left = disk.is("hung") ? poll_millis : begun + disk.number() - monotonic_millis();
    if (left <= 0) return static_cast<int>(::syscall(call, arguments...));
    ::usleep(static_cast<useconds_t>(1000 * (left < poll_millis ? left : poll_millis)));
  }
}

}  // namespace

#pragma GCC visibility push(default)
extern "C" {

int fsync(int file) { return call_disk(SYS_fsync, file); }
int fdatasync(int file) { return call_disk(SYS_fdatasync, file); }
int msync(void* address, size_t size, int flags) { return call_disk(SYS_msync, address, size, flags); }

int clock_gettime(clockid_t which, timespec* now) noexcept {
  if (::syscall(SYS_clock_gettime, which, now) != 0) return -1;
  if (which == CLOCK_REALTIME || which == CLOCK_REALTIME_COARSE) now->tv_sec += Fault{"clock"}.number();
  return 0;
}

int gettimeofday(timeval* out, void* /*zone*/) noexcept {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  *out = {now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

time_t time(time_t* out) noexcept {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  if (out != nullptr) *out = now.tv_sec;
  return now.tv_sec;
}
}
#pragma GCC visibility pop
