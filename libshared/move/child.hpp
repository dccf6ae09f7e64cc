// Runs pg_dump or ddb-changes, and reads what it prints.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::move {

using OpenFile = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

/// A process that ends with this object, or with the thread that has started it. Its standard output is a socket.
/// If it fails, a read throws a Failure with its words; that is transient after a signal, and after the exit status 69 or 75.
class Child {
 public:
  explicit Child(std::vector<std::string> command);
  ~Child();
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  /// Everything that it prints, once it has ended.
  std::string read_all();
  /// The next line of a process that should not end, without its newline; nullopt: none has come in time.
  std::optional<std::string> read_line(std::chrono::milliseconds wait);
  /// Sends a few bytes that the process can read from its standard output.
  void reply(std::string_view text);

 private:
  bool read_more();  // false: it has ended with success

  const std::string name_;
  OpenFile socket_{nullptr, std::fclose};
  OpenFile errors_{nullptr, std::fclose};
  pid_t pid_ = -1;
  std::string buffer_;
  size_t taken_ = 0;  // bytes of buffer_
};

}  // namespace ddb::move
