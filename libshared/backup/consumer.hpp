// Delivers the lines of a change feed, and detects when the consumer has received them.
#pragma once

#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "backup/connection.hpp"
#include "backup/file.hpp"

namespace ddb::backup {

class Consumer {
 public:
  /// `command`: for sh, run once a batch, which is its standard input; empty: all goes to standard output. `confirms`: somebody relies
  /// on end_batch().
  Consumer(Connection& connection, std::string command, bool confirms)
      : connection_{connection}, command_{std::move(command)}, confirms_{confirms} {}
  ~Consumer();
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  /// Errors: store_full, io.
  Result<void> write(std::string_view lines);
  /// J7. The batch has arrived: the command has succeeded, or the file is synced, or the reader of the pipe has read all of it, and then
  /// has come back for `last_line`. Errors: as above; failed: the command has.
  Result<void> end_batch(std::string_view last_line);

 private:
  Result<void> flush();
  Result<void> end_command();

  Connection& connection_;
  const std::string command_;
  const bool confirms_;
  std::string buffer_;
  std::optional<File> out_;
  std::FILE* child_ = nullptr;
};

}  // namespace ddb::backup
