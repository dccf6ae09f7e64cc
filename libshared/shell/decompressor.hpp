// The contents of a gzip or zstd stream, recognized by its first bytes. Other bytes pass as they are.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace ddb::shell {

/// Gives the next bytes, valid until the next call; empty at the end.
using ReadBytes = std::function<Result<std::string_view>()>;

/// Takes streams that were concatenated, as gzip(1) and zstd(1) do. Memory: 64 KB and the stream's window.
class Decompressor {
 public:
  class Codec;

  explicit Decompressor(ReadBytes source);
  Decompressor(const Decompressor&) = delete;
  Decompressor& operator=(const Decompressor&) = delete;
  ~Decompressor();

  /// As ReadBytes. Errors: those of the source; bad_data, the stream is cut off or damaged. A checksum is at the end of its stream, so
  /// damaged bytes may come before that error.
  Result<std::string_view> read();
  /// Known after the first read().
  bool compressed() const { return codec_ != nullptr; }

 private:
  Result<void> recognize();
  Result<void> refill();

  ReadBytes source_;
  std::unique_ptr<Codec> codec_;
  bool recognized_ = false;
  bool ended_ = false;      // the source has no more
  std::string first_;       // the bytes that told the format; input_ may point into them
  std::string_view input_;  // read and not used yet
  std::string output_;
};

}  // namespace ddb::shell
