// Where the files of backups are kept: a directory (local_storage.hpp) or a bucket (bucket/bucket.hpp).
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "backup/directory.hpp"
#include "backup/format.hpp"

namespace ddb::backup {

class Connection;

/// What the name of a bucket begins with.
inline constexpr std::string_view bucket_scheme = "s3://";
/// The detail of an error that says nothing about the files: their server does not answer, or refuses.
inline constexpr const char* storage_away = "storage away";
/// The detail of an error of NewFile: the file is far larger than Storage::create() was told.
inline constexpr const char* outgrown_parts = "outgrown parts";

/// A file that is being written. It appears whole, or not at all: the destructor discards it unless it was published.
/// conflict: the server has lost what was written, and a new file may succeed.
class NewFile {
 public:
  virtual ~NewFile() = default;
  virtual Result<void> write(BytesView bytes) = 0;
  /// Makes it durable, and gives it its name.
  virtual Result<void> publish() = 0;
};

/// Keeps other writers of one kind out, until it is destroyed or its process dies. For the connection's job.
class WriterLock {
 public:
  virtual ~WriterLock() = default;
  /// Takes the lock, or makes sure that it is still held. `waits`: for the lock of a killed process to end. busy: another one has it.
  virtual Result<void> take(bool waits) = 0;
};

/// Thread-safe; calls block. Errors name the file: not_found, store_full, cannot_create, io; or have the detail storage_away.
class Storage {
 public:
  explicit Storage(std::string name) : name_{std::move(name)} {}
  virtual ~Storage() = default;

  /// As the user has written it.
  const std::string& name() const { return name_; }
  std::string path_of(const Part& part) const { return name_ + "/" + part.name(); }
  /// The same on all machines; empty for a directory.
  virtual std::string url() const { return {}; }
  /// Whether each call costs a round trip and money (J27).
  bool is_remote() const { return !url().empty(); }
  /// From now on the connection's loop keeps running while its job waits for a server. Call it from that job, and nothing after the job.
  virtual void attach(Connection& /*connection*/) {}

  virtual Result<Parts> list() = 0;
  /// As list(), but it may leave out the files that end before this moment.
  virtual Result<Parts> list_from(Timestamp /*moment*/) { return list(); }
  /// Reads a file of `part.bytes` from `offset` on. `is_brief`: the caller wants only a few blocks.
  virtual Result<SegmentReader::Source> open(const Part& part, uint64_t offset, bool is_brief) = 0;
  /// Succeeds too if the file is gone.
  virtual Result<void> remove(const Part& part) = 0;
  /// Frees what killed writers have left of a timeline's files that end before this moment.
  virtual Result<void> remove_unfinished(Timeline /*timeline*/, Timestamp /*before*/) { return {}; }

  /// The lock of the writers of full backups or of increments, not taken yet.
  virtual std::unique_ptr<WriterLock> lock(Connection& connection, Kind writer) = 0;
  /// Reserves the storage for one cluster, where locks only work within a cluster. Returns the cluster that came first.
  virtual Result<uint64_t> claim(uint64_t cluster) { return cluster; }
  /// For the holder of that writer's lock; in a directory, one file at a time. `part.bytes`: a rough estimate of its size.
  virtual Result<std::unique_ptr<NewFile>> create(const Part& part, Kind writer) = 0;
  /// Tries what a writer needs: lists the files, and writes, reads and removes a small one. Needs no lock.
  virtual Result<void> probe() = 0;

 private:
  const std::string name_;
};

}  // namespace ddb::backup
