#include "shell/file_input.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace ddb::shell {

namespace {

constexpr size_t piece_bytes = 64 << 10;
constexpr uint64_t pieces_per_turn = 64;

}  // namespace

FileInput::FileInput(int fd, std::string name, net::Loop& loop, client::Fibers& fibers)
    : fd_{fd},
      name_{std::move(name)},
      loop_{loop},
      fibers_{fibers},
      readable_{fd, Descriptor::For::reading, loop, fibers},
      piece_(piece_bytes, '\0') {
  contents_.emplace([this] { return read_bytes(); });
  struct stat status{};
  if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) return;
  bytes_ = static_cast<uint64_t>(status.st_size);
  if (const off_t start = lseek(fd, 0, SEEK_CUR); start >= 0) start_ = start;
}

FileInput::~FileInput() {
  if (fd_ != STDIN_FILENO) close(fd_);
}

Result<std::unique_ptr<FileInput>> FileInput::open(const std::string& path, net::Loop& loop, client::Fibers& fibers) {
  if (path == "-") return std::unique_ptr<FileInput>{new FileInput{STDIN_FILENO, "stdin", loop, fibers}};
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0)
    return fail(Code::failed, fmt::format("cannot open {}: {}", path, std::strerror(errno)),
                path.contains(' ') ? "SQL itself goes behind -c" : "");
  return std::unique_ptr<FileInput>{new FileInput{fd, path, loop, fibers}};
}

Result<void> FileInput::keep() {
  if (start_) return {};
  auto made = TemporaryFile::create();
  if (!made) return std::unexpected(made.error());
  copy_ = *std::move(made);
  copy_->unlink();
  return {};
}

Result<void> FileInput::rewind() {
  if (!start_) {
    start_ = 0;
    bytes_ = bytes_read_;
  }
  if (lseek(copy_ ? copy_->descriptor() : fd_, *start_, SEEK_SET) < 0)
    return fail(Code::io, fmt::format("cannot read it again: {}", std::strerror(errno)));
  bytes_read_ = 0;
  contents_.emplace([this] { return read_bytes(); });
  decoder_ = TextDecoder{name_};
  return {};
}

/// A file on disk never waits, so signals would not be heard while a long one is only read. False: cancelled.
bool FileInput::yield() {
  if (++pieces_ % pieces_per_turn != 0) return true;
  const auto parking = std::make_shared<client::Scheduler::Parking>();
  loop_.post([parking] { parking->wake(); });
  return fibers_.park(parking) && !cancelled_;
}

/// Reads a compressed file on disk to its end, which takes a small part of the time that its rows will take.
Result<void> FileInput::check_compression() {
  if (std::exchange(checked_, true) || !start_) return {};
  for (auto bytes = read_contents();; bytes = read_contents()) {
    if (!bytes) return std::unexpected(bytes.error());
    if (bytes->empty() || !contents_->compressed()) return rewind();
  }
}

Result<std::string_view> FileInput::read() {
  if (auto whole = check_compression(); !whole) return std::unexpected(whole.error());
  for (;;) {
    const auto bytes = read_contents();
    if (!bytes) return bytes;
    const auto text = decoder_.decode(*bytes);
    if (!text || !text->empty() || bytes->empty()) return text;
  }
}

Result<std::string_view> FileInput::read_contents() { return yield() ? contents_->read() : interruption(); }

Result<std::string_view> FileInput::read_bytes() {
  const bool from_copy = copy_ && start_;
  if (!from_copy && !readable_.wait()) return interruption();
  for (;;) {
    const ssize_t size = ::read(from_copy ? copy_->descriptor() : fd_, piece_.data(), piece_.size());
    if (size >= 0) {
      bytes_read_ += static_cast<uint64_t>(size);
      const auto bytes = std::string_view{piece_}.substr(0, static_cast<size_t>(size));
      if (auto kept = copy_ && !from_copy ? copy_->append(bytes) : Result<void>{}; !kept) return std::unexpected(kept.error());
      return bytes;
    }
    if (errno != EINTR) return fail(Code::io, fmt::format("cannot read: {}", std::strerror(errno)));
  }
}

}  // namespace ddb::shell
