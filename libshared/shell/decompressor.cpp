#include "shell/decompressor.hpp"

#define ZLIB_CONST
#include <fmt/format.h>
#include <zlib.h>
#include <zstd.h>

#include <span>
#include <utility>

namespace ddb::shell {

class Decompressor::Codec {
 public:
  Codec() = default;
  Codec(const Codec&) = delete;
  Codec& operator=(const Codec&) = delete;
  virtual ~Codec() = default;

  /// Takes bytes from the front of `input`, and says how many it has written. Zero: it needs more input.
  virtual Result<size_t> decompress(std::string_view& input, std::span<char> output) = 0;
  /// The input may end here.
  virtual bool complete() const = 0;
  virtual std::string_view name() const = 0;

 protected:
  std::unexpected<Error> damaged(const char* why) const {
    return fail(Code::bad_data, fmt::format("its {} data is damaged ({})", name(), why), "copy it again");
  }
};

namespace {

constexpr size_t decompressed_piece_bytes = 64 << 10;
constexpr std::string_view gzip_magic = "\x1f\x8b";
constexpr std::string_view zstd_magic = "\x28\xb5\x2f\xfd";

/// The magic of the skippable frame that the bytes may begin with. Its lowest four bits are free (RFC 8878, section 3.1.2).
std::string skippable_magic(std::string_view bytes) {
  return {static_cast<char>(0x50 | (bytes.empty() ? 0 : bytes.front() & 0x0f)), '\x2a', '\x4d', '\x18'};
}

class Gzip final : public Decompressor::Codec {
 public:
  Gzip() : status_{inflateInit2(&stream_, MAX_WBITS + 16)} {}  // 16: with gzip's header and checksum
  ~Gzip() override { inflateEnd(&stream_); }

  Result<size_t> decompress(std::string_view& input, std::span<char> output) override {
    if (complete()) {
      while (input.starts_with('\0')) input.remove_prefix(1);  // padding to a block, which gzip ignores too
      if (input.empty()) return 0;
      inflateReset(&stream_);
    }
    stream_.next_in = reinterpret_cast<const Bytef*>(input.data());
    stream_.avail_in = static_cast<uInt>(input.size());
    stream_.next_out = reinterpret_cast<Bytef*>(output.data());
    stream_.avail_out = static_cast<uInt>(output.size());
    status_ = inflate(&stream_, Z_NO_FLUSH);
    if (status_ != Z_OK && status_ != Z_STREAM_END && status_ != Z_BUF_ERROR)
      return damaged(stream_.msg != nullptr ? stream_.msg : zError(status_));
    input.remove_prefix(input.size() - stream_.avail_in);
    return output.size() - stream_.avail_out;
  }
  bool complete() const override { return status_ == Z_STREAM_END; }
  std::string_view name() const override { return "gzip"; }

 private:
  z_stream stream_{};
  int status_;
};

class Zstd final : public Decompressor::Codec {
 public:
  Zstd() {
    ZSTD_DCtx_setParameter(context_, ZSTD_d_windowLogMax, ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound);
  }  // --long
  ~Zstd() override { ZSTD_freeDCtx(context_); }

  Result<size_t> decompress(std::string_view& input, std::span<char> output) override {
    if (complete_ && input.empty()) return 0;
    ZSTD_inBuffer in{input.data(), input.size(), 0};
    ZSTD_outBuffer out{output.data(), output.size(), 0};
    const size_t wanted = ZSTD_decompressStream(context_, &out, &in);
    if (ZSTD_isError(wanted) != 0) return damaged(ZSTD_getErrorName(wanted));
    complete_ = wanted == 0;
    input.remove_prefix(in.pos);
    return out.pos;
  }
  bool complete() const override { return complete_; }
  std::string_view name() const override { return "zstd"; }

 private:
  ZSTD_DCtx* const context_ = ZSTD_createDCtx();
  bool complete_ = false;
};

}  // namespace

Decompressor::Decompressor(ReadBytes source) : source_{std::move(source)} {}
Decompressor::~Decompressor() = default;

Result<void> Decompressor::refill() {
  const auto bytes = source_();
  if (!bytes) return std::unexpected(bytes.error());
  input_ = *bytes;
  ended_ = input_.empty();
  return {};
}

/// Reads no more than it must: whoever types a line waits for its answer.
Result<void> Decompressor::recognize() {
  const auto may_become = [&](std::string_view magic) { return first_.size() < magic.size() && magic.starts_with(first_); };
  while (!ended_ && (may_become(gzip_magic) || may_become(zstd_magic) || may_become(skippable_magic(first_)))) {
    if (auto read = refill(); !read) return read;
    first_ += input_;
  }
  recognized_ = true;
  input_ = first_;
  if (input_.starts_with(gzip_magic)) codec_ = std::make_unique<Gzip>();
  if (input_.starts_with(zstd_magic) || input_.starts_with(skippable_magic(first_))) codec_ = std::make_unique<Zstd>();
  if (codec_) output_.resize(decompressed_piece_bytes);
  return {};
}

Result<std::string_view> Decompressor::read() {
  if (!recognized_)
    if (auto known = recognize(); !known) return std::unexpected(known.error());
  if (!codec_) return input_.empty() && !ended_ ? source_() : std::exchange(input_, {});
  for (;;) {
    const auto size = codec_->decompress(input_, output_);
    if (!size) return std::unexpected(size.error());
    if (*size > 0) return std::string_view{output_}.substr(0, *size);
    if (!input_.empty()) continue;
    if (ended_) break;
    if (auto read = refill(); !read) return std::unexpected(read.error());
  }
  if (!codec_->complete()) return fail(Code::bad_data, fmt::format("its {} data is cut off", codec_->name()), "copy it again");
  return std::string_view{};
}

}  // namespace ddb::shell
