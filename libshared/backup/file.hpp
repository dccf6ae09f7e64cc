// Files and pipes that are read or written from beginning to end.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "base/bytes.hpp"
#include "base/result.hpp"

namespace ddb::backup {

/// The detail of an error when the reader of a pipe has gone.
inline constexpr const char* reader_gone = "reader gone";

/// Errors name the file: not_found, store_full, io. Calls block.
class File {
 public:
  /// Closes the descriptor in the end, unless it is a standard one.
  File(int descriptor, std::string name) : descriptor_{descriptor}, name_{std::move(name)} {}
  File(File&& other) noexcept : descriptor_{std::exchange(other.descriptor_, -1)}, name_{std::move(other.name_)} {}
  File& operator=(File&&) = delete;
  ~File();

  static Result<File> open(const std::string& path);
  /// Empty, and for its owner alone: it will hold rows, and the verifiers of passwords. Also: cannot_create.
  static Result<File> create(const std::string& path);
  /// As create(), but a group to which the operator has opened the directory has its rights.
  static Result<File> create_in_backups(const std::string& path);
  /// As create(), but cannot_create if it exists.
  static Result<File> create_new(const std::string& path);
  /// Locked until it is closed, or the process dies. busy: another process has it.
  static Result<File> lock(const std::string& path);

  /// Fewer at the end only.
  Result<Bytes> read(size_t bytes);
  Result<void> write(BytesView bytes);
  /// All that is left of it.
  Result<void> copy_to(File& other);
  /// Sends what was written to the disk, once that has taken what was sent before: then sync() has little to do, and does not hold up
  /// the syncs of others. Does nothing unless it is a regular file.
  Result<void> write_back();
  /// What was written is durable. Does nothing unless it is a regular file.
  Result<void> sync();
  /// Syncs it, and gives it this name, durably.
  Result<void> publish(const std::string& path);
  Result<void> rewind() { return seek(0); }
  Result<void> seek(uint64_t offset);
  /// Of a pipe: waits until its reader has taken all that was written. io: it has gone before.
  Result<void> drain();

  bool is_regular() const;
  const std::string& name() const { return name_; }

 private:
  int descriptor_;
  std::string name_;
};

}  // namespace ddb::backup
