#include "sqlite/directory_server.hpp"

#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

#include "net/address.hpp"
#include "net/loop.hpp"
#include "wal/private_files.hpp"

namespace ddb::sqlite {

namespace {

constexpr Duration start_max = std::chrono::seconds{10};
constexpr Duration look_again = std::chrono::milliseconds{10};

std::string socket_of(const std::string& directory) { return directory + "/oracle-1/socket"; }

bool answers(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return false;
  std::memcpy(address.sun_path, path.c_str(), path.size());
  const int probe = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool there = probe >= 0 && ::connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  if (probe >= 0) ::close(probe);
  return there;
}

/// Without what this program has open, is preloaded with, or catches.
Result<pid_t> start(const std::string& directory) {
  const std::string program = installed("bin/ddb-sqlite");
  if (program.empty())
    return fail(Code::not_found, "cannot find ddb-sqlite, which serves " + directory, "install it beside its library");
  std::vector<char*> environment;
  for (char** one = environ; *one != nullptr; ++one)
    if (!std::string_view{*one}.starts_with("LD_PRELOAD=")) environment.push_back(*one);
  environment.push_back(nullptr);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  const std::string log = directory + "/log";
  posix_spawn_file_actions_addopen(&files, STDERR_FILENO, log.c_str(), O_WRONLY | O_CREAT | O_APPEND,
                                   wal::private_file_mode(log));
#ifdef __GLIBC__
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
#endif
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none, all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &all);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSID);
  std::string words[] = {program, "serve", directory};
  char* const arguments[] = {words[0].data(), words[1].data(), words[2].data(), nullptr};
  pid_t child = 0;
  const int failed = ::posix_spawn(&child, program.c_str(), &files, &attributes, arguments, environment.data());
  posix_spawn_file_actions_destroy(&files);
  posix_spawnattr_destroy(&attributes);
  if (failed != 0) return fail(Code::failed, "cannot start " + program + ": " + std::strerror(failed));
  return child;
}

}  // namespace

std::string installed(std::string_view to) {
  Dl_info about{};
  if (::dladdr(reinterpret_cast<const void*>(&installed), &about) == 0 || about.dli_fname == nullptr) return {};
  std::error_code none;
  // Of the program itself it is what the program was called by.
  const bool is_path = std::string_view{about.dli_fname}.contains('/');
  auto from = std::filesystem::canonical(is_path ? about.dli_fname : "/proc/self/exe", none);
  // PREFIX/bin and PREFIX/lib/ddb; or bin, build/lib and build-debug/bin of a source tree.
  for (int i = 0; i < 3 && from.has_parent_path(); ++i) {
    from = from.parent_path();
    if (const auto there = from / to; std::filesystem::is_regular_file(there, none)) return there.string();
  }
  return {};
}

int open_programs(const std::string& directory) { return wal::open_private(directory + "/programs", O_RDWR | O_CREAT); }

Result<std::string> serve_directory(const std::string& directory) {
  static std::mutex mutex;
  static std::map<std::string, int> locks;  // held until the process ends
  const std::lock_guard guard{mutex};
  const std::string path = socket_of(directory);
  if (path.size() > net::local_path_max)
    return fail(Code::usage, directory + " is too long a path for local sockets", "move the directory");
  const Instant until = net::Loop::now() + start_max;
  if (!locks.contains(directory)) {
    const int lock = open_programs(directory);
    if (lock < 0) return fail(Code::io, "cannot open " + directory + "/programs: " + std::strerror(errno));
    while (::flock(lock, LOCK_SH) != 0 && errno == EINTR) {
    }
    locks[directory] = lock;
  }
  while (!answers(path)) {
    if (net::Loop::now() >= until)
      return fail(Code::try_again, directory + " is in use",
                  "end the program that has it, such as ddb-route --data; see " + directory + "/log");
    const auto server = start(directory);
    if (!server) return std::unexpected(server.error());
    // It ends once the server that it leaves behind answers, or has failed: another program's may have been faster.
    while (::waitpid(*server, nullptr, 0) < 0 && errno == EINTR) {
    }
    if (!answers(path)) std::this_thread::sleep_for(look_again);
  }
  return net::to_string(net::Address{.host = path});
}

}  // namespace ddb::sqlite
