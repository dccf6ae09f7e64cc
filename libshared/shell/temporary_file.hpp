// A file in TMPDIR for input that must be read twice, or out of order.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace ddb::shell {

/// The directory for large temporary files: $TMPDIR, or /var/tmp.
std::string temporary_directory();

/// Errors: io.
class TemporaryFile {
 public:
  static Result<std::unique_ptr<TemporaryFile>> create();
  TemporaryFile(const TemporaryFile&) = delete;
  TemporaryFile& operator=(const TemporaryFile&) = delete;
  ~TemporaryFile();

  /// For others to open it by, until unlink().
  const std::string& path() const { return path_; }
  /// Call it before the file grows: then nothing is left behind, however the process ends.
  void unlink();
  Result<void> append(std::string_view bytes) const;
  int descriptor() const { return fd_; }

 private:
  TemporaryFile(int fd, std::string path) : fd_{fd}, path_{std::move(path)} {}

  const int fd_;
  std::string path_;  // empty: unlinked
};

}  // namespace ddb::shell
