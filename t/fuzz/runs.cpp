// The decoders of runs: frames, blocks, indexes, filters and manifests. Inputs get a valid checksum, so that they reach these.
#include <array>

#include "codec/crc.hpp"
#include "fuzz/fuzz.hpp"
#include "runs/draft.hpp"

using namespace ddb;

namespace {

constexpr uint32_t index_blocks = 3, index_data_bytes = 300;

void check_block(BytesView payload) {
  const auto block = runs::Block::decode(Bytes{payload});
  if (!block) return;
  Bytes encoded;
  for (size_t i = 0; i < block->size(); ++i) {
    DDB_ASSERT(block->lower_bound((*block)[i].key) == i);
    runs::append_entry(encoded, i == 0 ? BytesView{} : (*block)[i - 1].key, (*block)[i]);
  }
  const auto again = runs::Block::decode(encoded);
  DDB_ASSERT(again && again->size() == block->size());
  for (size_t i = 0; i < block->size(); ++i) {
    const runs::Entry one = (*block)[i], other = (*again)[i];
    DDB_ASSERT(one.key == other.key && one.value == other.value && one.is_tombstone == other.is_tombstone);
  }
}

void check_index(BytesView payload) {
  const auto index = runs::BlockIndex::decode(Bytes{payload}, index_blocks, index_data_bytes);
  for (uint32_t block = 0; index && block < index_blocks; ++block) {
    DDB_ASSERT(index->block_of(index->separator(block)) < index_blocks);
    DDB_ASSERT(index->offset(block) < index_data_bytes);
  }
}

/// A head, and the row of one slice.
std::vector<env::KeyValue> manifest_rows() {
  uint64_t last_id = 1;
  runs::Draft draft{{}, last_id};
  runs::RunBuilder builder{1, {.piece = 256}};
  builder.add({"key", "value"});
  draft.add(1, std::move(builder).finish());
  draft.merges().push_back({1, 1, "key"});
  return runs::change_between({}, *draft.next_generation()).put_rows;
}

void check_manifest(const Bytes& frame) {
  static const auto sound = manifest_rows();
  for (size_t row = 0; row < sound.size(); ++row) {
    auto rows = sound;
    rows[row].value = frame;
    const auto manifest = runs::decode_manifest(rows);
    if (manifest) DDB_ASSERT(manifest->layers.size() == 1 && manifest->layers[0].within({}, {}).size() == 1);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  Bytes frame{fuzz::view(data, size)};
  runs::append_u32(frame, codec::crc32c(Bytes(sizeof(runs::Address), '\0') + frame));
  check_manifest(frame);
  const Bytes payload = runs::open_frame(frame, {}).value_or(Bytes{fuzz::view(data, size)});
  check_block(payload);
  check_index(payload);
  if (const auto filter = runs::Filter::decode(payload)) (void)filter->may_hold(runs::hash_stem(payload));
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  Bytes block;
  runs::append_entry(block, {}, {"apple", Bytes(200, 'v')});
  runs::append_entry(block, "apple", {"apply", {}, true});
  runs::append_entry(block, "apply", {"applying", {}});
  runs::BlockIndex::Builder index;
  for (uint32_t i = 0; i < index_blocks; ++i) index.add(Bytes(i, 'k'), (i + 1) * index_data_bytes / index_blocks);
  std::vector<Bytes> frames;
  for (const Bytes& payload : {block, index.payload(), runs::Filter::build(std::array{uint64_t{1}}).front()}) {
    for (const auto encoding : {runs::Encoding::plain, runs::Encoding::zstd})
      runs::append_frame(frames.emplace_back(), {}, payload, encoding);
  }
  for (const env::KeyValue& row : manifest_rows()) frames.push_back(row.value);
  for (Bytes& frame : frames) {
    DDB_ASSERT(runs::u32_at(frame, frame.size() - 4) ==
               codec::crc32c(Bytes(sizeof(runs::Address), '\0') + frame.substr(0, frame.size() - 4)));
    frame.resize(frame.size() - 4);
  }
  return frames;
}
