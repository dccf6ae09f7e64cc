#include "server/snapshot_files.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "replica/snapshot_format.hpp"
#include "wal/posix_fs.hpp"
#include "wal/private_files.hpp"

namespace ddb::server {

namespace {

class File {
 public:
  File(const std::string& path, int flags) : path_{path}, fd_{wal::open_private(path, flags)} {}
  ~File() {
    if (fd_ >= 0) ::close(fd_);
  }
  File(const File&) = delete;
  File& operator=(const File&) = delete;

  std::unexpected<Error> error(const char* doing) const {
    const Code code = errno == ENOSPC ? Code::store_full : Code::io;
    return fail(code, std::string{doing} + " " + path_ + ": " + std::strerror(errno));
  }
  bool is_open() const { return fd_ >= 0; }
  int fd() const { return fd_; }

  Result<void> write_all(BytesView data, uint64_t offset) {
    while (!data.empty()) {
      const ssize_t wrote = ::pwrite(fd_, data.data(), data.size(), static_cast<off_t>(offset));
      if (wrote < 0 && errno == EINTR) continue;
      if (wrote < 0) return error("cannot write");
      data.remove_prefix(static_cast<size_t>(wrote));
      offset += static_cast<uint64_t>(wrote);
    }
    return {};
  }

 private:
  std::string path_;
  int fd_;
};

/// A large file that the kernel keeps back, then writes at once, holds up every sync of the log. So: on its way at once.
void start_writing(const File& file, uint64_t offset, uint64_t size) {
  (void)::sync_file_range(file.fd(), static_cast<off_t>(offset), static_cast<off_t>(size), SYNC_FILE_RANGE_WRITE);
}

/// And no more than one piece at a time.
void finish_writing(const File& file, uint64_t end) {
  constexpr unsigned all = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  (void)::sync_file_range(file.fd(), 0, static_cast<off_t>(end), all);
}

/// Reads a snapshot piece by piece, and yields to clients in between (OV8).
struct PacedSnapshot {
  lmdb::Snapshot& rows;
  DiskFetcher& fetcher;
  std::stop_token stop;

  Result<void> read(std::vector<env::TableSpan>& spans, env::WriteBatch& piece) const {
    if (stop.stop_requested()) return fail(Code::try_again, "nobody waits for these rows any more");
    const Instant began = net::Loop::now();
    auto done = rows.read(spans, replica::snapshot_piece_bytes, piece);
    fetcher.rest_after(net::Loop::now() - began);
    return done;
  }
};

/// I1: all rows of one moment. The file is never empty: even no rows are one piece.
Result<env::SnapshotMade> copy(const PacedSnapshot& snapshot, const Bytes& record_key, std::vector<env::TableSpan> spans,
                               SnapshotFiles::Unseal unseal, const std::string& path) {
  auto record = snapshot.rows.get(env::Table::range, record_key);
  if (!record) return std::unexpected(record.error());
  if (!*record) return fail(Code::try_again, "the range has not been flushed yet");
  File file{path, O_WRONLY | O_CREAT | O_TRUNC};
  if (!file.is_open()) return file.error("cannot create");
  env::SnapshotMade made{std::move(**record), 0};
  do {
    env::WriteBatch rows;
    if (auto read = snapshot.read(spans, rows); !read) return std::unexpected(read.error());
    if (auto sound = replica::check_rows(rows, unseal); !sound) return std::unexpected(sound.error());
    const Bytes piece = replica::encode_snapshot_piece(rows);
    if (auto written = file.write_all(piece, made.size); !written) return std::unexpected(written.error());
    if (!spans.empty()) {  // a small file is removed before it needs the disk
      finish_writing(file, made.size);
      start_writing(file, made.size, piece.size());
    }
    made.size += piece.size();
  } while (!spans.empty());
  return made;
}

/// H1: in pieces, so that memory stays small.
Result<replica::RowSum> sum_up(const PacedSnapshot& snapshot, std::vector<env::TableSpan> spans) {
  replica::RowSum sum;
  while (!spans.empty()) {
    env::WriteBatch rows;
    if (auto read = snapshot.read(spans, rows); !read) return std::unexpected(read.error());
    sum.add(rows);
  }
  return sum;
}

Result<void> sync(const std::string& path, const std::string& directory) {
  const File file{path, O_WRONLY};
  if (!file.is_open() || ::fdatasync(file.fd()) != 0) return file.error("cannot sync");
  const File entry{directory, O_RDONLY | O_DIRECTORY};
  if (!entry.is_open() || ::fsync(entry.fd()) != 0) return entry.error("cannot sync");
  return {};
}

}  // namespace

SnapshotFiles::SnapshotFiles(net::Loop& loop, lmdb::Engine& store, DiskFetcher& fetcher, const std::string& directory, Unseal unseal, Events events)
    : loop_{loop}, store_{store}, fetcher_{fetcher}, directory_{directory + "/snapshots"}, unseal_{unseal}, events_{std::move(events)} {
  if (const auto error = wal::make_private_directory(directory_)) throw std::filesystem::filesystem_error{"cannot create", directory_, error};
}

SnapshotFiles::~SnapshotFiles() {
  *alive_ = false;
  ending_.request_stop();
  for (auto& [id, copy] : copies_) copy.request_stop();
  worker_.stop();
  helper_.stop();
}

std::string SnapshotFiles::path(uint64_t id) const { return directory_ + "/" + std::to_string(id); }

void SnapshotFiles::keep_only(const std::set<uint64_t>& ids) {
  for (const auto& file : std::filesystem::directory_iterator{directory_}) {
    const bool kept = std::any_of(ids.begin(), ids.end(), [&](uint64_t id) { return file.path() == path(id); });
    if (!kept) std::filesystem::remove(file.path());
  }
}

template <class Work, class Done>
void SnapshotFiles::run(Worker& worker, Work work, Done done) {
  worker.start([this, work = std::move(work), done = std::move(done)]() mutable {
    loop_.post([alive = alive_, result = work(), done = std::move(done)]() mutable {
      if (*alive) done(std::move(result));
    });
  });
}

void SnapshotFiles::flush_ended() {
  for (const auto& begin : std::exchange(after_flush_, {})) begin();
}

/// Runs `work` with a snapshot of the last flush, or of the one under way if that has begun to change the state.
template <class Work, class Done>
void SnapshotFiles::read_snapshot(std::stop_token stop, Work work, Done done) {
  auto snapshot = store_.snapshot();
  if (!snapshot && snapshot.error().code == Code::try_again) return after_flush_.push_back([=, this] { read_snapshot(stop, work, done); });
  auto read = [this, stop, work, snapshot = std::move(snapshot)]() mutable -> std::invoke_result_t<Work, PacedSnapshot> {
    if (!snapshot) return std::unexpected(snapshot.error());
    const auto rows = *std::move(snapshot);  // it pins pages, so it ends with the work
    return work(PacedSnapshot{*rows, fetcher_, stop});
  };
  run(worker_, std::move(read), std::move(done));
}

void SnapshotFiles::make(uint64_t id, Bytes record_key, std::vector<env::TableSpan> spans) {
  read_snapshot(
      copies_[id].get_token(), [=, this](const PacedSnapshot& snapshot) { return copy(snapshot, record_key, spans, unseal_, path(id)); },
      [this, id](Result<env::SnapshotMade> made) { events_.made(id, std::move(made)); });
}

void SnapshotFiles::scan(uint64_t id, std::vector<env::TableSpan> spans) {
  read_snapshot(
      ending_.get_token(), [spans](const PacedSnapshot& snapshot) { return sum_up(snapshot, spans); },
      [this, id](Result<replica::RowSum> sum) { events_.scanned(id, std::move(sum)); });
}

/// Files are read from start to end, so the helper keeps a few megabytes ahead. Errors are left for read() to report.
bool SnapshotFiles::is_cached(uint64_t id, uint64_t offset) {
  constexpr uint64_t promised_bytes = 1 << 20, step_bytes = 2 << 20;
  Window& window = windows_[id];
  if (!window.is_reading && (offset < window.start || offset > window.end)) window = {offset, offset};
  if (!window.is_reading && offset + promised_bytes + step_bytes > window.end) {
    window.is_reading = true;
    run(helper_, [this, id, from = window.end] { return (void)read(id, from, step_bytes), from + step_bytes; },
        [this, id](uint64_t end) {
          if (const auto found = windows_.find(id); found != windows_.end()) found->second = {found->second.start, end};
          events_.cached();
        });
  }
  return offset >= window.start && offset + promised_bytes <= window.end;
}

Result<Bytes> SnapshotFiles::read(uint64_t id, uint64_t offset, size_t size) {
  const File file{path(id), O_RDONLY};
  if (!file.is_open()) return file.error("cannot open");
  const off_t length = ::lseek(file.fd(), 0, SEEK_END);
  if (length < 0) return file.error("cannot read");
  size = std::min<uint64_t>(size, std::max<uint64_t>(length, offset) - offset);
  Bytes data(size, '\0');
  size_t got = 0;
  while (got < size) {
    const ssize_t n = ::pread(file.fd(), data.data() + got, size - got, static_cast<off_t>(offset + got));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return file.error("cannot read");
    if (n == 0) break;
    got += static_cast<size_t>(n);
  }
  data.resize(got);
  return data;
}

Result<void> SnapshotFiles::reserve(uint64_t id, uint64_t size) {
  const File file{path(id), O_WRONLY | O_CREAT | O_TRUNC};
  if (!file.is_open()) return file.error("cannot create");
  // Where the file system keeps no room ahead, its free space has to do.
  if (::fallocate(file.fd(), 0, 0, static_cast<off_t>(size)) != 0 && errno != EOPNOTSUPP) return file.error("cannot write");
  const auto free = wal::posix_files().free_bytes(directory_);
  if (!free) return std::unexpected(free.error());
  if (*free < size) return fail(Code::store_full, "no room for the rows of " + path(id));
  return {};
}

Result<void> SnapshotFiles::write(uint64_t id, uint64_t offset, BytesView data) {
  File file{path(id), O_WRONLY};
  if (!file.is_open()) return file.error("cannot open");
  auto written = file.write_all(data, offset);
  if (written) helper_.start([path = path(id), offset, size = data.size()] { start_writing({path, O_WRONLY}, offset, size); });
  return written;
}

void SnapshotFiles::seal(uint64_t id) {
  run(helper_, [path = path(id), directory = directory_] { return sync(path, directory); },
      [this, id](Result<void> done) { events_.sealed(id, std::move(done)); });
}

void SnapshotFiles::drop(uint64_t id) {
  windows_.erase(id);
  if (auto copy = copies_.extract(id)) copy.mapped().request_stop();
  // Behind the tasks at hand, which may still be writing it.
  worker_.start([path = path(id)] { (void)wal::posix_files().remove(path); });
}

}  // namespace ddb::server
