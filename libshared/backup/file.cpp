#include "backup/file.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "wal/posix_fs.hpp"
#include "wal/private_files.hpp"

namespace ddb::backup {

namespace {

constexpr size_t copied_bytes = 1 << 20;
constexpr int drain_poll_ms = 2;

mode_t type_of(int descriptor) {
  struct stat status{};
  return ::fstat(descriptor, &status) == 0 ? status.st_mode & S_IFMT : 0;
}

std::unexpected<Error> write_error(const std::string& name, int number) {
  auto error = wal::file_error("write", name, number);
  if (number == EPIPE) error.error().detail = reader_gone;
  return error;
}

Result<File> open_to_write(const std::string& path, int flags, mode_t mode = 0600) {
  const int descriptor = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | flags, mode);
  if (descriptor >= 0) return File{descriptor, path};
  auto error = wal::file_error("create", path, errno);
  if (error.error().code != Code::store_full) error.error().code = Code::cannot_create;
  return error;
}

}  // namespace

File::~File() {
  if (descriptor_ > STDERR_FILENO) ::close(descriptor_);
}

Result<File> File::open(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return wal::file_error("open", path, errno);
  return File{descriptor, path};
}

Result<File> File::create(const std::string& path) { return open_to_write(path, O_TRUNC); }

Result<File> File::create_in_backups(const std::string& path) {
  return open_to_write(path, O_TRUNC, wal::private_file_mode(path));
}

Result<File> File::create_new(const std::string& path) { return open_to_write(path, O_EXCL); }

Result<File> File::lock(const std::string& path) {
  auto file = open_to_write(path, 0);
  if (!file || ::flock(file->descriptor_, LOCK_EX | LOCK_NB) == 0) return file;
  return errno == EWOULDBLOCK ? fail(Code::busy, path + " is locked") : wal::file_error("lock", path, errno);
}

Result<Bytes> File::read(size_t bytes) {
  Bytes got(bytes, '\0');
  size_t filled = 0;
  while (filled < bytes) {
    const ssize_t count = ::read(descriptor_, got.data() + filled, bytes - filled);
    if (count == 0) break;
    if (count < 0 && errno != EINTR) return wal::file_error("read", name_, errno);
    if (count > 0) filled += static_cast<size_t>(count);
  }
  got.resize(filled);
  return got;
}

Result<void> File::write(BytesView bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(descriptor_, bytes.data(), bytes.size());
    if (count < 0 && errno != EINTR) return write_error(name_, errno);
    if (count > 0) bytes.remove_prefix(static_cast<size_t>(count));
  }
  return {};
}

Result<void> File::copy_to(File& other) {
  for (;;) {
    const auto piece = read(copied_bytes);
    if (!piece) return std::unexpected(piece.error());
    if (piece->empty()) return {};
    if (auto written = other.write(*piece); !written) return written;
  }
}

/// An error that it reports, fsync() does not report again.
Result<void> File::write_back() {
  if (!is_regular() || ::sync_file_range(descriptor_, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) == 0) return {};
  const bool unsupported = errno == ENOSYS || errno == EINVAL || errno == EOPNOTSUPP || errno == EPERM;
  return unsupported ? Result<void>{} : wal::file_error("write", name_, errno);
}

Result<void> File::sync() {
  if (is_regular() && ::fsync(descriptor_) != 0) return wal::file_error("write", name_, errno);
  return {};
}

Result<void> File::publish(const std::string& path) {
  if (auto synced = sync(); !synced) return synced;
  if (std::rename(name_.c_str(), path.c_str()) != 0) return wal::file_error("rename", name_, errno);
  name_ = path;
  const std::string parent = std::filesystem::path{path}.parent_path();
  return wal::posix_files().sync_directory(parent.empty() ? "." : parent);
}

Result<void> File::seek(uint64_t offset) {
  if (::lseek(descriptor_, static_cast<off_t>(offset), SEEK_SET) < 0) return wal::file_error("read", name_, errno);
  return {};
}

Result<void> File::drain() {
  if (type_of(descriptor_) != S_IFIFO) return {};
  for (bool gone = false;;) {
    int unread = 0;
    if (::ioctl(descriptor_, FIONREAD, &unread) != 0) return wal::file_error("write", name_, errno);
    if (unread == 0) return {};
    if (gone) return write_error(name_, EPIPE);
    pollfd watched{.fd = descriptor_, .events = 0, .revents = 0};
    gone = ::poll(&watched, 1, drain_poll_ms) > 0;
  }
}

bool File::is_regular() const { return type_of(descriptor_) == S_IFREG; }

}  // namespace ddb::backup
