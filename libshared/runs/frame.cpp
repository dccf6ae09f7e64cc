#include "runs/frame.hpp"

#include <zstd.h>

#include <memory>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "codec/crc.hpp"

namespace ddb::runs {

namespace {

constexpr int zstd_level = 1;
constexpr size_t payload_bytes_max = 256 << 20;

uint32_t checksum(Address address, BytesView bytes) {
  static_assert(sizeof address == 16);
  return codec::crc32c(bytes, DDB_KEEPS("LS6") ? codec::crc32c({reinterpret_cast<const char*>(&address), sizeof address}) : 0);
}

/// Returns false, and appends nothing, unless it saves a sixteenth.
bool append_compressed(Bytes& out, BytesView payload) {
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context{ZSTD_createCCtx(), ZSTD_freeCCtx};
  const size_t start = out.size(), room = payload.size() - payload.size() / 16;
  out.resize(start + room);
  const size_t size = ZSTD_compressCCtx(context.get(), out.data() + start, room, payload.data(), payload.size(), zstd_level);
  const bool fits = ZSTD_isError(size) == 0;
  out.resize(fits ? start + size : start);
  return fits;
}

std::optional<Bytes> decompress(BytesView compressed) {
  thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context{ZSTD_createDCtx(), ZSTD_freeDCtx};
  const uint64_t size = ZSTD_getFrameContentSize(compressed.data(), compressed.size());
  if (size > payload_bytes_max) return std::nullopt;  // also the codes for an unknown size and for an error
  Bytes payload(size, '\0');
  if (ZSTD_decompressDCtx(context.get(), payload.data(), size, compressed.data(), compressed.size()) != size) return std::nullopt;
  return payload;
}

}  // namespace

void append_frame(Bytes& out, Address address, BytesView payload, Encoding encoding) {
  DDB_ASSERT(payload.size() <= payload_bytes_max);
  const size_t start = out.size();
  if (encoding == Encoding::zstd && !append_compressed(out, payload)) encoding = Encoding::plain;
  if (encoding == Encoding::plain) out.append(payload);
  out.push_back(static_cast<char>(encoding));
  append_u32(out, checksum(address, BytesView{out}.substr(start)));
}

std::optional<Bytes> open_frame(Bytes frame, Address address) {
  if (frame.size() < frame_trailer_bytes) return std::nullopt;
  const size_t size = frame.size() - frame_trailer_bytes;
  if (u32_at(frame, size + 1) != checksum(address, BytesView{frame}.substr(0, size + 1))) return std::nullopt;
  const auto encoding = static_cast<Encoding>(frame[size]);
  frame.resize(size);
  if (encoding == Encoding::plain) return frame;
  return encoding == Encoding::zstd ? decompress(frame) : std::nullopt;
}

}  // namespace ddb::runs
