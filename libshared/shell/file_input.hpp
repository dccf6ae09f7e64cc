// Text out of a file, a pipe or a terminal, a piece at a time; it may be compressed.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "shell/decompressor.hpp"
#include "shell/descriptor.hpp"
#include "shell/temporary_file.hpp"
#include "shell/text_decoder.hpp"

namespace ddb::shell {

/// Reads in a fiber. While a pipe or a terminal has nothing to give, the fiber waits and the loop goes on.
class FileInput {
 public:
  /// "-": the standard input. Errors: failed (it cannot be opened).
  static Result<std::unique_ptr<FileInput>> open(const std::string& path, net::Loop& loop, client::Fibers& fibers);
  FileInput(const FileInput&) = delete;
  FileInput& operator=(const FileInput&) = delete;
  ~FileInput();

  /// The next piece of text, valid until the next call; empty at the end. Errors: io; failed, when cancelled; bad_data, when it is
  /// no text, or its compression is cut off or damaged. Of a file on disk the first call tells that, so that nothing of it is used.
  Result<std::string_view> read();
  /// Instead of read(): the bytes, decompressed, whatever they mean.
  Result<std::string_view> read_contents();

  /// Before the first read: allows rewind(). What comes from a pipe is copied to a temporary file. Errors: io.
  Result<void> keep();
  /// After the end: the next read begins again. Errors: io.
  Result<void> rewind();
  /// A read that waits gives up.
  void cancel() {
    cancelled_ = true;
    readable_.cancel();
  }

  const std::string& name() const { return name_; }  // for messages
  uint64_t bytes_read() const { return bytes_read_; }
  uint64_t bytes() const { return bytes_; }  // of all; zero: not known

 private:
  FileInput(int fd, std::string name, net::Loop& loop, client::Fibers& fibers);
  Result<std::string_view> read_bytes();
  Result<void> check_compression();
  bool yield();

  int fd_;
  std::string name_;
  net::Loop& loop_;
  client::Fibers& fibers_;
  Descriptor readable_;
  std::optional<off_t> start_;            // of the input in a file on disk; unset: it is a pipe or a terminal
  std::unique_ptr<TemporaryFile> copy_;  // of a pipe
  bool cancelled_ = false;
  bool checked_ = false;                  // see check_compression()
  uint64_t pieces_ = 0;  // of the contents, so far
  std::optional<Decompressor> contents_;
  std::string piece_;
  TextDecoder decoder_{name_};
  uint64_t bytes_read_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace ddb::shell
