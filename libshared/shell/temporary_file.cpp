#include "shell/temporary_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace ddb::shell {

namespace {

std::unexpected<Error> cannot_keep_copy() {
  const char* const why = std::strerror(errno);
  return fail(Code::io, fmt::format("cannot write a copy to {}: {}", temporary_directory(), why),
              "set TMPDIR to another directory");
}

}  // namespace

std::string temporary_directory() {
  const char* const chosen = std::getenv("TMPDIR");
  return chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";  // /tmp may be in memory
}

Result<std::unique_ptr<TemporaryFile>> TemporaryFile::create() {
  std::string path = temporary_directory() + "/ddb-XXXXXX";
  const int fd = mkostemp(path.data(), O_CLOEXEC);
  if (fd < 0) return cannot_keep_copy();
  return std::unique_ptr<TemporaryFile>{new TemporaryFile{fd, std::move(path)}};
}

TemporaryFile::~TemporaryFile() {
  unlink();
  close(fd_);
}

void TemporaryFile::unlink() {
  if (!path_.empty()) ::unlink(std::exchange(path_, {}).c_str());
}

Result<void> TemporaryFile::append(std::string_view bytes) const {
  while (!bytes.empty()) {
    const ssize_t written = write(fd_, bytes.data(), bytes.size());
    if (written >= 0) bytes.remove_prefix(static_cast<size_t>(written));
    else if (errno != EINTR) return cannot_keep_copy();
  }
  return {};
}

}  // namespace ddb::shell
