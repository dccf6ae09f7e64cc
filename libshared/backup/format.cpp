#include "backup/format.hpp"

#include <fmt/format.h>
#include <isa-l/igzip_lib.h>

#include <algorithm>
#include <memory>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "codec/crc.hpp"
#include "codec/vector_state.hpp"

namespace ddb::backup {

namespace {

constexpr BytesView block_magic = "ddbB";
constexpr size_t summed_header_bytes = 16;  // what stands before the checksum
constexpr size_t block_header_bytes = 24;
constexpr size_t block_bytes_max = 128 << 20;  // the longest row, or the metadata
constexpr size_t array_header_bytes_max = 5;
constexpr size_t block_slack_bytes = 16 << 10;  // for the record that fills it
constexpr const char* damage_hint = "use another copy of it, or an earlier backup";

enum class Packing : uint8_t { none = 0, deflate = 1 };

struct SegmentEnd {
  uint64_t records = 0;

  static constexpr auto fields() { return FieldList<&SegmentEnd::records>{}; }
};

void append_little_endian(Bytes& out, uint64_t number, size_t bytes) {
  DDB_ASSERT(bytes == sizeof number || number >> (8 * bytes) == 0);
  for (size_t i = 0; i < bytes; ++i) out += static_cast<char>(number >> (8 * i));
}

uint64_t little_endian(BytesView bytes) {
  uint64_t number = 0;
  for (size_t i = 0; i < bytes.size(); ++i) number |= uint64_t{static_cast<uint8_t>(bytes[i])} << (8 * i);
  return number;
}

/// ISA-L does not write to its input, though it does not say so.
uint8_t* raw(BytesView bytes) { return reinterpret_cast<uint8_t*>(const_cast<char*>(bytes.data())); }

/// Into `out`, which has room for as many bytes as `plain` has; how many it took. nullopt: they are not enough.
std::optional<size_t> deflate(BytesView plain, char* out, Bytes& scratch) {
  scratch.resize(ISAL_DEF_LVL1_DEFAULT);
  const auto stream = std::make_unique_for_overwrite<isal_zstream>();
  isal_deflate_stateless_init(stream.get());
  stream->level = 1;
  stream->level_buf = raw(scratch);
  stream->level_buf_size = static_cast<uint32_t>(scratch.size());
  stream->end_of_stream = 1;
  stream->next_in = raw(plain);
  stream->avail_in = static_cast<uint32_t>(plain.size());
  stream->next_out = reinterpret_cast<uint8_t*>(out);
  stream->avail_out = static_cast<uint32_t>(plain.size());
  const int status = isal_deflate_stateless(stream.get());
  codec::clear_vector_state();
  if (status != COMP_OK) return std::nullopt;
  return stream->total_out;
}

std::optional<Bytes> inflated(const Bytes& stored, size_t plain_bytes) {
  Bytes out(plain_bytes, '\0');
  const auto state = std::make_unique<inflate_state>();
  isal_inflate_init(state.get());
  state->next_in = raw(stored);
  state->avail_in = static_cast<uint32_t>(stored.size());
  state->next_out = raw(out);
  state->avail_out = static_cast<uint32_t>(out.size());
  const int status = isal_inflate_stateless(state.get());
  codec::clear_vector_state();
  if (status != ISAL_DECOMP_OK || state->avail_out != 0) return std::nullopt;
  return out;
}

/// What an encrypted segment shows of its head: enough to check a chain.
Head outer_head(const Head& head) {
  return {.format = head.delta ? encrypted_delta_format : encrypted_format,
          .cluster = head.cluster,
          .from = head.from,
          .to = head.to,
          .recovered = head.recovered,
          .definitions = Metadata{},
          .counts = RowCounts{},
          .follows = head.follows};
}

}  // namespace

bool Head::may_follow(Timestamp end) const {
  return end == from || !follows || std::ranges::any_of(*follows, [&](const TimeSpan& span) { return span.contains(end); });
}

bool ends_segment(BytesView tail) {
  const size_t at = tail.rfind(Bytes{block_magic} + static_cast<char>(BlockKind::end));
  return at != tail.npos && tail.size() >= at + block_header_bytes &&
         tail.size() - at - block_header_bytes == little_endian(tail.substr(at + 8, 4));
}

void RecordBlock::add(BytesView key, Timestamp ts, std::optional<BytesView> value, bool is_new) {
  if (count_++ == 0) {
    bytes_.reserve(bytes_usual + block_slack_bytes);
    bytes_.resize(array_header_bytes_max);
  }
  codec::Packer packer{bytes_};
  packer.array(is_new ? 4 : 3);
  packer.bin(key);
  packer.u64(ts.value);
  value ? packer.bin(*value) : packer.nil();
  if (is_new) packer.boolean(true);
}

BytesView RecordBlock::payload() {
  Bytes header;
  codec::Packer{header}.array(count_);
  DDB_ASSERT(header.size() <= array_header_bytes_max);
  const size_t begin = array_header_bytes_max - header.size();
  bytes_.resize(std::max(bytes_.size(), array_header_bytes_max));
  header.copy(bytes_.data() + begin, header.size());
  return BytesView{bytes_}.substr(begin);
}

Result<void> SegmentWriter::begin(const Head& head) {
  if (!recipients_.empty()) {
    Envelope envelope;
    const auto cipher = Cipher::seal(recipients_, envelope);
    auto done = cipher ? put(BlockKind::head, codec::encode(outer_head(head))) : std::unexpected(cipher.error());
    if (done) done = put(BlockKind::envelope, codec::encode(envelope));
    if (!done) return done;
    cipher_ = *cipher;
  }
  return put(BlockKind::head, codec::encode(head));
}

Result<void> SegmentWriter::add(RecordBlock records) {
  count_ += records.count();
  return records.count() == 0 ? Result<void>{} : put(BlockKind::records, records.payload());
}

Result<void> SegmentWriter::end() { return put(BlockKind::end, codec::encode(SegmentEnd{count_})); }

Result<void> SegmentWriter::put(BlockKind kind, BytesView plain) {
  if (plain.size() > block_bytes_max)
    return fail(Code::too_long, fmt::format("the metadata has {} bytes, and a backup holds {}", plain.size(), block_bytes_max));
  Bytes block;
  std::optional<size_t> packed;
  block.resize_and_overwrite(block_header_bytes + plain.size(), [&](char* bytes, size_t) {
    char* const payload = bytes + block_header_bytes;
    packed = deflate(plain, payload, scratch_);
    return block_header_bytes + (packed ? *packed : plain.copy(payload, plain.size()));
  });
  const auto stored = [&] { return BytesView{block}.substr(block_header_bytes); };
  Bytes header{block_magic};
  header += {static_cast<char>(kind), static_cast<char>(packed ? Packing::deflate : Packing::none), '\0', '\0'};
  append_little_endian(header, stored().size() + (cipher_ ? Cipher::overhead_bytes : 0), 4);
  append_little_endian(header, plain.size(), 4);
  DDB_ASSERT(header.size() == summed_header_bytes);
  DDB_ASSERT(stored().size() <= plain.size());  // a reader takes more for damage
  DDB_ASSERT(cipher_ || recipients_.empty() || kind == BlockKind::head || kind == BlockKind::envelope);
  if (cipher_) block.replace(block_header_bytes, Bytes::npos, cipher_->encrypt(stored(), header));
  checksum_ = codec::crc64(stored(), codec::crc64(header, DDB_KEEPS("J15") ? checksum_ : 0));
  append_little_endian(header, checksum_, 8);
  DDB_ASSERT(header.size() == block_header_bytes);
  header.copy(block.data(), header.size());
  bytes_ += block.size();
  return sink_(block);
}

std::unexpected<Error> SegmentReader::damaged(const std::string& what) const {
  return fail(Code::bad_data, fmt::format("{} is damaged: the block at byte {} {}", name_, block_offset_, what), damage_hint);
}

std::unexpected<Error> SegmentReader::cut() const {
  return fail(Code::bad_data, fmt::format("{} is cut off after {} bytes", name_, offset_), damage_hint);
}

Result<std::optional<SegmentReader::Block>> SegmentReader::next_block() {
  block_offset_ = offset_;
  const auto read = source_(block_header_bytes);
  if (!read) return std::unexpected(read.error());
  if (read->empty()) return std::nullopt;
  const BytesView header = *read;
  offset_ += header.size();
  if (!block_magic.starts_with(header.substr(0, block_magic.size()))) {
    if (block_offset_ > 0) return damaged("does not begin as one");
    return fail(Code::bad_data, name_ + " is not a backup of ddb", "decompress or decrypt it first; ddb-route loads SQL dumps");
  }
  if (header.size() < block_header_bytes) return cut();
  const size_t stored_bytes = little_endian(header.substr(8, 4)), plain_bytes = little_endian(header.substr(12, 4));
  const size_t overhead = recipients_.empty() ? 0 : Cipher::overhead_bytes;
  if (stored_bytes > plain_bytes + overhead || plain_bytes > block_bytes_max) return damaged("has an impossible size");
  auto stored = source_(stored_bytes);
  if (!stored) return std::unexpected(stored.error());
  offset_ += stored->size();
  if (stored->size() < stored_bytes) return cut();
  checksum_ = codec::crc64(*stored, codec::crc64(header.substr(0, summed_header_bytes), DDB_KEEPS("J15") ? checksum_ : 0));
  if (checksum_ != little_endian(header.substr(summed_header_bytes))) return damaged("has changed, or belongs elsewhere");
  const auto kind = static_cast<BlockKind>(header[4]);
  if (is_opaque()) return Block{kind, {}};
  if (cipher_) {
    auto decrypted = cipher_->decrypt(*stored, header.substr(0, summed_header_bytes));
    if (!decrypted) return damaged("was changed or moved after its encryption");
    *stored = *std::move(decrypted);
  }
  const auto packing = static_cast<Packing>(header[5]);
  if (packing == Packing::none) return Block{kind, *std::move(stored)};
  auto plain = packing == Packing::deflate ? inflated(*stored, plain_bytes) : std::nullopt;
  if (!plain) return damaged("cannot be decompressed");
  return Block{kind, *std::move(plain)};
}

Result<SegmentReader::Block> SegmentReader::next_in_segment() {
  auto block = next_block();
  if (!block) return std::unexpected(block.error());
  if (!*block) return cut();
  return **std::move(block);
}

/// The head behind the envelope; without keys, the outer one.
Result<Head> SegmentReader::open_envelope(const Head& outer) {
  auto block = next_in_segment();
  if (!block) return std::unexpected(block.error());
  const auto envelope = codec::decode<Envelope>(block->plain);
  if (block->kind != BlockKind::envelope || !envelope || !envelope->is_well_formed()) return damaged("holds no keys");
  recipients_ = envelope->recipients;
  if (keys_.empty()) return outer;
  cipher_ = Cipher::open(*envelope, keys_);
  if (!cipher_) {
    const auto is_named = [&](const PrivateKey& key) { return recipients_.contains(key.public_key().fingerprint()); };
    if (std::ranges::any_of(keys_, is_named)) return damaged("holds a key that was changed");
    return fail(Code::refused,
                fmt::format("{} is encrypted to key {}, not to {}", name_, recipients_, keys_.front().public_key().fingerprint()),
                "name its private key with --key");
  }
  block = next_in_segment();
  if (!block) return std::unexpected(block.error());
  auto head = codec::decode<Head>(block->plain);
  if (block->kind != BlockKind::head || !head || outer_head(*head) != outer) return damaged("is the head of another backup");
  return head;
}

Result<std::optional<Head>> SegmentReader::next_segment() {
  while (in_segment_) {
    if (const auto passed = next_records(); !passed) return std::unexpected(passed.error());
  }
  checksum_ = count_ = 0;
  recipients_.clear();
  cipher_.reset();
  const auto block = next_block();
  if (!block) return std::unexpected(block.error());
  if (!*block && offset_ == 0) return fail(Code::bad_data, name_ + " is empty", damage_hint);
  if (!*block) return std::nullopt;
  auto head = codec::decode<Head>((*block)->plain);
  if ((*block)->kind != BlockKind::head || !head) return damaged("is not the head of a backup");
  if (head->format > format_version)
    return fail(Code::refused, fmt::format("{} has format {}, of a later release", name_, head->format), "upgrade this program");
  if (head->format == encrypted_format || head->format == encrypted_delta_format) head = open_envelope(*head);
  else if (!keys_.empty()) return fail(Code::bad_data, name_ + " is not encrypted", "if you trust it, leave --key out");
  if (!head) return std::unexpected(head.error());
  if (head->to <= head->from || (!head->from && !head->definitions) || (head->delta && head->definitions))
    return damaged("is an impossible head");
  in_segment_ = true;
  return *std::move(head);
}

Result<std::vector<Record>> SegmentReader::next_records() {
  if (!in_segment_) return {};
  auto block = next_in_segment();
  while (is_opaque() && block && block->kind != BlockKind::end) block = next_in_segment();
  if (!block) return std::unexpected(block.error());
  if (block->kind == BlockKind::end) {
    const auto end = codec::decode<SegmentEnd>(block->plain);
    if (!is_opaque() && (!end || end->records != count_)) return damaged("counts other records than there are");
    in_segment_ = false;
    return {};
  }
  auto records = codec::decode<std::vector<Record>>(block->plain);
  if (block->kind != BlockKind::records || !records || records->empty()) return damaged("holds no records");
  count_ += records->size();
  return records;
}

}  // namespace ddb::backup
