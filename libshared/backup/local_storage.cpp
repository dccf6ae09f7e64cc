#include "backup/local_storage.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "backup/file.hpp"
#include "wal/posix_fs.hpp"

namespace ddb::backup {

namespace {

/// J16: each large block goes to the disk at once.
Result<void> write_through(File& file, BytesView bytes) {
  constexpr size_t written_back_bytes_min = 4 << 10;
  const auto written = file.write(bytes);
  return written && bytes.size() >= written_back_bytes_min ? file.write_back() : written;
}

Result<void> make_directory(const std::string& path) {
  if (::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST) return {};
  return fail(Code::cannot_create, fmt::format("cannot create {}: {}", path, std::strerror(errno)));
}

class DraftFile final : public NewFile {
 public:
  DraftFile(File file, std::string path) : file_{std::move(file)}, path_{std::move(path)} {}
  ~DraftFile() override {
    if (file_.name() != path_) (void)wal::posix_files().remove(file_.name());
  }

  Result<void> write(BytesView bytes) override { return write_through(file_, bytes); }
  Result<void> publish() override { return file_.publish(path_); }

 private:
  File file_;
  const std::string path_;
};

class OutputStream final : public NewFile {
 public:
  Result<void> write(BytesView bytes) override { return write_through(file_, bytes); }
  Result<void> publish() override { return file_.is_regular() ? file_.sync() : file_.drain(); }

 private:
  File file_{STDOUT_FILENO, "standard output"};
};

class DirectoryLock final : public WriterLock {
 public:
  DirectoryLock(std::string directory, Kind writer) : directory_{std::move(directory)}, writer_{writer} {}

  Result<void> take(bool) override {
    file_.reset();  // it may have been removed, with the whole directory
    if (auto made = make_directory(directory_); !made) return made;
    auto locked = File::lock(fmt::format("{}/.{}.lock", directory_, name_of(writer_)));
    if (!locked) return std::unexpected(locked.error());
    file_.emplace(*std::move(locked));
    return {};
  }

 private:
  const std::string directory_;
  const Kind writer_;
  std::optional<File> file_;
};

}  // namespace

Result<Parts> LocalStorage::list() {
  const auto names = wal::posix_files().list(name());
  if (!names) return std::unexpected(names.error());
  Parts parts;
  for (const std::string& file : *names) {
    auto part = Part::named(file);
    if (!part) continue;
    std::error_code gone;  // merged or pruned just now
    part->bytes = std::filesystem::file_size(std::filesystem::path{name()} / file, gone);
    if (!gone) parts.push_back(*part);
  }
  sort_parts(parts);
  return parts;
}

Result<SegmentReader::Source> LocalStorage::open(const Part& part, uint64_t offset, bool) {
  auto opened = File::open(path_of(part));
  if (auto moved = opened ? opened->seek(offset) : std::unexpected(opened.error()); !moved) return std::unexpected(moved.error());
  return [file = std::make_shared<File>(*std::move(opened))](size_t bytes) { return file->read(bytes); };
}

Result<void> LocalStorage::remove(const Part& part) {
  const auto removed = wal::posix_files().remove(path_of(part));
  return !removed && removed.error().code == Code::not_found ? Result<void>{} : removed;
}

std::unique_ptr<WriterLock> LocalStorage::lock(Connection&, Kind writer) {
  return std::make_unique<DirectoryLock>(name(), writer);
}

Result<std::unique_ptr<NewFile>> LocalStorage::create(const Part& part, Kind writer) {
  auto file = File::create_in_backups(fmt::format("{}/.{}.part", name(), name_of(writer)));
  if (!file) return std::unexpected(file.error());
  return std::make_unique<DraftFile>(*std::move(file), path_of(part));
}

Result<void> LocalStorage::probe() {
  if (auto made = make_directory(name()); !made) return made;
  if (const auto listed = list(); !listed) return std::unexpected(listed.error());
  auto file = File::create(fmt::format("{}/.probe-{}", name(), ::getpid()));
  if (!file) return std::unexpected(file.error());
  auto written = file->write(name());
  if (written) written = file->sync();
  const auto removed = wal::posix_files().remove(file->name());
  return written ? removed : written;
}

std::unique_ptr<NewFile> standard_output() { return std::make_unique<OutputStream>(); }

}  // namespace ddb::backup
