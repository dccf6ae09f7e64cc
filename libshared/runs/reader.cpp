#include "runs/reader.hpp"

#include <algorithm>
#include <string>

#include "base/advice.hpp"

namespace ddb::runs {

std::unexpected<Error> damaged_run(uint64_t run) {
  return fail(Code::bad_data, "a part of run " + std::to_string(run) + " of the state is not what was written there",
              damaged_store_advice);
}

/// Goes on after a failure, so that the disk is asked for all missing pieces at once.
Result<Bytes> Reader::read(const Run& run, uint64_t offset, size_t size) {
  Bytes frame;
  frame.reserve(size);
  Result<void> all;
  for (const uint64_t end = offset + size; offset < end;) {
    const size_t start = offset % run.piece_bytes, part = std::min<size_t>(end - offset, run.piece_bytes - start);
    auto done = storage_.read({run.id, static_cast<uint32_t>(offset / run.piece_bytes)}, start, part, frame);
    if (all) all = std::move(done);
    offset += part;
  }
  if (!all) return std::unexpected(all.error());
  return frame;
}

template <class Decoded, class... Arguments>
Reader::Loaded<Decoded> Reader::load(const Run& run, uint64_t offset, size_t size, bool is_scanned, Arguments... arguments) {
  const Address address{run.id, offset};
  BlockCache& cache = cache_.shard_of(address);
  if (auto cached = cache.find(address)) return std::static_pointer_cast<const Decoded>(std::move(cached));
  auto frame = read(run, offset, size);
  if (!frame) return std::unexpected(frame.error());
  auto payload = open_frame(*std::move(frame), address);
  auto decoded = payload ? Decoded::decode(*std::move(payload), arguments...) : std::nullopt;
  if (!decoded) return damaged_run(run.id);
  auto shared = std::make_shared<const Decoded>(*std::move(decoded));
  cache.insert(address, shared, shared->memory_bytes(), is_scanned);
  return shared;
}

Reader::Loaded<BlockIndex> Reader::index(const Run& run) {
  return load<BlockIndex>(run, run.data_bytes, run.index_bytes, false, run.blocks, run.data_bytes);
}

Reader::Loaded<Block> Reader::block(const Run& run, const BlockIndex& index, uint32_t number, bool is_scanned) {
  return load<Block>(run, index.offset(number), index.offset(number + 1) - index.offset(number), is_scanned);
}

Reader::Loaded<Filter> Reader::filter(const Run& run, uint32_t part) {
  return load<Filter>(run, run.filter_offset(part), run.filter_bytes, false);
}

Result<bool> Reader::may_hold(const Run& run, uint64_t hash) {
  const uint32_t part = Filter::part_of(hash, run.filter_parts);
  const Address address{run.id, run.filter_offset(part)};
  // A copy of the shared pointer would cost more than the probe.
  if (const auto& cached = cache_.shard_of(address).find(address))
    return static_cast<const Filter*>(cached.get())->may_hold(hash);
  const auto loaded = filter(run, part);
  if (!loaded) return std::unexpected(loaded.error());
  return (*loaded)->may_hold(hash);
}

}  // namespace ddb::runs
