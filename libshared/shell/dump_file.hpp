// A dump straight into a SQLite database: written beside the file, and renamed to it when it is whole and on disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "shell/dump.hpp"

namespace ddb::shell {

/// What may go for the new file, beside nothing and an empty one.
enum class Replaces : uint8_t { databases, files };

class DumpFile final : public DumpSink {
 public:
  /// Errors: cannot_create (the directory; what is at `path` may not go; or a file of SQLite's beside it says that it is in use).
  /// Other users get no more permissions than on the file `model`, if that exists. By default it is the file that is replaced.
  static Result<std::unique_ptr<DumpFile>> create(const std::string& path, Replaces replaces, const std::string& model = {});
  /// What was not committed goes.
  ~DumpFile() override;

  Result<void> statement(std::string_view sql) override;
  Result<void> rows_of(std::string_view insert, size_t columns) override;
  Result<void> row(std::span<const sql::ValueView> values) override;
  bool is_sqlite_file() const override { return true; }
  /// Puts the database in place of whatever was at `path`. Errors: io.
  Result<void> commit();

 private:
  struct Impl;
  explicit DumpFile(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::shell
