#include "backup/scratch_directory.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

namespace ddb::backup {

namespace {

/// Waits until the other end of the pipe is closed. Signals to the program's group or service must not end this process first.
[[noreturn]] void remove_afterwards(int pipe_end, const std::string& path) {
  sigset_t all;
  ::sigfillset(&all);
  ::sigprocmask(SIG_BLOCK, &all, nullptr);
  ::setsid();
  char byte = 0;
  std::error_code error;
  if (::read(pipe_end, &byte, 1) == 0) std::filesystem::remove_all(path, error);
  ::_exit(0);
}

}  // namespace

Result<void> with_scratch_directory(const std::string& parent, const std::function<Result<void>(const std::string& path)>& job) {
  std::string path = parent + "/ddb-rehearsal-XXXXXX";
  std::array ends{-1, -1};
  const bool is_made = ::mkdtemp(path.data()) != nullptr;
  const pid_t remover = is_made && ::pipe2(ends.data(), O_CLOEXEC) == 0 ? ::fork() : -1;
  if (remover == 0) {
    ::close(ends[1]);
    remove_afterwards(ends[0], path);
  }
  auto done = remover > 0
                  ? job(path)
                  : fail(Code::cannot_create, fmt::format("cannot create a directory in {}: {}", parent, std::strerror(errno)),
                         "name one with room for the data, with --scratch");
  for (const int end : ends) ::close(end);
  if (remover > 0) ::waitpid(remover, nullptr, 0);
  else if (is_made) ::rmdir(path.c_str());
  return done;
}

}  // namespace ddb::backup
