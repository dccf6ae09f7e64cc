// Backups in a directory.
#pragma once

#include "backup/storage.hpp"

namespace ddb::backup {

/// Its name is the path. Taking a lock makes the directory.
class LocalStorage final : public Storage {
 public:
  using Storage::Storage;

  Result<Parts> list() override;
  Result<SegmentReader::Source> open(const Part& part, uint64_t offset, bool is_brief) override;
  Result<void> remove(const Part& part) override;
  std::unique_ptr<WriterLock> lock(Connection& connection, Kind writer) override;
  Result<std::unique_ptr<NewFile>> create(const Part& part, Kind writer) override;
  Result<void> probe() override;
};

/// The standard output; it is published once it is on disk, or its reader has taken it.
std::unique_ptr<NewFile> standard_output();

}  // namespace ddb::backup
