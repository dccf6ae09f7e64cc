#include "serve.hpp"

#include <signal.h>
#include <sys/file.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <functional>
#include <optional>

#include "cli/crash_report.hpp"
#include "net/loop.hpp"
#include "server/local.hpp"
#include "sqlite/directory_server.hpp"

namespace ddb::sqlite {

namespace {

constexpr Duration linger = std::chrono::seconds{5};  // without a program: the next one may be about to start

/// Until no program is left, or a signal comes. `ready`: it answers from now on.
Result<void> run_directory_server(const std::string& directory, const std::function<void()>& ready) {
  const int lock = open_programs(directory);
  if (lock < 0) return fail(Code::io, "cannot open " + directory + "/programs: " + std::strerror(errno));
  net::Loop loop;
  std::optional<Error> failure;
  auto local = server::Local::open(loop, directory, {.warning = {}, .failed = [&](const Error& error) {
                                                       failure = error;
                                                       loop.stop();
                                                     }});
  if (!local) return std::unexpected(local.error());
  bool ends = false;
  loop.on_signal({SIGINT, SIGTERM}, [&](int) { ends = true; });
  Instant used = net::Loop::now();
  net::Timer look{loop};
  const std::function<void()> watch = [&] {
    look.after(std::chrono::seconds{1}, [&] {
      // A program that comes now waits for its lock until this process has ended, and starts another one.
      const bool alone = ::flock(lock, LOCK_EX | LOCK_NB) == 0;
      if (!alone) used = net::Loop::now();
      ends = ends || net::Loop::now() - used >= linger;
      if (alone && !ends) ::flock(lock, LOCK_UN);
      if (!ends) watch();
    });
  };
  watch();
  ready();
  loop.run_until([&] { return ends; });
  bool stopped = false;
  (*local)->stop([&] { stopped = true; });
  loop.run_until([&] { return stopped; });
  return failure ? Result<void>{std::unexpected(*failure)} : Result<void>{};
}

}  // namespace

Result<void> serve(const std::string& directory) {
  std::array<int, 2> ready{};
  if (::pipe(ready.data()) != 0) return fail(Code::failed, std::string{"cannot make a pipe: "} + std::strerror(errno));
  const pid_t child = ::fork();
  if (child < 0) return fail(Code::failed, std::string{"cannot fork: "} + std::strerror(errno));
  if (child > 0) {
    ::close(ready[1]);
    char byte = 0;
    ssize_t size = 0;
    while ((size = ::read(ready[0], &byte, 1)) < 0 && errno == EINTR) {
    }
    return size == 1 ? Result<void>{} : fail(Code::try_again, "no server for " + directory + " was started");
  }
  ::close(ready[0]);
  const auto tell_ready = [&] {
    while (::write(ready[1], "", 1) < 0 && errno == EINTR) {
    }
    ::close(ready[1]);
  };
  const cli::Log log;
  return cli::report_crashes(log, [&] { return run_directory_server(directory, tell_ready); });
}

}  // namespace ddb::sqlite
