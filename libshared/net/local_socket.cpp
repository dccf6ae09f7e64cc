#include "net/local_socket.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace ddb::net {

namespace {

constexpr int lock_attempts = 100;
constexpr useconds_t lock_pause_us = 10'000;

/// What connecting to it fails with; zero: somebody listens.
int connect_error(const std::string& path) {
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return errno;
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const int error = ::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ? 0 : errno;
  ::close(fd);
  return error == EAGAIN ? 0 : error;  // so many connect to it that this one would wait
}

}  // namespace

LocalSocketLock::LocalSocketLock(const std::string& path)
    : directory_{::open(path.substr(0, path.rfind('/') + 1).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)} {
  for (int i = 0; directory_ >= 0 && i < lock_attempts && ::flock(directory_, LOCK_EX | LOCK_NB) != 0; ++i)
    ::usleep(lock_pause_us);
}

LocalSocketLock::~LocalSocketLock() {
  if (directory_ >= 0) ::close(directory_);
}

Result<void> clear_dead_socket(const std::string& path) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0) return {};  // binding tells what else is wrong
  if (!S_ISSOCK(status.st_mode))
    return fail(Code::cannot_create, "cannot listen on unix:" + path + ": there is a file that is no socket",
                "choose another path, or move that away");
  const int error = connect_error(path);
  if (error == ECONNREFUSED) {
    ::unlink(path.c_str());
    return {};
  }
  const std::string why =
      error == 0 ? "another program listens there" : std::string{"there is a socket: "} + std::strerror(error);
  return fail(Code::cannot_create, "cannot listen on unix:" + path + ": " + why, "stop what uses it or choose another path");
}

SocketFile socket_file(const std::string& path) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0) return {};
  return {status.st_dev, status.st_ino};
}

void remove_socket(const std::string& path, const SocketFile& file) {
  const LocalSocketLock lock{path};
  if (socket_file(path) == file) ::unlink(path.c_str());
}

}  // namespace ddb::net
